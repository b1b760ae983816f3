# Shell functions all parts of the end-to-end tests share. Sourced, never run.
#
# A server is named by KIND (oracle = Apache RocketMQ, crocket = ours) and by its store directory DIR. Everything else that
# belongs to it (logs, pid files, configuration) lives in DIR.run beside it, so that DIR holds only what the broker wrote.

E2E_DIR=${E2E_DIR:?the sourcing script must set E2E_DIR to the folder of lib.sh}
CHECKOUT=$(cd "$E2E_DIR/../.." && pwd)
E2E_BUILD=${CROCKET_E2E_BUILD:-$CHECKOUT/build/e2e}
CROCKET_OPEN_TO=$(cat "$CHECKOUT/tests/harness/data/open-to") # the ranges of the machines that tests make
export CROCKET_OPEN_TO
ROCKETMQ_VERSION=${ROCKETMQ_VERSION:-5.3.3}
ROCKETMQ_NEWEST=5.5.0
E2E_JAVA=$E2E_BUILD/java-$ROCKETMQ_VERSION
E2E_CLUSTER=${CROCKET_E2E_CLUSTER:-DefaultCluster}
E2E_BROKER=${CROCKET_E2E_BROKER:-broker-a}
E2E_PASSED=0
E2E_FAILED=0
E2E_MISSED=0
E2E_SKIPPED=0

say() { printf '%s\n' "$*"; }
die() { printf 'e2e: %s\n' "$*" >&2; exit 1; }

# harness_python ARGUMENT...: Python that finds the package tests/harness.
harness_python() { PYTHONPATH=$CHECKOUT/tests python3 -B "$@"; }

# costs PART SECONDS PROCESSOR_SECONDS [QUICK_SECONDS QUICK_PROCESSOR_SECONDS] [alone]: CMake reads this line of a part. The numbers are
# estimates, until tests/jobs.txt has the part. alone: nothing else may run beside its long form, since the product promises a time there, or a
# client has a short timeout.
costs() { :; }

# seconds: wall clock, for the durations in the result lines.
seconds() { date +%s; }

# processor_seconds: what the programs that this shell has started and seen end have used.
processor_seconds() {
    times >"$E2E_WORK/times"
    awk 'NR == 2 { gsub("[ms]", " "); print int($1 * 60 + $2 + $3 * 60 + $4) }' "$E2E_WORK/times"
}

# pass/fail NAME [DETAIL]: the one line a check leaves behind.
pass() { E2E_PASSED=$((E2E_PASSED + 1)); say "pass  $1${2:+  ($2)}"; }
fail() { E2E_FAILED=$((E2E_FAILED + 1)); say "FAIL  $1${2:+  ($2)}"; }

# missed NAME DETAIL: in place of fail, if a request timed out or a time or a rate was off; never for a message that did not come. A part in which
# nothing else is wrong is tried once more.
missed() { E2E_MISSED=$((E2E_MISSED + 1)); say "missed: $1: $2"; }
# skip NAME REASON: a check that cannot run here.
skip() { E2E_SKIPPED=$((E2E_SKIPPED + 1)); say "skipped: $1: $2"; }

# step NAME COMMAND...: a check that passes if the command succeeds. The command may also end as tests/harness/runner/judge describes.
step() {
    local name=$1 out=$E2E_WORK/step.out status
    shift
    "$@" >"$out" 2>&1
    status=$?
    if [ $status -eq 0 ]; then
        pass "$name" "$(tail -n 1 "$out" | cut -c1-100)"
        return
    fi
    if [ $status -eq 75 ] && grep -q '^missed: ' "$out"; then
        missed "$name" "$(sed -n 's/^missed: //p' "$out" | head -n 1)"
    elif [ $status -eq 77 ] && grep -q '^skipped: ' "$out"; then
        skip "$name" "$(sed -n 's/^skipped: //p' "$out" | head -n 1)"
    else
        fail "$name"
        show_tail "$out"
    fi
    return 1
}

# has_namespaces NAME: whether this user may make a network of its own. If not, that check is skipped.
has_namespaces() {
    unshare -r -n -m ip link set lo up 2>/dev/null && return
    skip "$1" 'it needs root or user namespaces, and ip'
    return 1
}

# has_programs NAME PROGRAM...: the same for programs that not every machine has.
has_programs() {
    local name=$1 program
    shift
    for program; do
        command -v "$program" >/dev/null || { skip "$name" "it needs $program" && return 1; }
    done
}

# show_tail FILE [LINES]: the end of a log, indented, to explain a failure.
show_tail() { [ -f "$1" ] && tail -n "${2:-20}" "$1" | sed 's/^/      | /'; return 0; }

# held_loops FILE: what held an event loop of the server for more than 2 ms of processor time (src/net/held.h): the longest time of each work in ms,
# and how often it did so.
held_loops() {
    [ -s "$1" ] || return 0
    awk '{ us = $1; $1 = $2 = ""; n[$0]++; if (us > most[$0]) most[$0] = us }
        END { for (work in n) printf "%.1f ms %d x%s\n", most[work] / 1000, n[work], work }' "$1" | sort -rn | while read -r line; do
        case $line in
        *0x*) say "$line $(addr2line -f -e "$CROCKET" "${line##* }" 2>/dev/null | head -n 1)" ;;
        *) say "$line" ;;
        esac
    done
}

# port_is_free PORT: nothing listens on it, in either address family. Read from the kernel so that no tool is needed.
port_is_free() {
    local hex
    hex=$(printf '%04X' "$1")
    ! awk -v port=":$hex" '$4 == "0A" && substr($2, length($2) - 4) == port { found = 1 } END { exit !found }' \
        /proc/net/tcp /proc/net/tcp6 2>/dev/null
}

# pick_ports: sets NAMESRV_PORT, BROKER_PORT and GRPC_PORT. A broker also uses BROKER_PORT - 2 (fast) and + 1 (replication), Java's proxy
# GRPC_PORT + 1; a block of ten is taken so that they never meet another run's. The start varies with the process id to keep parallel runs apart.
# Parts also use ports up to 218 above NAMESRV_PORT, which have to be among the thousand of this run.
pick_ports() {
    local base=${CROCKET_E2E_PORT_BASE:-30000} blocks=78 at i
    at=$(($$ % blocks))
    i=0
    while [ $i -lt $blocks ]; do
        NAMESRV_PORT=$((base + at * 10))
        BROKER_PORT=$((NAMESRV_PORT + 5))
        GRPC_PORT=$((NAMESRV_PORT + 8))
        if port_is_free "$NAMESRV_PORT" && port_is_free "$BROKER_PORT" && port_is_free $((BROKER_PORT - 2)) &&
            port_is_free $((BROKER_PORT + 1)) && port_is_free "$GRPC_PORT" && port_is_free $((GRPC_PORT + 1)); then
            NAMESRV=127.0.0.1:$NAMESRV_PORT
            export NAMESRV_PORT BROKER_PORT GRPC_PORT NAMESRV
            return 0
        fi
        at=$(((at + 1) % blocks))
        i=$((i + 1))
    done
    die "no free ports between $base and $((base + blocks * 10)): stop what listens there or set CROCKET_E2E_PORT_BASE"
}

# wait_until SECONDS COMMAND...: repeats the command every 50 ms until it succeeds; 1 when the time is over.
wait_until() {
    local left=$(($1 * 20))
    shift
    while ! "$@"; do
        left=$((left - 1))
        [ $left -gt 0 ] || return 1
        sleep 0.05
    done
}

pid_is_gone() { ! kill -0 "$1" 2>/dev/null; }

# The process ids this run started and has not yet seen end; whatever is left when the run ends is killed.
E2E_PIDS=
remember_pid() { E2E_PIDS="$E2E_PIDS $1"; }
forget_pid() {
    local pid rest=
    for pid in $E2E_PIDS; do [ "$pid" = "$1" ] || rest="$rest $pid"; done
    E2E_PIDS=$rest
}
kill_leftovers() {
    local pid
    for pid in $E2E_PIDS; do kill -9 "$pid" 2>/dev/null; done
    for pid in $E2E_PIDS; do wait "$pid" 2>/dev/null; done # the next server may want its port
    E2E_PIDS=
    return 0
}

# server_start KIND DIR [key=value ...]: a name server and a broker over DIR on NAMESRV_PORT and BROKER_PORT, ready for clients.
server_start() { local kind=$1; shift; "${kind}_start" "$@"; }
# server_stop KIND DIR: orderly end; fails unless the server ended well by itself.
server_stop() { "${1}_stop" "$2"; }
# server_kill KIND DIR: kill -9.
server_kill() { "${1}_kill" "$2"; }

# RocketMQ's libraries use these, and Java warns of that in the output that tests compare.
JAVA_ALLOWS='--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED'
# Options of small programs, of which there are hundreds: with these and the archive of build_java they start with a third of the processor time.
E2E_JVM='-Xms32m -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xlog:disable '$JAVA_ALLOWS

# java_run PROGRAM ARGS...: one of the programs of tests/e2e/java with the class path that build_java left. JAVA_RUN_OPTIONS: more
# options for the JVM. JAVA_RUN=exec makes it the shell itself, so that $! of one in the background is what has to be killed.
java_run() {
    local program=$1
    shift
    export CROCKET_E2E_NAMESRV=$NAMESRV
    ${JAVA_RUN:-} java $E2E_JVM -XX:SharedArchiveFile="$E2E_JAVA/lib.jsa" -Duser.home="$E2E_BUILD/home" \
        -Drmq.logback.configurationFile="$E2E_DIR/logback-quiet.xml" ${JAVA_RUN_OPTIONS:-} \
        -cp "$E2E_JAVA/lib/*:$E2E_JAVA/classes" "crocket.e2e.$program" "$@"
}

# mqadmin ARGS...: the Java admin tool, unmodified. MQADMIN_ARCHIVE: the option for its archive of classes. MQADMIN_HOME: a folder with conf/tools.yml.
mqadmin() {
    ROCKETMQ_HOME="${MQADMIN_HOME:-$E2E_BUILD/home}" java $E2E_JVM "-XX:${MQADMIN_ARCHIVE:-SharedArchiveFile}=$E2E_JAVA/lib.jsa" -Duser.home="$E2E_BUILD/home" \
        -Drocketmq.namesrv.addr="$NAMESRV" -Drmq.logback.configurationFile="$E2E_DIR/logback-quiet.xml" -cp "$E2E_JAVA/lib/*" \
        org.apache.rocketmq.tools.command.MQAdminStartup "$@"
}

# with_rocketmq VERSION COMMAND...: the command with clients, tools and broker of that release.
with_rocketmq() {
    local ROCKETMQ_VERSION=$1 E2E_JAVA=$E2E_BUILD/java-$1
    shift
    "$@"
}

# make_once HOME SOURCE COMMAND...: fills the folder HOME, unless that was done since the last change of the file or folder SOURCE. Others wait.
make_once() {
    local home=$1 source=$2
    shift 2
    mkdir -p "$home"
    (
        flock 9
        [ -f "$home/built" ] && [ -z "$(find "$source" -newer "$home/built" -type f)" ] || { "$@" 9>&- && touch "$home/built"; }
    ) 9>"$home.lock"
}

# maven_build HOME PROJECT [OPTION...]: compiles the project in that folder into HOME, with all it needs in HOME/lib.
maven_build() {
    local home=$1 project=$2
    shift 2
    command -v mvn >/dev/null || die "mvn is not installed: install a JDK 25 and Maven 3.10"
    say "building $project for ${home##*/} (log: $home.log)"
    rm -rf "${home:?}/lib" # it may have another release's
    mvn -B -q -ntp -f "$E2E_DIR/$project/pom.xml" -De2e.build="$home" "$@" test-compile dependency:copy-dependencies \
        -DoutputDirectory="$home/lib" >"$home.log" 2>&1 && return
    show_tail "$home.log"
    die "$project does not build; see $home.log"
}

# build_java: the programs, with the release's clients, tools and servers.
build_java() {
    mkdir -p "$E2E_BUILD/home"
    make_once "$E2E_JAVA" "$E2E_DIR/java" build_java_now || exit 1
}

build_java_now() {
    maven_build "$E2E_JAVA" java -Drocketmq.version="$ROCKETMQ_VERSION"
    # An archive of the library's loaded classes, made by a tool that finds no server. Without it programs only start more slowly.
    rm -f "$E2E_JAVA/lib.jsa"
    MQADMIN_ARCHIVE=ArchiveClassesAtExit NAMESRV=127.0.0.1:1 mqadmin topicList >>"$E2E_JAVA.log" 2>&1
    return 0
}

# browser_install: what drives the distribution's Chromium.
browser_install() { make_once "$E2E_BUILD/browser" "$E2E_DIR/browser/package.json" node_install "$E2E_BUILD/browser" "$E2E_DIR/browser"; }

# node_install HOME FOLDER: the packages that the folder's package.json names.
node_install() { cp "$2/package.json" "$1" && (cd "$1" && npm install --no-package-lock --ignore-scripts); }

# python_install HOME REQUIREMENTS: an environment of its own with these packages.
python_install() { make_once "$1" "$2" python_install_now "$@"; }
python_install_now() { python3 -m venv "$1" && "$1/bin/pip" install -q -r "$2"; }
