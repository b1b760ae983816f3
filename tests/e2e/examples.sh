#!/bin/sh
# Runs the programs of examples/ as they are. They connect to the default ports, so this runs in a network of its own (unshare -n).
# Prints "ok NAME" or "not ok NAME: REASON" for each.
# examples.sh CROCKET FOLDER LANGUAGE...
# EXAMPLES_LIBRARY: the folder of libcrocket.so; EXAMPLES_PYTHON: the interpreter that has the SDK; EXAMPLES_JAVA: the folder of the SDK;
# EXAMPLES_GO: the folder of the programs; NODE_PATH; CLIB_CFLAGS and CLIB_ENV: see run.sh
crocket=$1
work=$2
shift 2
cd "$(dirname "$0")/../../examples" || exit 2
examples=$PWD
ip link set lo up || exit 2
mkdir -p "$work" || exit 2
"$crocket" server --data "$work/data" --set mappedFileSizeCommitLog=67108864 --set enableLmq=true \
    --set enableMultiDispatch=true >"$work/server.log" 2>&1 &
server=$!
trap 'kill $server; wait' EXIT
left=600
until grep -qx ready "$work/server.log"; do
    left=$((left - 1))
    [ $left -gt 0 ] || { cat "$work/server.log"; exit 2; }
    sleep 0.05
done
PATH=$(dirname "$crocket"):$PATH
sh topics.sh >"$work/topics.log" 2>&1 || { cat "$work/topics.log"; exit 2; }

# purpose NAME: what a program with this name prints when its feature works, with spaces between the lines. Standard error does not count:
# Go's client logs there when its own Shutdown closes a connection that a request of its rebalancing still uses.
purpose() {
    case $1 in
    hello) echo 'sent [0-9A-Fa-f]+ received Hello, world' ;;
    checked) echo 'saved order-1 COMMIT_MESSAGE' ;;
    tested) echo 'SEND_OK received a lamp' ;;
    order) echo 'order-1 created.* order-1 paid.* order-1 shipped.*' ;;
    shop) echo "failover settings apply.* $(purpose order) welcome user-1.*" ;;
    delay) echo 'received after [2-9][.][0-9] s: remind me' ;;
    transaction | transactions) echo 'rolled back order-1 committed order-2 received order-2' ;;
    retry) echo 'attempt 1 failed attempt 2 failed dead letter: unreadable' ;;
    request) echo 'request: 6 [*] 7, reply: 42' ;;
    filter) echo 'sent music received (books received music|music received books)' ;;
    batch) echo 'sent 100 messages in one request received 100 messages' ;;
    lite) echo 'the agent of session-1 received: answer for session-1' ;;
    *) echo "no purpose in $0" ;;
    esac
}

run_c() {
    # shellcheck disable=SC2086
    cc -Wall -Wextra -Werror ${CLIB_CFLAGS:-} -I../include "$1" -o "$work/program-$2" -L"$EXAMPLES_LIBRARY" -lcrocket "-Wl,-rpath,$EXAMPLES_LIBRARY" &&
        timeout 90 "$work/program-$2"
}
run_python() {
    [ -d "$work/package" ] || {
        mkdir "$work/package" && cp -R ../python/crocket "$work/package/" &&
            cp ../include/crocket/crocket.h "$EXAMPLES_LIBRARY/libcrocket.so" "$work/package/crocket/"
    } || return
    # shellcheck disable=SC2086
    PYTHONPATH=$work/package timeout 90 env -C "$work" ${CLIB_ENV:-} python3 "$PWD/$1"
}
run_python_sdk() { timeout 90 "$EXAMPLES_PYTHON" "$1"; }
# Compiled together, which takes as long as one. Threads of the SDK go on after an exception.
run_java() {
    [ -d "$work/classes" ] || javac -nowarn -cp "$EXAMPLES_JAVA/*" -d "$work/classes" java/*.java || return
    timeout 90 java -cp "$work/classes:$EXAMPLES_JAVA/*" "$(basename "$1" .java)"
}
start_spring() {
    timeout 180 java -XX:TieredStopAtLevel=1 -cp "$work/spring:$examples/spring/src/main/resources:$examples/../tests/e2e/spring:$EXAMPLES_JAVA-spring/*" "$@" shop.Shop
}
# With a server that takes only TLS, and the options that "crocket cert client" prints for Java.
start_spring_with_tls() (
    mkdir "$work/tls" && cd "$work/tls" && crocket cert server --name broker 127.0.0.1 >/dev/null || exit
    options=$(crocket cert client alice | sed -n 's/^Java  *//p')
    crocket server --port-offset 100 --listen 127.0.0.1 --set tls.server.mode=enforcing \
        --set tls.config.file=crocket-certs/broker.properties --set mappedFileSizeCommitLog=1048576 >server.log 2>&1 &
    secure=$!
    trap 'kill $secure; wait' EXIT
    until grep -qsx ready server.log; do kill -0 $secure && sleep 0.05 || exit; done
    export NAMESRV_ADDR=127.0.0.1:9976
    crocket create topic spring-order --ordered --tls-config crocket-certs/alice.properties >/dev/null || exit
    crocket create topic spring-signup --tls-config crocket-certs/alice.properties >/dev/null || exit
    # shellcheck disable=SC2086
    start_spring $options
)
run_spring() {
    javac -nowarn -cp "$EXAMPLES_JAVA-spring/*" -d "$work/spring" "$1" ../tests/e2e/spring/FailoverCheck.java &&
        NAMESRV_ADDR=127.0.0.1:9876 start_spring && start_spring_with_tls
}
run_go() { timeout 90 "$EXAMPLES_GO/$2"; } # built before, since that needs the network
run_node() { timeout 90 node "$1"; }

try_language() {
    for file in "$1"/*.c "$1"/*.py "$1"/*.java "$1"/src/main/java/*/*.java "$1"/*/main.go "$1"/*.js; do
        [ -f "$file" ] || continue
        name=$(basename "${file%/main.go}" | tr '[:upper:]' '[:lower:]')
        name=${name%.*}
        log=$work/$1-$name.log
        "run_$(echo "$1" | tr - _)" "$file" "$name" >"$log" 2>"$log.errors"
        status=$?
        if [ $status -ne 0 ]; then
            echo "not ok $file: it ends with $status: $(cat "$log" "$log.errors" | tail -n 1)"
        elif ! paste -sd ' ' "$log" | grep -Eqx ".*$(purpose "$name")"; then
            echo "not ok $file: its output does not end with \"$(purpose "$name")\": $log"
        else
            echo "ok $file"
        fi
    done
}

tries=
for language; do
    try_language "$language" &
    tries="$tries $!"
done
# shellcheck disable=SC2086
wait $tries
