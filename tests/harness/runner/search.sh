# "./dev search NAME": the searches for faults, and what each needs. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046

# name | function | what it tries. For a scenario of tests/server/campaign also: | targets of CMake | packages | functions that get the rest
search_table() {
    cat <<'END'
store|search_seeds|the store on a simulated disk that fails and loses power
group|search_seeds|controllers and brokers on simulated machines
model|search_seeds|random operations of clients, compared with a simple model
deliveries|search_seeds|what consumers get while they come, go and fail
fuzz|search_fuzz|the parsers, with libFuzzer
mutants|search_mutants|whether the tests catch deliberate defects
kill|search_kill|a real server is killed under load, or loses power
crowd|search_crowd|16,000 misbehaving clients must not slow the others
flood|search_flood|an overloaded server refuses quickly, and recovers
soak|search_soak|long load from the Java SDK: no loss, and level memory
matrix|search_scenario|every kind of message across every operation|crocket_shared far_line||
random|search_scenario|the same with random sequences of operations|crocket_shared far_line||
cluster|search_scenario|random faults on three machines under load|cluster_load far_line||
clients|search_scenario|what each real client sees of a failure or restart|crocket_shared|bash jdk maven go node ca|
failover|search_scenario|how long producers wait when a master fails|clib_failover||want_failover_producers
half-dead|search_scenario|a master with a slow disk, card or processor|||want_java_programs
troubles|search_scenario|doctor, console and alerts name each trouble|crocket_shared|curl|want_prometheus
healthy|search_scenario|the same tools find nothing in a healthy cluster||curl|want_prometheus want_java_programs want_older_release
identity|search_scenario|cloned, moved, wiped and lost disks|||
floods|search_scenario|one topic fills the disks, and no other topic suffers|||
regions|search_scenario|two mirrored clusters through faults and switches|far_line||
lanes|search_scenario|lanes open, die and close while masters change||bash jdk maven go ca|
END
}

search_usage() {
    say 'usage: ./dev search NAME [--minutes N] [--seed N] [OPTION...]'
    say
    search_table | awk -F'|' '{ printf "  %-11s %s\n", $1, $3 }'
    say
    say 'A failure prints its seed, and --seed repeats the run. "./dev search NAME --help" has the options of each.'
}

wants_help() { case " $* " in *' --help '* | *' -h '*) ;; *) return 1 ;; esac; }
# whole_number OPTION VALUE
whole_number() { case $2 in '' | 0* | *[!0-9]*) die "search: $1 needs a whole number above 0, not \"$2\"" ;; esac; }

# ---- simulators ------------------------------------------------------------------------------------------------------

seeds_usage() {
    cat <<END
usage: ./dev search $search [--minutes N]    new seeds on all cores, for one minute unless given
       ./dev search $search SEEDS [FIRST]    so many seeds, from 1 on unless given
       ./dev search $search --seed N         one seed, with a report of what happens
END
    [ "$search" != group ] || say '       ./dev search group --cases|--failures|--go-on ...    see tests/sim/README.md'
}

# run_seeds COUNT FIRST: on all cores.
run_seeds() {
    case $search in
    store) SIM_SEEDS=$1 SIM_FIRST=$2 steady "$program" ;;
    group) steady "$program" "$1" "$2" ;;
    *)
        share=$((($1 + $(nproc) - 1) / $(nproc)))
        seq "$2" "$share" $(($2 + $1 - 1)) | steady xargs -n 1 -P 0 "$program" "$share"
        ;;
    esac
}

# new_seeds MINUTES
new_seeds() {
    first=$(($(od -An -N4 -tu4 /dev/urandom) % 1000000000 + 1)) end=$(($(date +%s) + $1 * 60))
    say "$search: seeds from $first on"
    if [ "$search" = store ]; then
        SIM_SECONDS=$(($1 * 60)) SIM_FIRST=$first steady "$program"
        return
    fi
    batch=$((50 * $(nproc)))
    while [ "$(date +%s)" -lt $end ]; do
        run_seeds $batch $first || return
        first=$((first + batch))
    done
}

search_seeds() {
    wants_help "$@" && seeds_usage && return
    case "$search ${1:-}" in
    *' ') set -- --minutes 1 ;;
    *' --seed' | *' --minutes') whole_number "$1" "${2:-}" ;;
    'group -'*) is_own=yes ;;
    *) whole_number SEEDS "$1" && whole_number FIRST "${2:-1}" ;;
    esac
    [ $# -le 2 ] || [ -n "${is_own:-}" ] || die "search: \"$3\" cannot be combined with \"$1 $2\"; ./dev search $search --help has the forms"
    target=$search
    [ "$search" != store ] || target=store_test_crash_sim
    configure_and_build dev "$target"
    program=build/dev/tests/$target
    case "$search $1" in
    *' --minutes') new_seeds "$2" ;;
    'store --seed') SIM_SEED=$2 steady "$program" ;;
    *' --seed') steady "$program" "$@" && say "seed $2 has passed" ;;
    *' -'*) steady "$program" "$@" ;;
    *) run_seeds "$1" "${2:-1}" ;;
    esac
}

search_fuzz() {
    wants_help "$@" && say 'usage: ./dev search fuzz [TARGET...] [--minutes N|--seconds N] [--seed N]    each target, one minute unless given' && return
    seconds=60 seed=0 targets=''
    while [ $# -gt 0 ]; do
        case $1 in
        --minutes) whole_number "$1" "${2:-}" && seconds=$(($2 * 60)) && shift ;;
        --seconds) whole_number "$1" "${2:-}" && seconds=$2 && shift ;;
        --seed) whole_number "$1" "${2:-}" && seed=$2 && shift ;;
        *)
            [ -e "tests/unit/fuzz/fuzz_$1.c" ] || die "search: there is no fuzz target \"$1\"; they are the files tests/unit/fuzz/fuzz_NAME.c"
            targets="$targets $1"
            ;;
        esac
        shift
    done
    need clang fuzzer
    [ -n "$targets" ] || targets=$(for file in tests/unit/fuzz/fuzz_*.c; do basename "$file" .c | sed s/fuzz_//; done)
    configure_and_build fuzz $(for target in $targets; do echo "fuzz_$target"; done)
    code=0
    for target in $targets; do steady tests/unit/fuzz/search.sh "$target" $seconds $seed || code=1; done
    return $code
}

search_mutants() {
    need python
    if [ $# -gt 0 ] && ! wants_help "$@"; then
        need ip nft setarch
        configure dev
        [ "$1" != unit ] || CROCKET_TEST_ALL=no files_in_memory
    fi
    CROCKET_TEST_ALL=no steady tests/harness/mutants/run.py "$@"
}

# ---- one real server -------------------------------------------------------------------------------------------------

# want_release_build ARGUMENT...: sets $CROCKET, unless the user has, or only wants help.
want_release_build() {
    [ -n "${CROCKET:-}" ] || wants_help "$@" || build_executable release
    export CROCKET="${CROCKET:-$root/build/crocket}"
}

search_kill() {
    want_release_build "$@"
    configure_and_build dev fault_kill
    build/dev/tests/fault_kill --crocket "$CROCKET" --data build/kill --port "$((${CROCKET_E2E_PORT_BASE:-29000} + 911))" "$@"
}

search_crowd() {
    want_release_build "$@"
    configure_and_build dev crowd
    build/dev/tests/crowd --crocket "$CROCKET" --data build/crowd "$@"
}

search_flood() {
    want_release_build "$@"
    tests/server/fault/flood.sh --crocket "$CROCKET" --data build/flood "$@"
}

search_soak() {
    case ${1:---minutes} in
    --minutes) whole_number --minutes "${2:-20}" ;;
    *) say 'usage: ./dev search soak [--minutes N]    20 unless given' && wants_help "$@" && return || exit 1 ;;
    esac
    need bash jdk maven ca
    want_release_build
    tests/e2e/soak.sh $((${2:-20} * 60))
}

# ---- scenarios -------------------------------------------------------------------------------------------------------

want_java_programs() {
    need bash jdk maven ca
    (E2E_DIR=$root/tests/e2e && . "$E2E_DIR/lib.sh" && build_java) || exit 1
}

want_failover_producers() { [ "${CLIENT:-java}" = c ] || want_java_programs; }

# search_scenario [OPTION...]: becomes the driver, so that signals reach it.
search_scenario() {
    need python
    if ! wants_help "$@"; then
        want_release_build
        configure_and_build dev stepped_clock $(say "$row" | cut -d'|' -f4)
        need ip nft setarch $(say "$row" | cut -d'|' -f5)
        case " $* " in *' --long '*) need bash jdk maven go ca ;; esac
        for step in $(say "$row" | cut -d'|' -f6); do $step; done
    fi
    PROMETHEUS=${prometheus:-} PYTHONPATH=$root/tests:$root/tools exec python3 -B -m server.campaign "$search" "$@"
}

cmd_search() {
    search=${1:---help}
    wants_help "$search" && search_usage && return
    shift
    row=$(search_table | awk -F'|' -v name="$search" '$1 == name') && [ -n "$row" ] || die "there is no search \"$search\"; ./dev search lists them"
    "$(say "$row" | cut -d'|' -f2)" "$@"
}
