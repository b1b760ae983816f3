# What stands on libcrocket: the package crocket for Python, and librocketmq.so, with the unmodified package that RocketMQ has for it. Programs
# run outside of the checkout, with what was installed. Sourced by run.sh after clib.sh, whose library it uses.

costs clib_python 150 85

clib_python_home=$E2E_BUILD/clib-python
clib_python_files=$E2E_DIR/clib/python

clib_python_pip() {
    CROCKET_LIBRARY=$(clib_library)/libcrocket.so CFLAGS="-g -Wall -Wextra -Wno-unused-parameter -Werror ${CLIB_CFLAGS:-}" \
        "$clib_python_home/bin/pip" "$@" -q --no-deps --no-build-isolation
}
# Into python, and without its extension into python-plain.
clib_python_wheel() {
    clib_python_pip wheel "$CHECKOUT/python" -w "$E2E_WORK/wheel" && clib_python_pip install "$E2E_WORK"/wheel/*.whl --target "$E2E_WORK/python" &&
        cp -R "$E2E_WORK/python" "$E2E_WORK/python-plain" && rm "$E2E_WORK/python-plain/crocket/_fast.abi3.so"
}
# As it was committed, with the library that the loader finds. There is no compiler.
clib_python_git() {
    LD_LIBRARY_PATH=$(clib_library) CC=/none "$clib_python_home/bin/pip" install -q --no-deps --no-build-isolation \
        "git+file://$CHECKOUT#subdirectory=python" --target "$E2E_WORK/python-git"
}

# clib_python_run FOLDER SCRIPT...: with the package installed there.
clib_python_run() {
    local folder=$1
    shift
    # shellcheck disable=SC2086
    (cd / && PYTHONPATH=$folder NAMESRV_ADDR=$NAMESRV exec env $CLIB_ENV "$clib_python_home/bin/python" "$@")
}
clib_python_types() {
    (cd "$CHECKOUT/python" && "$clib_python_home/bin/mypy" --cache-dir "$E2E_WORK/mypy" crocket &&
        "$clib_python_home/bin/ruff" check --no-cache -q . && "$clib_python_home/bin/ruff" format --no-cache -q --check .)
}

# The example of the manual and our own tests of the fixture, which pytest has to find by the wheel's entry point.
clib_python_fixture() {
    sed -n '/^```python$/,/^```$/{/^```/d;p;}' "$CHECKOUT/docs/testing.md" >"$E2E_WORK/test_manual.py"
    clib_python_pytest "$E2E_WORK/test_manual.py" "$clib_python_files/fixture_suite.py"
}
clib_python_pytest() {
    CROCKET=$(realpath "$CROCKET") clib_python_run "$E2E_WORK/${clib_python_package:-python}" -B -m pytest -q -p no:cacheprovider --strict-markers "$@"
}
# clib_python_plain SUITE...: without the extension.
clib_python_plain() {
    local clib_python_package=python-plain suite
    for suite; do clib_python_pytest "$clib_python_files/${suite}_suite.py" || return; done
}

# RocketMQ's package takes the library that lies in its folder.
clib_older_install() {
    cp "$(clib_library)/librocketmq.so" "$("$clib_python_home/bin/python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))')/rocketmq/"
}
clib_older_samples() {
    local user=
    [ "$(id -u)" = 0 ] || user=-r
    unshare $user -n sh "$clib_python_files/samples.sh" "$clib_python_home/bin/python" "$(realpath "$CROCKET")" "$E2E_WORK/samples"
}
clib_older_program() {
    local lib
    lib=$(clib_library)
    # shellcheck disable=SC2086
    cc -std=gnu23 -Wall -Werror ${CLIB_CFLAGS:-} -I"$CHECKOUT/src" -I"$CHECKOUT/include" -o "$E2E_WORK/clib-older" "$E2E_DIR/clib/older.c" -L"$lib" -lrocketmq \
        "-Wl,-rpath,$lib" && "$E2E_WORK/clib-older" namesrv="$NAMESRV" topic=clib_older log="$E2E_WORK/clib-older.log"
}

# The functions that the library has to have, by the headers of RocketMQ's C++ client.
clib_older_symbols() {
    nm -D --defined-only "$(clib_library)/librocketmq.so" | sed 's/.* //' | LC_ALL=C sort | diff "$E2E_DIR/clib/older-symbols.txt" -
}

# The first program of the C library's manual, with installed files only. DESTDIR: nothing can go anywhere else.
clib_installed_program() {
    local root=$E2E_WORK/installed lib
    sed -n '/^```c$/,/^```$/{/^```/d;p;}' "$CHECKOUT/docs/c-client.md" | sed '/^}$/q' >"$E2E_WORK/installed.c"
    DESTDIR=$root cmake --install "$(clib_library)" >"$E2E_WORK/installed.log" || { show_tail "$E2E_WORK/installed.log"; return 1; }
    PKG_CONFIG_PATH=$(dirname "$(find "$root" -name crocket.pc)")
    export PKG_CONFIG_PATH
    lib=$(dirname "$PKG_CONFIG_PATH")
    # shellcheck disable=SC2046,SC2086
    (cd / && cc ${CLIB_CFLAGS:-} -o "$E2E_WORK/installed-program" "$E2E_WORK/installed.c" $(pkg-config --cflags --libs crocket) "-Wl,-rpath,$lib" &&
        NAMESRV_ADDR=$NAMESRV "$E2E_WORK/installed-program")
}

# clib_python_begin NAME COMMAND...: beside others, since most of their time is waiting. clib_python_end says how they went.
clib_python_begin() {
    local name=$1 log
    shift
    clib_python_count=$((clib_python_count + 1))
    log=$E2E_WORK/clib-python-$clib_python_count
    printf '%s\n' "$name" >"$log.name"
    "$@" >"$log" 2>&1 &
    remember_pid $!
    echo $! >"$log.pid"
}
clib_python_end() {
    local i log pid
    for i in $(seq $clib_python_count); do
        log=$E2E_WORK/clib-python-$i
        pid=$(cat "$log.pid")
        if wait "$pid"; then pass "$(cat "$log.name")"; else
            fail "$(cat "$log.name")"
            show_tail "$log" 150
        fi
        forget_pid "$pid"
    done
}

part_clib_python() {
    local dir=$E2E_WORK/clib-python
    [ "$1" = crocket ] || return 0 # its own tests are in the part clib
    step 'clib_python: packages are installed' python_install "$clib_python_home" "$clib_python_files/requirements.txt" || return
    step 'clib_python: a wheel is built and installed' clib_python_wheel || return
    step 'clib_python: librocketmq.so is installed' clib_older_install || return
    step 'clib_python: it has the functions of the C++ client' clib_older_symbols
    step 'clib_python: the server starts' server_start crocket "$dir" transactionCheckInterval=1000 transactionTimeOut=1000 \
        recallMessageEnable=true || return
    step 'clib_python: a topic' "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_older -r 7 -w 7
    clib_python_count=0
    clib_python_begin 'clib_python: the package crocket' clib_python_run "$E2E_WORK/python" "$clib_python_files/suite.py" Cases
    clib_python_begin 'clib_python: the same with asyncio' clib_python_run "$E2E_WORK/python" "$clib_python_files/suite.py" Asyncio
    clib_python_begin 'clib_python: the fixture for pytest' clib_python_fixture
    clib_python_begin 'clib_python: messages as values, types and the log' clib_python_pytest "$clib_python_files/values_suite.py"
    clib_python_begin 'clib_python: only what has succeeded is consumed or committed' clib_python_pytest "$clib_python_files/results_suite.py"
    clib_python_begin 'clib_python: no failure of produce goes unnoticed' clib_python_pytest "$clib_python_files/produce_suite.py"
    clib_python_begin 'clib_python: under gevent' clib_python_pytest "$clib_python_files/gevent_suite.py"
    clib_python_begin 'clib_python: transactions with slow work and several workers' clib_python_pytest "$clib_python_files/transactions_suite.py"
    clib_python_begin 'clib_python: only evidence acknowledges' clib_python_pytest "$clib_python_files/acknowledge_suite.py"
    clib_python_begin 'clib_python: create_topic undoes nothing, and mistaken tags are warned of' clib_python_pytest "$clib_python_files/topics_suite.py"
    clib_python_begin 'clib_python: generated programs lose nothing' clib_python_pytest "$clib_python_files/generated_suite.py"
    clib_python_begin 'clib_python: the extension changes no result and leaks nothing' clib_python_pytest "$clib_python_files/extension_suite.py"
    clib_python_begin 'clib_python: sending and handlers without the extension' clib_python_plain values results transactions
    clib_python_begin 'clib_python: acknowledging without the extension' clib_python_plain acknowledge generated
    clib_python_begin 'clib_python: the manual and the examples lose nothing when their work goes wrong' clib_python_pytest "$clib_python_files/interrupted_suite.py"
    clib_python_begin "clib_python: the manual's programs and recipes" clib_python_pytest "$clib_python_files/manual_suite.py"
    clib_python_begin "clib_python: RocketMQ's package" clib_python_run "$E2E_WORK/python" "$clib_python_files/rocketmq_suite.py"
    has_namespaces 'clib_python: samples' && clib_python_begin "clib_python: the samples of RocketMQ's package" clib_older_samples
    clib_python_begin 'clib_python: a program in C with librocketmq.so' clib_older_program
    clib_python_begin "clib_python: the manual's program in C, with installed files" clib_installed_program
    clib_python_begin 'clib_python: types and style' clib_python_types
    step 'clib_python: it installs from a git URL' clib_python_git &&
        step 'clib_python: and runs' clib_python_run "$E2E_WORK/python-git" -c 'import crocket; print(crocket.Producer().send(crocket.Message("hello", "x")))'
    clib_python_end
    step 'clib_python: the server ends well' server_stop crocket "$dir"
}
