# Builds libraft, which the controller needs, in build/raft. Sourced by ./dev after packages.sh, POSIX shell.
#
# It is this release on every system: earlier ones lose entries, and later commits change who frees memory.
LIBRAFT_VERSION=0.22.1
LIBRAFT_UPSTREAM=https://github.com/cowsql/raft/archive/refs/tags/v$LIBRAFT_VERSION.tar.gz
# Of the makers' archive, and of Debian's, which has packed the same files again.
LIBRAFT_SHA256='385f91a0b542ebe8b81c8f8500310dcd575fd028ea0cd2ede8807fa920dcf604
7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a'
LIBRAFT_FILE=raft_$LIBRAFT_VERSION.orig.tar.gz

# libraft_verify FILE ORIGIN
libraft_verify() {
    sum=$(sha256sum <"$1") || return 1
    say "$LIBRAFT_SHA256" | grep -qxF "${sum%% *}" && return
    say "$2 is not the archive (.tar.gz) of libraft $LIBRAFT_VERSION: its SHA-256 is ${sum%% *}"
    return 1
}

# libraft_apt_urls: all releases of a distribution share one pool, so the file is there even if this release has another version.
libraft_apt_urls() {
    # shellcheck disable=SC2016
    apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)pool/$(COMPONENT)' 2>/dev/null |
        sed -nE "s,^($(os_release VERSION_CODENAME)|[a-z]*stable|testing|sid) (.*/(main|universe))\$,\2/r/raft/$LIBRAFT_FILE,p" | sort -u
}

# libraft_download FILE: from LIBRAFT_URL if that is set. apt's own program uses apt's proxies and mirrors.
libraft_download() {
    for url in $([ -n "${LIBRAFT_URL:-}" ] || libraft_apt_urls); do
        /usr/lib/apt/apt-helper -qq -o "APT::Sandbox::User=$(id -un)" -o Acquire::Retries=1 -o Acquire::http::Timeout=20 download-file "$url" "$1" &&
            libraft_verify "$1" "$url" && return
        rm -f "$1"
    done
    url=${LIBRAFT_URL:-$LIBRAFT_UPSTREAM}
    say "downloading $url"
    curl -fsSL --connect-timeout 20 --max-time 300 -o "$1" "$url" && libraft_verify "$1" "$url"
}

# libraft_get FILE: from LIBRAFT_ARCHIVE if that is set, else from the cache, apt's sources or its makers.
libraft_get() {
    if [ -n "${LIBRAFT_ARCHIVE:-}" ]; then
        cp "$LIBRAFT_ARCHIVE" "$1" && libraft_verify "$1" "$LIBRAFT_ARCHIVE" || return 1
    elif cp "$cache/$LIBRAFT_FILE" "$1" 2>/dev/null && libraft_verify "$1" "$cache/$LIBRAFT_FILE"; then
        return 0
    else
        rm -f "$1" && libraft_download "$1" || return 1
    fi
    mkdir -p "$cache" && cp -f "$1" "$cache/$LIBRAFT_FILE" || say 'the archive is not kept for other checkouts'
}

# libraft_compile FOLDER CC AR: the archive in that folder. Only its core, which does no I/O: it needs nothing but the C library.
libraft_compile() (
    cd "$1" && rm -rf source && mkdir source && tar -xf "$LIBRAFT_FILE" -C source --strip-components=1 --no-same-owner || exit
    sed 's/@enable_v0@/no/' source/include/raft.h.in >source/include/raft.h
    for file in $(sed -n '/^libraft_la_SOURCES = /,/[^\\]$/p' source/Makefile.am | tr -d '\\' | tail -n +2); do
        $2 -std=c11 -D_GNU_SOURCE -O2 -g -w -fPIE -c "source/$file" -o "source/${file%.c}.o" || exit
    done
    # The library comes last: it says that all is there.
    $3 rcs source/libraft.a source/src/*.o && mv source/include/raft.h source/libraft.a . && rm -rf source
)

# want_libraft: says why if it fails.
want_libraft() {
    [ ! -f build/raft/libraft.a ] || [ ! -f "build/raft/$LIBRAFT_FILE" ] || return 0
    say "building libraft $LIBRAFT_VERSION in build/raft"
    rm -rf build/raft && mkdir -p build/raft || return 1
    { libraft_get "$PWD/build/raft/$LIBRAFT_FILE" && libraft_compile build/raft "${CC:-cc}" "${AR:-ar}"; } >build/raft.log 2>&1 && return
    tail -n 20 build/raft.log
    rm -rf build/raft
    return 1
}
