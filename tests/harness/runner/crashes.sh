# Notices crashes and sanitizer reports of the programs that a test starts, also of servers whose end nobody waits for. Sourced.
# shellcheck shell=sh

# crashes_watch FOLDER: from now on they are written there.
crashes_watch() {
    mkdir -p "$1" && : >"$1/crashes" && chmod 1777 "$1" && chmod 666 "$1/crashes" || return # some tests run programs as other users
    export CROCKET_CRASH_LOG="$1/crashes"
    export ASAN_OPTIONS="${ASAN_OPTIONS:-} log_path=$1/sanitizer"
    export TSAN_OPTIONS="${TSAN_OPTIONS:-} log_path=$1/sanitizer"
    # Beside ASan, that of gcc writes to the standard error whatever the path: the abort leaves a trace.
    export UBSAN_OPTIONS="${UBSAN_OPTIONS:-} log_path=$1/sanitizer abort_on_error=1"
}

# crashes_found FOLDER: prints them. Fails if there is none. Sanitizers also write remarks, which are no reports.
crashes_found() {
    {
        cat "$1/crashes"
        for report in "$1"/sanitizer.*; do
            if grep -qsE 'ERROR: |WARNING: ThreadSanitizer|runtime error: ' "$report"; then head -n 80 "$report"; fi
        done
    } | grep .
}
