# From the sources to a running server as a stranger does it: git clone, CMake, install or package; then an ordinary user starts it
# elsewhere, sends and receives. Sourced by run.sh. "./dev check packages" tests the packages with apt and rpm.

# as_user COMMAND...: as nobody with a home of its own; whoever is not root stays who he is.
as_user() {
    local user=
    [ "$(id -u)" != 0 ] || user='setpriv --reuid=65534 --regid=65534 --clear-groups'
    # shellcheck disable=SC2086
    (cd / && exec env -u NAMESRV_ADDR -u CROCKET_OPEN_TO HOME="$install_home" $user "$@")
}

# install_check NAME COMMAND...
install_check() {
    local name=$1
    shift
    if "$@" >"$install_dir/out" 2>&1; then pass "install: $name"; else
        fail "install: $name"
        show_tail "$install_dir/out"
        return 1
    fi
}

install_log_says() { grep -q "$2" "$install_home/logs/rocketmqlogs/$1"; }

install_receives() { as_user "$2" tail hello --from-beginning --count 1 --raw -n "$NAMESRV" | grep -x "$1"; }

install_advises() {
    ! as_user timeout 60 sh "$1/mqnamesrv" -c "$install_home/namesrv.conf" >"$install_dir/advice" 2>&1 && grep 'openTo=' "$install_dir/advice"
}

# install_use NAME BIN: RocketMQ's quick start with the programs in BIN. The working directory is one that the user cannot write.
install_use() {
    local name=$1 bin=$2 pid
    install_home=$install_dir/home-$name
    mkdir "$install_home"
    printf 'listenPort=%s\n' "$NAMESRV_PORT" >"$install_home/namesrv.conf"
    printf 'listenPort=%s\nbrokerIP1=127.0.0.1\nmappedFileSizeCommitLog=1048576\n' "$BROKER_PORT" >"$install_home/broker.conf"
    [ "$(id -u)" != 0 ] || chown -R 65534:65534 "$install_home"
    install_check "$name: a server without users or openTo ends with advice" install_advises "$bin"
    echo openTo=127.0.0.1 | tee -a "$install_home/namesrv.conf" >>"$install_home/broker.conf"
    as_user sh "$bin/mqnamesrv" -c "$install_home/namesrv.conf" >"$install_home/out" 2>&1 &
    remember_pid $!
    as_user sh "$bin/mqbroker" -n "$NAMESRV" -c "$install_home/broker.conf" >>"$install_home/out" 2>&1 &
    remember_pid $!
    install_check "$name: the servers are healthy" as_user "$bin/crocket" health --wait -n "$NAMESRV" || show_tail "$install_home/out"
    install_check "$name: the name server's log" install_log_says namesrv.log 'The Name Server boot success'
    install_check "$name: the broker's log" install_log_says broker.log 'The broker\[.*, 127.0.0.1:.*\] boot success'
    install_check "$name: a message is sent" as_user "$bin/crocket" send hello -m "by $name" -n "$NAMESRV"
    install_check "$name: and received" install_receives "by $name" "$bin/crocket"
    [ ! -e "$install_dir/python" ] || install_check "$name: Python sends and receives" install_python_program
    install_check "$name: mqadmin" as_user sh "$bin/mqadmin" clusterList -n "$NAMESRV"
    for pid in broker namesrv; do install_check "$name: mqshutdown $pid" as_user sh "$bin/mqshutdown" $pid; done
    for pid in $E2E_PIDS; do install_check "$name: it ends well" wait "$pid" && forget_pid "$pid"; done
}

# And, if it has a sanitizer, the libraries of that.
needs_libc_only() { ! ldd "$1" | grep -v "linux-vdso\|libc\.\|libm\.\|ld-linux\|ld-musl${E2E_SANITIZER:+\|lib[a-z]*san\.\|libgcc_s\|libstdc++}"; }
is_below_12_mib() { [ "$(stat -c %s "$1")" -lt 12582912 ]; }
# debug_file_fits EXECUTABLE: there is one with its build id, it has a checksum, and it names the function at an address.
debug_file_fits() {
    local file
    file=$(ls "$install_dir"/package/*-"$(readelf -n "$1" | sed -n 's/^ *Build ID: //p')".debug) &&
        grep -F "${file##*/}" "$install_dir/package/SHA256SUMS" &&
        addr2line -fie "$file" "$(nm "$file" | sed -n 's/ [Tt] main$//p')" | grep 'src/cli/main\.c:'
}

# On a machine without the controller's library and the console's pages no build leaves them out in silence.
cmake_names_the_missing() {
    ! cmake -S "$install_dir/src" -B "$install_dir/bare" >"$install_dir/missing" 2>&1 &&
        grep -q -e -DCROCKET_CONSOLE=OFF "$install_dir/missing"
}

# install_package KIND BUILD: as ./dev package does, into $install_dir/package.
install_package() { install_check "$1" env RELEASE_KINDS="$1" "$CHECKOUT/packaging/release" "$install_dir/package" "$2"; }

# Only one apt that knows no other repository, and no other packages, sees it.
install_apt_finds() {
    local apt=$install_dir/apt
    mkdir -p "$apt/lists/partial" "$apt/cache/archives/partial" && : >"$apt/status"
    echo "deb [trusted=yes] file:$install_dir/package stable main" >"$apt/sources.list"
    set -- -o Dir::State="$apt" -o Dir::State::status="$apt/status" -o Dir::Cache="$apt/cache" -o Dir::Etc::sourcelist="$apt/sources.list" \
        -o Dir::Etc::sourceparts=- -o APT::Sandbox::User=root
    apt-get "$@" update && apt-cache "$@" policy crocket | grep "file:$install_dir/package stable/main"
}

# The wheel, made by today's rules for Python's packages, in a new environment.
install_setuptools() { python3 -m venv "$install_dir/tools" && "$install_dir/tools/bin/pip" install -q -U setuptools; }
install_wheel() {
    install_check 'the newest setuptools' install_setuptools &&
        RELEASE_PYTHON=$install_dir/tools/bin/python PYTHONWARNINGS=error::UserWarning install_package wheel "$1" &&
        install_check 'the wheel has the licences' install_wheel_licences &&
        install_check 'a new environment for Python' python3 -m venv "$install_dir/python" &&
        install_check 'the wheel installs' "$install_dir/python/bin/pip" install -q --no-index "$install_dir"/package/*.whl
}
install_wheel_licences() { [ "$(python3 -m zipfile -l "$install_dir"/package/*.whl | grep -c '/licenses/\(LICENSE\|NOTICE\) ')" = 2 ]; }
# The manual's first program, outside of the checkout.
install_python_program() {
    sed -n '/^```python$/,/^```$/{/^```/d;p;}' "$CHECKOUT/docs/python-client.md" | sed '/^        break$/q' >"$install_dir/first.py"
    # shellcheck disable=SC2086
    (cd / && NAMESRV_ADDR=$NAMESRV env $CLIB_ENV "$install_dir/python/bin/python" "$install_dir/first.py") | grep '^received '
}

part_install() {
    local tree
    [ "$1" = crocket ] || return 0 # Java's servers are not built here
    install_dir=$(mktemp -d /tmp/crocket-install-XXXXXX)
    chmod 755 "$install_dir"
    tree=$install_dir/build
    # Without optimisation, which takes most of the time of a build; ./dev makes the other one. What "./dev prepare" makes has been made for this checkout.
    install_check 'git clone' git clone -q "$CHECKOUT" "$install_dir/src" &&
        install_check 'cmake names what is missing' cmake_names_the_missing &&
        mkdir "$install_dir/src/build" && cp -R "$CHECKOUT/build/raft" "$CHECKOUT/build/web" "$install_dir/src/build/" &&
        install_check 'cmake' cmake -S "$install_dir/src" -B "$tree" -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_INSTALL_SYSCONFDIR=etc \
            -DCMAKE_BUILD_TYPE=None -DCROCKET_SHARED_LIBS=ON -DCMAKE_RULE_MESSAGES=OFF &&
        install_check 'build' cmake --build "$tree" -j "$(getconf _NPROCESSORS_ONLN)" &&
        install_check 'cmake --install' cmake --install "$tree" --prefix "$install_dir/a folder" &&
        install_use installed "$install_dir/a folder/bin"
    if has_programs 'install: the package for Debian' apt-get; then install_package deb "$tree" && install_check 'apt finds it' install_apt_finds; fi
    install_tarball
    rm -rf "$install_dir"
}

install_tarball() {
    local built
    built=$(dirname "$CROCKET")
    if [ ! -e "$built/CMakeCache.txt" ]; then
        skip 'install: the tarball' "$built is not a folder of CMake's"
    elif install_package tarball "$built"; then
        # As brew does: a folder for each version, and links to its programs.
        mkdir -p "$install_dir/Cellar/crocket" "$install_dir/bin"
        install_check 'it unpacks' tar -xzf "$install_dir"/package/*.tar.gz -C "$install_dir/Cellar/crocket"
        ln -s "$install_dir"/Cellar/crocket/*/bin/* "$install_dir/bin/"
        install_check 'its executable needs libc only' needs_libc_only "$install_dir/bin/crocket"
        [ "${CROCKET_E2E_QUICK:-}" = yes ] || install_check 'and is below 12 MiB' is_below_12_mib "$(readlink -f "$install_dir/bin/crocket")"
        install_package debug "$built" && install_check 'the debug file fits' debug_file_fits "$install_dir/bin/crocket"
        install_wheel "$built"
        install_use unpacked "$install_dir/bin"
    fi
}

quick_install() {
    [ "$1" = crocket ] || return 0
    install_dir=$(mktemp -d /tmp/crocket-install-XXXXXX)
    chmod 755 "$install_dir"
    install_tarball
    rm -rf "$install_dir"
}
