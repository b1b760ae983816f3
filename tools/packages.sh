# Finds what is missing for a task and installs it from the distribution's packages. Sourced by ./dev and the Dockerfile, POSIX shell.

say() { printf '%s\n' "$*"; }
die() {
    printf 'dev: %s\n' "$*" >&2
    exit 1
}

# shellcheck disable=SC2034
BUILD_NEEDS='compiler cmake ninja pkgconf utilities libdeflate openssl xxhash zstd lz4 lua yaml nghttp2'

# What is needed | how to see that it is there | its packages: Debian and Ubuntu | Fedora and RHEL | Alpine | Arch. Empty: there is none.
# cmd:NAME a command; hdr:NAME a C header; any:A:B one of these files; py:NAME a module of Python; pyv:VERSION Python of at least that version;
# rt:NAME a file of clang's run-time library.
packages_table() {
    cat <<'END'
compiler|cmd:cc hdr:stdio.h|gcc libc6-dev|gcc glibc-devel|gcc musl-dev linux-headers|gcc
cmake|cmd:cmake|cmake|cmake|cmake|cmake
utilities|cmd:tar cmd:gzip cmd:find cmd:awk cmd:cmp|tar gzip findutils mawk diffutils|tar gzip findutils gawk diffutils|busybox|tar gzip findutils gawk diffutils
ccache|cmd:ccache|ccache|ccache|ccache|ccache
procps|cmd:ps|procps|procps-ng|procps|procps-ng
c++|cmd:c++|g++|gcc-c++|g++|gcc
mkfs|cmd:mkfs.ext4|e2fsprogs|e2fsprogs|e2fsprogs|e2fsprogs
tzdata|any:/usr/share/zoneinfo/UTC|tzdata|tzdata|tzdata|tzdata
certificates|cmd:openssl|openssl|openssl|openssl|openssl
debootstrap|cmd:debootstrap any:/usr/share/keyrings/debian-archive-keyring.gpg|debootstrap debian-archive-keyring|debootstrap debian-keyring|debootstrap debian-archive-keyring|debootstrap debian-archive-keyring
make|cmd:make|make|make|make|make
ninja|cmd:ninja|ninja-build|ninja-build|samurai|ninja
libdeflate|hdr:libdeflate.h|libdeflate-dev|libdeflate-devel|libdeflate-dev|libdeflate
xxhash|hdr:xxhash.h|libxxhash-dev|xxhash-devel|xxhash-dev|xxhash
zstd|hdr:zstd.h|libzstd-dev|libzstd-devel|zstd-dev zstd-static|zstd
lz4|hdr:lz4frame.h|liblz4-dev|lz4-devel|lz4-dev lz4-static|lz4
lua|any:/usr/include/lua5.4/lua.h:/usr/include/lua-5.4/lua.h:/usr/include/lua.h|liblua5.4-dev|lua-devel|lua5.4-dev|lua54
openssl|hdr:openssl/ssl.h|libssl-dev|openssl-devel|openssl-dev openssl-libs-static|openssl
zlib|hdr:zlib.h|zlib1g-dev|zlib-devel|zlib-dev|zlib
yaml|hdr:yaml.h|libyaml-dev|libyaml-devel|yaml-dev yaml-static|libyaml
nghttp2|hdr:nghttp2/nghttp2.h|libnghttp2-dev|libnghttp2-devel|nghttp2-dev nghttp2-static|libnghttp2
cmocka|hdr:cmocka.h|libcmocka-dev|libcmocka-devel|cmocka-dev|cmocka
dpkg|cmd:dpkg-deb cmd:dpkg-shlibdeps|dpkg-dev|dpkg-dev|dpkg|dpkg
rpm|cmd:rpmbuild cmd:rpmsign|rpm|rpm-build rpm-sign|rpm-dev|rpm-tools
gpg|cmd:gpg cmd:gpg-agent|gpg gpg-agent|gnupg2|gnupg|gnupg
arm64|cmd:aarch64-linux-gnu-gcc|gcc-aarch64-linux-gnu|gcc-aarch64-linux-gnu||
qemu|cmd:qemu-aarch64|qemu-user|qemu-user|qemu-aarch64|qemu-user
bash|cmd:bash|bash|bash|bash|bash
jdk|cmd:javac|default-jdk-headless|java-devel|openjdk25-jdk|jdk-openjdk
maven|cmd:mvn|maven|maven|maven|maven
go|cmd:go|golang-go|golang|go|go
venv|cmd:python3 py:ensurepip|python3-venv|python3|python3|python
python|cmd:python3 py:ensurepip pyv:3.15|python3-venv|python3|python3|python
python-headers|pyh:Python.h|python3-dev|python3-devel|python3-dev|python
curl|cmd:curl|curl|curl|curl|curl
git|cmd:git|git|git|git|git
node|cmd:node cmd:npm|nodejs npm|nodejs npm|nodejs npm|nodejs npm
ca|any:/etc/ssl/certs/ca-certificates.crt:/etc/pki/tls/certs/ca-bundle.crt|ca-certificates|ca-certificates|ca-certificates|ca-certificates
musl|cmd:musl-gcc|musl-tools|musl-gcc|musl-dev|musl
clang|cmd:clang|clang|clang|clang|clang
fuzzer|rt:libclang_rt.fuzzer|libclang-rt-dev|compiler-rt|compiler-rt|compiler-rt
ip|cmd:ip|iproute2|iproute|iproute2|iproute2
iptables|cmd:iptables|iptables|iptables-nft|iptables|iptables
nft|cmd:nft|nftables|nftables|nftables|nftables
arping|cmd:arping|iputils-arping|iputils|iputils-arping|iputils
pkgconf|cmd:pkg-config|pkgconf|pkgconf-pkg-config|pkgconf|pkgconf
busybox|cmd:busybox|busybox-static|busybox|busybox|busybox
nginx|any:/usr/lib/nginx/modules/ngx_stream_module.so:/usr/lib64/nginx/modules/ngx_stream_module.so:/usr/bin/nginx|nginx libnginx-mod-stream|nginx nginx-mod-stream|nginx nginx-mod-stream|nginx
postgresql|any:/usr/bin/initdb:/usr/lib/postgresql/*/bin/initdb|postgresql|postgresql-server|postgresql|postgresql
chromium|cmd:chromium|chromium|chromium|chromium|chromium
skopeo|cmd:skopeo|skopeo|skopeo|skopeo|skopeo
umoci|cmd:umoci|umoci||umoci|umoci
valgrind|cmd:valgrind hdr:valgrind/callgrind.h|valgrind|valgrind valgrind-devel|valgrind valgrind-dev|valgrind
setarch|cmd:setarch|util-linux|util-linux|util-linux-misc|util-linux
END
}

# Where a system differs from its column: ID of os-release, with or without VERSION_ID | what is needed | its packages
# Ubuntu's Chromium is a snap. Its OpenSSL's archive needs another library from 26.04 on, on which the package does not depend.
exceptions_table() {
    cat <<'END'
ubuntu|chromium|
ubuntu 22.04|fuzzer|libclang-common-14-dev
ubuntu 26.04|openssl|libssl-dev libjitterentropy3-dev
END
}

any_file() {
    for file in $(echo "$1" | tr ':' ' '); do [ ! -e "$file" ] || return 0; done
    return 1
}

has() {
    case $1 in
    cmd:*) command -v "${1#cmd:}" >/dev/null 2>&1 ;;
    hdr:*) echo "#include <${1#hdr:}>" | ${CC:-cc} -E -xc - >/dev/null 2>&1 ;;
    any:*) any_file "${1#any:}" ;;
    py:*) python3 -c "import ${1#py:}" >/dev/null 2>&1 ;;
    pyv:*) python3 -c "import sys; sys.exit(sys.version_info < ($(say "${1#pyv:}" | tr . ,)))" >/dev/null 2>&1 ;;
    pyh:*) [ -e "$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))' 2>/dev/null)/${1#pyh:}" ] ;;
    rt:*) ls "$(clang -print-resource-dir 2>/dev/null)"/lib/*/"${1#rt:}"* >/dev/null 2>&1 ;;
    esac
}

# os_release KEY
os_release() { sed -n "s/^$1=//p" /etc/os-release 2>/dev/null | tr -d "\"'"; }

# Families of systems, as ID or ID_LIKE name them | their column | the command that installs, less the packages
# A machine that has just started may be installing its updates, and a source of another vendor may be out of order.
families_table() {
    cat <<'END'
debian ubuntu|3|apt-get update -q; DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends -o DPkg::Lock::Timeout=300
rhel centos|4|dnf install -y
fedora|4|dnf install -y
alpine|5|apk add
arch|6|pacman -S --needed --noconfirm
END
}

# family: this system's row, or nothing.
family() { for id in $(os_release ID) $(os_release ID_LIKE); do families_table | grep -E "^([a-z]+ )?${id}[ |]" && break; done; }
distribution() { family | sed 's/[ |].*//'; }

# packages_of NAME...: those of this system, or of Debian if it is unknown.
packages_of() {
    column=$(family | cut -d'|' -f2)
    for name; do
        if row=$(exceptions_table | grep -F -e "$(os_release ID)|$name|" -e "$(os_release ID) $(os_release VERSION_ID)|$name|"); then
            say "${row##*|}"
        else
            packages_table | grep "^$name|" | cut -d'|' -f"${column:-3}"
        fi
    done | tr ' ' '\n' | grep . | sort -u | paste -sd ' ' -
}

# RHEL has the headers of several libraries in two repositories that are off at first. To add one is the owner's decision.
rhel_repositories() {
    if [ "$(os_release ID)" = rhel ]; then
        say "Some of them are in CodeReady Builder and EPEL. First install epel-release as EPEL's manual says, and run: subscription-manager repos --enable codeready-builder-for-rhel-$(os_release VERSION_ID | cut -d. -f1)-$(uname -m)-rpms"
    else
        say 'Some of them are in CRB and EPEL. First run: dnf install -y dnf-plugins-core epel-release && dnf config-manager --set-enabled crb'
    fi
}

# install_advice PACKAGES
install_advice() {
    if [ -z "$(family)" ]; then
        say "packages are missing, and this distribution is not known here. Install what Debian calls: $1"
        return
    fi
    say 'packages are missing, and could not be installed. Run this as root, and then try again:'
    say "    $(family | cut -d'|' -f3) $1"
    [ "$(distribution)" != rhel ] || rhel_repositories
}

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# may_be_root: asks once, since sudo may want a password, and reports users whom it does not know.
may_be_root() {
    [ -n "${has_root:-}" ] || if { [ "$(id -u)" = 0 ] || has cmd:sudo; } && as_root true; then has_root=yes; else has_root=no; fi
    [ "$has_root" = yes ]
}

# absent NAME...: prints what of it is not there.
absent() {
    for name; do
        for check in $(packages_table | grep "^$name|" | cut -d'|' -f2); do
            has "$check" || { echo "$name" && break; }
        done
    done
}

# want NAME...: installs the packages of what is not there. If that fails the script goes on, and $not_installed keeps the names.
# A command first wants all that it will need, so that one advice covers everything.
not_installed=
want() {
    # shellcheck disable=SC2046
    set -- $(absent "$@")
    [ $# -gt 0 ] && packages=$(packages_of "$@") && [ -n "$packages" ] || return 0
    if [ -n "$(family)" ] && may_be_root && say "installing $packages" && as_root sh -c "$(family | cut -d'|' -f3) $packages"; then
        hash -r
    else
        not_installed="$not_installed $*"
    fi
}

# failed_installs: prints the advice for all that could not be installed and is still missing. Fails if there is nothing.
failed_installs() {
    # shellcheck disable=SC2046,SC2086
    packages=$(packages_of $(absent $not_installed))
    [ -n "$packages" ] && install_advice "$packages"
}

# provide NAME...: as want, and returns whether all of it is there.
provide() { [ -z "$(absent "$@")" ] || { want "$@" && [ -z "$(absent "$@")" ]; }; }

# need NAME...: as want, but ends the script if something stays missing.
need() {
    provide "$@" || die "$(failed_installs || say "missing: $(absent "$@" | paste -sd ' ' - | sed 's/\bpython\( \|$\)/Python 3.15\1/'). This system's packages do not provide it: install it in another way")"
}

# From Debian 13 on, promtool has a package of its own.
# shellcheck disable=SC2046
prometheus_download() { apt-get download -q prometheus $(apt-cache pkgnames promtool); }

# want_prometheus: the real one, with promtool beside it. Debian's package is only unpacked: an installation would start its service.
want_prometheus() {
    prometheus=$(command -v prometheus) && return
    prometheus=$root/build/prometheus/usr/bin/prometheus
    [ ! -x "$prometheus" ] || return 0
    [ "$(distribution)" = debian ] || die 'missing: prometheus - install it, but do not let it run as a service'
    need dpkg
    say 'missing: prometheus - unpacking its package in build/prometheus'
    rm -rf build/prometheus && mkdir -p build/prometheus || exit 1
    (cd build/prometheus && { prometheus_download || { as_root apt-get update -q; prometheus_download; }; } &&
        for package in *.deb; do dpkg-deb -x "$package" . && rm "$package" || exit; done) >build/prometheus.log 2>&1 || die 'prometheus could not be had; all output is in build/prometheus.log'
}
