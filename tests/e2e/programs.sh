# Keeps a JVM for the small Java programs: each in a JVM of its own costs a second of processor time. Sourced after lib.sh.

# java_do PROGRAM ARGS...: as java_run, in a JVM that stays until kill_leftovers. Only for the programs that Programs.java names, one at a time.
java_do() {
    local out=$E2E_WORK/programs.out status tab
    if [ "${JAVA_KEPT_VERSION:-}" != "$ROCKETMQ_VERSION" ] || ! java_is_kept; then java_keep; fi
    tab=$(printf '\t')
    { printf '%s' "$out" && printf "$tab%s" "$@" && echo; } >&7
    read -r status <&8 || status=1 # the JVM has ended
    cat "$out"
    return "$status"
}

# After kill_leftovers its number may be that of another process.
java_is_kept() {
    case "$E2E_PIDS " in *" $JAVA_KEPT_PID "*) kill -0 "$JAVA_KEPT_PID" 2>/dev/null ;; *) return 1 ;; esac
}

# java_keep: starts the JVM. Its input and output are the numbers 7 and 8 of this shell.
java_keep() {
    local pipe=$E2E_WORK/programs
    rm -f "$pipe.in" "$pipe.answers"
    mkfifo "$pipe.in" "$pipe.answers"
    exec 7<>"$pipe.in"
    JAVA_RUN=exec java_run Programs <"$pipe.in" >"$pipe.answers" 2>"$pipe.err" 7>&- 8<&- &
    JAVA_KEPT_PID=$! JAVA_KEPT_VERSION=$ROCKETMQ_VERSION
    remember_pid $JAVA_KEPT_PID
    exec 8<"$pipe.answers"
}
