# Finds what is missing for a task and installs it from the distribution's packages. Sourced by ./dev, POSIX shell.

# What is needed | how to see that it is there | its packages: Debian and Ubuntu | Fedora | Alpine | Arch
# cmd:NAME a command; tool:NAME a command of LLVM, version 14 or any; hdr:NAME a C header; any:A:B one of these files; py:NAME a module
# of Python; rt:NAME a file of clang's run-time library.
packages_table() {
    cat <<'END'
compiler|cmd:cc hdr:stdio.h|gcc libc6-dev|gcc glibc-devel|gcc musl-dev linux-headers|gcc
cmake|cmd:cmake|cmake|cmake|cmake|cmake
make|cmd:make|make|make|make|make
ninja|cmd:ninja|ninja-build|ninja-build|samurai|ninja
libdeflate|hdr:libdeflate.h|libdeflate-dev|libdeflate-devel|libdeflate-dev|libdeflate
xxhash|hdr:xxhash.h|libxxhash-dev|xxhash-devel|xxhash-dev|xxhash
zstd|hdr:zstd.h|libzstd-dev|libzstd-devel libzstd-static|zstd-dev zstd-static|zstd
lz4|hdr:lz4frame.h|liblz4-dev|lz4-devel lz4-static|lz4-dev lz4-static|lz4
lua|any:/usr/include/lua5.4/lua.h:/usr/include/lua-5.4/lua.h:/usr/include/lua.h|liblua5.4-dev|lua-devel lua-static|lua5.4-dev|lua
openssl|hdr:openssl/ssl.h|libssl-dev|openssl-devel|openssl-dev openssl-libs-static|openssl
yaml|hdr:yaml.h|libyaml-dev|libyaml-devel libyaml-static|yaml-dev yaml-static|libyaml
nghttp2|hdr:nghttp2/nghttp2.h|libnghttp2-dev|libnghttp2-devel libnghttp2-static|nghttp2-dev nghttp2-static|libnghttp2
cmocka|hdr:cmocka.h|libcmocka-dev|libcmocka-devel|cmocka-dev|cmocka
dpkg|cmd:dpkg-deb cmd:dpkg-shlibdeps|dpkg-dev|dpkg-dev|dpkg|dpkg
rpm|cmd:rpmbuild cmd:rpmsign|rpm|rpm-build rpm-sign|rpm-dev|rpm-tools
gpg|cmd:gpg cmd:gpg-agent|gpg gpg-agent|gnupg2|gnupg|gnupg
arm64|cmd:aarch64-linux-gnu-gcc|gcc-aarch64-linux-gnu|gcc-aarch64-linux-gnu||
bash|cmd:bash|bash|bash|bash|bash
jdk|cmd:javac|openjdk-17-jdk-headless|java-17-openjdk-devel|openjdk17-jdk|jdk17-openjdk
maven|cmd:mvn|maven|maven|maven|maven
go|cmd:go|golang-go|golang|go|go
python|cmd:python3 py:ensurepip|python3-venv|python3|python3|python
pyyaml|py:yaml|python3-yaml|python3-pyyaml|py3-yaml|python-yaml
curl|cmd:curl|curl|curl|curl|curl
git|cmd:git|git|git|git|git
node|cmd:node cmd:npm|nodejs npm|nodejs npm|nodejs npm|nodejs npm
ca|any:/etc/ssl/certs/ca-certificates.crt:/etc/pki/tls/certs/ca-bundle.crt|ca-certificates|ca-certificates|ca-certificates|ca-certificates
format|tool:clang-format|clang-format-14|clang-tools-extra|clang-extra-tools|clang
tidy|tool:clang-tidy|clang-tidy-14|clang-tools-extra|clang-extra-tools|clang
shellcheck|cmd:shellcheck|shellcheck|ShellCheck|shellcheck|shellcheck
musl|cmd:musl-gcc|musl-tools|musl-gcc|musl-dev|musl
clang|tool:clang|clang-14|clang|clang|clang
fuzzer|rt:libclang_rt.fuzzer|libclang-rt-14-dev|compiler-rt|compiler-rt|compiler-rt
ip|cmd:ip|iproute2|iproute|iproute2|iproute2
nft|cmd:nft|nftables|nftables|nftables|nftables
arping|cmd:arping|iputils-arping|iputils|iputils-arping|iputils
pkgconf|cmd:pkg-config|pkg-config|pkgconf-pkg-config|pkgconf|pkgconf
busybox|cmd:busybox|busybox-static|busybox|busybox|busybox
nginx|any:/usr/lib/nginx/modules/ngx_stream_module.so:/usr/lib64/nginx/modules/ngx_stream_module.so:/usr/bin/nginx|nginx libnginx-mod-stream|nginx nginx-mod-stream|nginx nginx-mod-stream|nginx
chromium|cmd:chromium|chromium|chromium|chromium|chromium
skopeo|cmd:skopeo|skopeo|skopeo|skopeo|skopeo
umoci|cmd:umoci|umoci|umoci|umoci|umoci
valgrind|cmd:valgrind hdr:valgrind/callgrind.h|valgrind|valgrind valgrind-devel|valgrind valgrind-dev|valgrind
setarch|cmd:setarch|util-linux|util-linux|util-linux-misc|util-linux
END
}

# llvm_tool NAME: the command of version 14 where there is one; others may judge a little differently.
llvm_tool() { command -v "$1-14" || command -v "$1"; }

any_file() {
    for file in $(echo "$1" | tr ':' ' '); do [ ! -e "$file" ] || return 0; done
    return 1
}

has() {
    case $1 in
    cmd:*) command -v "${1#cmd:}" >/dev/null 2>&1 ;;
    hdr:*) echo "#include <${1#hdr:}>" | cc -E -xc - >/dev/null 2>&1 ;;
    tool:*) llvm_tool "${1#tool:}" >/dev/null ;;
    any:*) any_file "${1#any:}" ;;
    py:*) python3 -c "import ${1#py:}" >/dev/null 2>&1 ;;
    rt:*) ls /usr/lib/llvm-14/lib/clang/*/lib/linux/"${1#rt:}"* /usr/lib/clang/*/lib/*/"${1#rt:}"* >/dev/null 2>&1 ;;
    esac
}

# distribution: the column of the table, and how to install there.
distribution() {
    ids=$(. /etc/os-release 2>/dev/null && echo " ${ID-} ${ID_LIKE-} ")
    case $ids in
    *' debian '* | *' ubuntu '*) echo debian ;;
    *' fedora '* | *' rhel '*) echo fedora ;;
    *' alpine '*) echo alpine ;;
    *' arch '*) echo arch ;;
    *) echo unknown ;;
    esac
}

as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null 2>&1; then
        sudo "$@"
    else
        say "this needs root, and there is no sudo: run as root: $*"
        return 1
    fi
}

# A machine that has just started may be installing its updates.
apt_install() { as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends -o DPkg::Lock::Timeout=300 "$@"; }

install_packages() {
    case $(distribution) in
    debian) apt_install "$@" || { as_root apt-get update -q && apt_install "$@"; } ;;
    fedora) as_root dnf install -y "$@" ;;
    alpine) as_root apk add "$@" ;;
    arch) as_root pacman -S --needed --noconfirm "$@" ;;
    *) return 1 ;;
    esac
}

# absent NAME...: prints what of it is not there.
absent() {
    for name; do
        for check in $(packages_table | grep "^$name|" | cut -d'|' -f2); do
            has "$check" || { echo "$name" && break; }
        done
    done
}

# need NAME...: installs the packages of what is not there. Ends the script when that does not help.
need() {
    missing=$(absent "$@")
    [ -n "$missing" ] || return 0
    case $(distribution) in
    fedora) column=4 ;;
    alpine) column=5 ;;
    arch) column=6 ;;
    *) column=3 ;;
    esac
    packages=$(for name in $missing; do packages_table | grep "^$name|" | cut -d'|' -f$column; done | tr '\n' ' ')
    missing=$(echo "$missing" | tr '\n' ' ')
    if [ "$(distribution)" = unknown ]; then
        die "missing: $missing- this distribution is not known here; the Debian packages are called: $packages"
    fi
    say "missing: $missing- installing the packages: $packages"
    # shellcheck disable=SC2086
    install_packages $packages || die "the packages could not be installed: $packages"
    hash -r
    missing=$(absent "$@" | tr '\n' ' ')
    [ -z "$missing" ] || die "still missing after the installation: $missing"
}

# want NAME...: as need, for what only some tests use. Without it they skip, and say so.
want() { (need "$@") || say 'going on without: the tests that need it are skipped'; }

# want_prometheus: the real one, with promtool beside it. Debian's package is only unpacked: an installation would start its service.
want_prometheus() {
    prometheus=$(command -v prometheus) && return
    prometheus=$root/build/prometheus/usr/bin/prometheus
    [ ! -x "$prometheus" ] || return 0
    [ "$(distribution)" = debian ] || die 'missing: prometheus - install it, but do not let it run as a service'
    need dpkg
    say 'missing: prometheus - unpacking its package in build/prometheus'
    rm -rf build/prometheus && mkdir -p build/prometheus || exit 1
    (cd build/prometheus && { apt-get download -q prometheus || { as_root apt-get update -q && apt-get download -q prometheus; }; } &&
        dpkg-deb -x prometheus_*.deb . && rm prometheus_*.deb) >build/prometheus.log 2>&1 || die 'prometheus could not be had; all output is in build/prometheus.log'
}

# The controllers agree by libraft, release 0.22.1 or later: older ones lose entries. Where no package has it, Debian's source package
# is built into build/raft, fetched by apt with lists and configuration of its own.
LIBRAFT_SUITE=trixie

libraft_package_is_new() {
    version=$(apt-cache policy libraft-dev 2>/dev/null | sed -n 's/^ *Candidate: *//p')
    [ -n "$version" ] && [ "$version" != '(none)' ] && dpkg --compare-versions "$version" ge 0.22.1
}

libraft_fetch() {
    site=$(apt-get indextargets --format '$(SITE) $(LABEL) $(CREATED_BY)' | sed -n 's/ Debian Packages$//p' | head -n 1)
    [ -n "$site" ] || return 1
    mkdir -p lists/partial cache/archives/partial
    echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $site $LIBRAFT_SUITE main" >sources.list
    cat >apt.conf <<END_CONF
Dir::State::lists "$PWD/lists";
Dir::Cache "$PWD/cache";
Dir::Etc::sourcelist "$PWD/sources.list";
Dir::Etc::sourceparts "-";
Acquire::Languages "none";
APT::Sandbox::User "$(id -un)";
END_CONF
    APT_CONFIG=$PWD/apt.conf apt-get update -q && APT_CONFIG=$PWD/apt.conf apt-get source -q --download-only raft
}

# Only its core, which does no I/O: it needs nothing but the C library.
libraft_compile() {
    mkdir source objects && tar xf raft_*.orig.tar.* -C source --strip-components=1 || return 1
    sed 's/@enable_v0@/no/' source/include/raft.h.in >source/include/raft.h
    sources=$(sed -n '/^libraft_la_SOURCES = /,/[^\\]$/p' source/Makefile.am | tr -d '\\' | tail -n +2)
    for file in $sources; do
        cc -std=c11 -D_GNU_SOURCE -O2 -g -w -c "source/$file" -o "objects/$(basename "$file" .c).o" || return 1
    done
    cp source/include/raft.h . && ar rcs libraft.a objects/*.o && rm -rf lists cache source objects
}

# want_libraft: where it cannot be had CMake says how to build without.
want_libraft() {
    if [ -f build/raft/libraft.a ] || grep -qs '^enum raft_entry_type' /usr/include/raft.h; then return 0; fi
    [ "$(distribution)" = debian ] || return 1
    if libraft_package_is_new && install_packages libraft-dev; then return 0; fi
    say "building libraft for the controller (log: build/raft.log)"
    rm -rf build/raft && mkdir -p build/raft
    if ! (cd build/raft && libraft_fetch && libraft_compile) >build/raft.log 2>&1; then
        rm -rf build/raft
        say "libraft could not be built"
        return 1
    fi
}
