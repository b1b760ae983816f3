#!/bin/sh
# End-to-end tests with real, unmodified clients.
#
#   tests/e2e/run.sh [oracle|crocket] PART...
#
# The first argument is the server under test: crocket (default; executable in CROCKET or build/crocket) or oracle, Apache RocketMQ (ROCKETMQ_VERSION,
# 5.3.3 unless set) from its Maven artifacts, which shows that the expectations themselves are right. Parts:
#
#   java      JUnit suite of the Java client and admin API, also with binary headers
#   newest    what came with the newest release: priority, lite topics, query by tag
#   go        suite of the Go client
#   sdk       the SDKs that speak gRPC; the oracle needs ROCKETMQ_VERSION=5.5.0
#   grpc      every call of the gRPC service, good and bad, against the recorded answers of Java's proxy 5.5.0
#   dashboard the Admin service, as dashboards ask it; no release of RocketMQ has it yet
#   proxy     the SDKs through Crocket's proxy, to brokers of Crocket and of Java
#   gateway   the SDKs through nginx with TLS, by the configuration in the manual
#   http      the HTTP port: curl, the HTTP SDKs of the clouds for Python, Node and Java, and a browser
#   metrics   what monitoring gets, compared with RocketMQ's exporter and with what clients counted
#   keda      the query of the example for KEDA, in a real Prometheus
#   console   what the pages of the console ask and show
#   console_cluster  the pages of three machines with an application at work
#   history   a night of a cluster, as its consoles tell it in the morning
#   admin     the Java admin tool: its commands print what is there
#   attributes  retention, rate, hand-over and lanes by Java's admin tool; Java's broker opens the store afterwards
#   access    users, policies and signed requests
#   commands  every command of mqadmin, by Java's tool and by ours, compared with what Java's broker answers
#   tools     Crocket's own tools, as scripts use them
#   install   git clone, CMake and install, and the tarball: an ordinary user starts it, sends and receives
#   image     the container image by the commands that are published for apache/rocketmq
#   manual    the commands and the examples in Python of the manual, as they stand there
#   readme    the README from its first command on, which builds a copy of the checkout
#   programs  an application with rocketmq-spring's starter
#   refusals  bad requests of every feature get the code and the text that clients know, and nothing else suffers
#   fields    requests with header fields that are missing, sent twice, empty or of another type, as Java's servers take them
#   filter    consumers that filter by SQL92
#   filterserver  consumers that bring their own code, with the clients of older releases that can
#   exchange  one store directory opened in turn by Java and by the server under test, after clean stops and after kill -9
#   older     back to the release in CROCKET_OLDER and forward again, on one store directory; skipped without it
#   replicas  masters and slaves, Crocket and Java's broker in either role: the slave serves consumers when its master is dead
#   container several brokers in one process, which Java's mqadmin adds and removes
#   acting    a slave acts for its dead master: messages of every kind come in time and once, also when the master is back
#   statictopic  the queues of a static topic move between two brokers while clients use them
#   scale     topics move between five brokers while clients use them
#   cluster   three machines started with --peers, of which one dies under load
#   handover  the SDKs send and receive FIFO messages during ten planned changes of master
#   rate      consume.rate, consume.window and retry policies, with the clients of Java and Go, an SDK and HTTP on three brokers
#   deployment  the members of a group are replaced under load, and with handover=calm no message is handled twice
#   tables    a group with very many topics, positions and users changes its master, as planned and by a death
#   mirror    crocket mirror: topics and groups of one cluster in another one, over deaths of the mirror and the target
#   regions   topics move to a second region and back while clients use them, as planned and by force
#   machines  machines join a cluster and leave it, and all messages can still be read
#   address   floating addresses: a machine of a cluster that hangs or is cut off costs producers seconds, not a minute
#   backup    a cluster is copied while it is in use and restored on empty machines; a deleted topic comes back
#   busy      a broker gets more messages than it can take: producers that it refuses send to another one
#   failover  every feature with the death of its master in the middle
#   dledger   a group from DLedger's configuration files loses its master; the store of Java's own group is converted
#   tls       Java's clients and tools with TLS, certificates on both sides, and new ones under load
#   retention slow consumers behind messages that expire; a purge over the death of the master
#   timer     messages with a delivery time over stops and kill -9
#   stream    batch topics and light message queues, and one store directory with both opened in turn by Java and the server under test
#   compressed  a stream topic with libcrocket's compressed batches, read by every client and from RocketMQ's broker
#   compaction  topics that keep the newest message of each key, over stops and deaths, and by both servers in turn
#   tier      tiered storage in a folder and on an S3 server that breaks; a broker loses its disk
#   restart   every feature with a restart in its middle: kill -9, from Java to the server under test and back
#   migrate   a live cluster of Java's servers changes to the server under test and back, under load
#   rebuild   lost folders are built again, while old messages are read
#   controller  the controllers choose the master of two Java brokers, over deaths of both
#   takeover  a controller of ours takes the place of Java's while Java brokers run
#   legacy    with users, Java's brokers and controllers work with ours if legacyServers lists them
#   kill      kill -9 during production, with asynchronous and synchronous flush
#   blocked   a message that blocks an ordered queue is found and skipped
#   resume    consumers go on after a restart before their heartbeat, and skip nothing after a reset
#   clib      libcrocket, the C client library: producers
#   clib_consume  its consumers, in groups with Java's
#   clib_both  it and Java's client in one suite: every way to send, and groups over deaths of members and of the master
#   examples  the programs of examples/, as they are
#   capture   the examples for change capture and the outbox, with a real PostgreSQL, while machines die
#   clib_python  what stands on it: the package for Python, and librocketmq.so with RocketMQ's package
#   celery    the real Celery, with the transport of that package
#   wheel     the wheel of that package on other versions of Python, with -X dev
#
# Needs a JDK 11 or later, Maven and Go; downloads only through them. Everything it makes is under build/e2e.
# CROCKET_E2E_QUICK=yes: each part in its short form, if it has one. CROCKET_E2E_TEST=Class#method runs only that of the JUnit suites.
# CROCKET_E2E_PORT_BASE moves the ports. CROCKET_E2E_PART_SECONDS:
# the most a part may take, 1400 unless set. CROCKET_E2E_KILL_CYCLES: see parts/kill.sh. CROCKET_E2E_KEEP=yes leaves the store directories behind.
# CROCKET_E2E_PAGES: only these pages in the long form of the part manual.
# Exit code 75: requests timed out or measurements were off, and nothing else failed.
set -u

E2E_DIR=$(cd "$(dirname "$0")" && pwd)
. "$E2E_DIR/lib.sh"
. "$E2E_DIR/../harness/runner/crashes.sh"
. "$E2E_DIR/programs.sh"
. "$E2E_DIR/junit.sh"
. "$E2E_DIR/oracle.sh"
. "$E2E_DIR/crocket.sh"
for file in "$E2E_DIR"/parts/*.sh; do . "$file"; done

# form PART: the function that runs it in this run, part_X or quick_X.
form() { if [ "${CROCKET_E2E_QUICK:-no}" = yes ]; then echo "quick_$1"; else echo "part_$1"; fi; }

# parts: those of this run.
parts() {
    local file name
    for file in "$E2E_DIR"/parts/*.sh; do
        name=$(basename "$file" .sh)
        if command -v "$(form "$name")" >/dev/null; then echo "$name"; fi
    done
}

kind=crocket
[ "${ORACLE:-}" != java ] || kind=oracle
case ${1:-} in
oracle | crocket)
    kind=$1
    shift
    ;;
-h | --help)
    sed -n '2,/^set -u/p' "$0" | sed '/^set -u/d; s/^# \{0,1\}//'
    exit 0
    ;;
esac

# What a run starts has its mark in the environment, whoever the parent is by now.
E2E_MARK=CROCKET_E2E_OF_$$_$(date +%s)
export "$E2E_MARK=yes"

# descendants PID: the processes that come from it.
descendants() {
    ps -e -o pid= -o ppid= | awk -v top="$1" '
        { parent[$1] = $2 }
        END { for (one in parent) { for (p = one; p in parent && p != top; p = parent[p]); if (p == top && one != top) print one } }'
}

# own_programs: what this run has started, in one line. Programs without an environment are found by their session.
own_programs() {
    (
        unset "$E2E_MARK"
        descendants $$
        ps -e -o pid= -o sess= | awk -v own=$$ '$2 == own { print $1 }'
        grep -lsz "^$E2E_MARK=" /proc/[0-9]*/environ | tr -dc '0-9\n'
    ) | sort -u | grep -vx $$ | paste -sd ' ' -
}

# end_programs: after a Ctrl-C. They have five seconds to end by themselves.
end_programs() {
    local pids left=50
    trap '' INT TERM HUP
    pids=$(own_programs)
    # shellcheck disable=SC2086
    kill -TERM $pids 2>/dev/null
    while [ $left -gt 0 ] && ps -o stat= -p "$pids" | grep -qv '^Z'; do
        left=$((left - 1))
        sleep 0.1
    done
    # shellcheck disable=SC2046
    kill -KILL $(own_programs) 2>/dev/null
}

# end_leftovers: whatever a part has left would keep the output open, and its reader waiting.
# shellcheck disable=SC2046
end_leftovers() { kill -KILL $(own_programs) 2>/dev/null; }

# limit_part SHELL NAME: in the background. A program that hangs costs its part, not the whole run; where it hangs stands in the output.
limit_part() {
    local pid pids
    trap 'kill $! 2>/dev/null; exit' TERM # first: a part that is left out ends at once
    sleep "${CROCKET_E2E_PART_SECONDS:-1400}" >/dev/null 2>&1 &
    wait $!
    say "part $2 takes too long; its programs are ended:"
    pids=$(descendants "$1")
    for pid in $pids; do
        ps -o pid= -o etimes= -o args= -p "$pid" | cut -c1-250
        [ "$(ps -o comm= -p "$pid")" != java ] || jstack "$pid" 2>/dev/null | sed -n '/^"main"/,/^$/p' | head -n 25
    done
    # shellcheck disable=SC2086
    kill -9 "$1" $pids 2>/dev/null
}

# part_alone NAME: in a shell of its own, which leaves what it counted in the file counts, unless it broke off.
part_alone() {
    local counts=$E2E_WORK/counts
    E2E_WORK=$E2E_WORK/$1
    E2E_PASSED=0 E2E_FAILED=0 E2E_MISSED=0 E2E_SKIPPED=0
    mkdir "$E2E_WORK"
    trap 'kill_leftovers' EXIT
    pick_ports
    [ "$kind" = oracle ] || export "CROCKET_HELD_LOOPS=$E2E_WORK/held-loops"
    "$(form "$1")" "$kind"
    kill_leftovers # a part that gave up leaves its server
    held_loops "$E2E_WORK/held-loops" | sed 's/^/held  /'
    if [ $((E2E_PASSED + E2E_FAILED + E2E_MISSED + E2E_SKIPPED)) -eq 0 ]; then
        if [ "$kind" = oracle ]; then skip "$1" "nothing for Java's servers"; else fail "$1: it checks something"; fi
    fi
    echo "$E2E_PASSED $E2E_FAILED $E2E_MISSED $E2E_SKIPPED" >"$counts"
    if [ $((E2E_FAILED + E2E_MISSED)) -eq 0 ] && [ "${CROCKET_E2E_KEEP:-no}" != yes ]; then rm -rf "$E2E_WORK"; fi
}

# run_part NAME: adds to the counts.
run_part() {
    local begin shell limit good bad off left_out took used
    begin=$(seconds)
    rm -f "$E2E_WORK/counts"
    processor_seconds >"$E2E_WORK/used"
    (part_alone "$1") &
    shell=$!
    limit_part $shell "$1" &
    limit=$!
    wait $shell
    kill $limit 2>/dev/null
    if [ -f "$E2E_WORK/counts" ]; then
        read -r good bad off left_out <"$E2E_WORK/counts"
        E2E_PASSED=$((E2E_PASSED + good))
        E2E_FAILED=$((E2E_FAILED + bad))
        E2E_MISSED=$((E2E_MISSED + off))
        E2E_SKIPPED=$((E2E_SKIPPED + left_out))
    else
        fail "$1: it comes to its end"
    fi
    processor_seconds >"$E2E_WORK/used-now"
    took=$(($(seconds) - begin)) used=$(($(cat "$E2E_WORK/used-now") - $(cat "$E2E_WORK/used")))
    say "part $1: $took s, $used s of processor time"
}

[ $# -gt 0 ] || die 'name a part, or run all of them with ./dev test e2e'
if [ -n "${CTEST_RESOURCE_GROUP_0_PORTS:-}" ]; then # "id:FIRST,slots:1"
    CROCKET_E2E_PORT_BASE=$(say "${CTEST_RESOURCE_GROUP_0_PORTS%,*}" | cut -d: -f2)
    export CROCKET_E2E_PORT_BASE
fi
E2E_PARTS=$(parts | paste -sd ' ' -)
for part; do
    case " $E2E_PARTS " in
    *" $part "*) ;;
    *) die "there is no part named $part; parts: $E2E_PARTS" ;;
    esac
done
[ "$kind" = oracle ] || [ -x "$CROCKET" ] || die "$CROCKET is not there or not executable: build it first or set CROCKET"

E2E_WORK=$E2E_BUILD/work-$kind${CROCKET_E2E_RUN:+-$CROCKET_E2E_RUN}
rm -rf "$E2E_WORK"
mkdir -p "$E2E_WORK" "$E2E_BUILD/home"
trap 'end_programs; exit 130' INT TERM HUP
crashes_watch "$E2E_WORK/reports"
# A program that loads a sanitizer build's libcrocket needs the sanitizer first: C programs by CLIB_CFLAGS, Python by "env $CLIB_ENV".
E2E_SANITIZER=$(ldd "$CROCKET" 2>/dev/null | awk '/lib[at]san/ { print $3 }')
case $E2E_SANITIZER in
*libasan*) CLIB_CFLAGS=-fsanitize=address,undefined ;;
*libtsan*) CLIB_CFLAGS=-fsanitize=thread ;;
esac
CLIB_ENV=${E2E_SANITIZER:+LD_PRELOAD=$E2E_SANITIZER LSAN_OPTIONS=detect_leaks=0} # Python does not free everything at its end
export CLIB_CFLAGS CLIB_ENV
# Java's servers live for a minute here: what its second compiler does costs more than it saves. And each would make itself a certificate.
ORACLE_JVM='-XX:TieredStopAtLevel=1 -Dtls.server.mode=disabled'
begin=$(seconds)
for part; do run_part "$part"; done
end_leftovers
if crashes_found "$E2E_WORK/reports" >"$E2E_WORK/crashes"; then
    fail "$*: no program crashes, and no sanitizer reports" "$E2E_WORK/reports"
    show_tail "$E2E_WORK/crashes" 100
fi
if [ $((E2E_FAILED + E2E_MISSED)) -eq 0 ] && [ "${CROCKET_E2E_KEEP:-no}" != yes ]; then rm -rf "$E2E_WORK"; fi
say "$E2E_PASSED passed, $((E2E_FAILED + E2E_MISSED)) failed, $E2E_SKIPPED skipped  ($kind: $*, $(($(seconds) - begin)) s)"
[ "$E2E_FAILED" -eq 0 ] || exit 1
[ "$E2E_MISSED" -eq 0 ] || exit 75
