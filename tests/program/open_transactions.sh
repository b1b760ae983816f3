#!/bin/sh
# A producer of libcrocket that never sends is asked about the transactions that others of its group have left open: by brokers with users
# and without automatic topic creation, also by those that start, restart or become master after it, and through a proxy.
# usage: open_transactions.sh CROCKET, beside which libcrocket.so is
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
. "$(dirname "$0")/own_network"
unset JAVA_OPT JAVA_OPT_EXT CROCKET_ADMIN
export NAMESRV_ADDR=127.0.0.1:9876 ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=secret
lib=$(dirname "$crocket")
: >out

fail() {
    echo "$1"
    tail -n 8 out ./*.log
    exit 1
}
# For 20 s, which is less than the intervals of heartbeats and routes.
await() {
    end=$(($(date +%s) + 20))
    until "$@" >out 2>&1; do
        [ "$(date +%s)" -lt $end ] || return 1
        sleep 0.2
    done
}
# start NAME ARGUMENT...: its process id is in the file NAME.pid.
start() {
    name=$1
    shift
    : >"$name.log"
    "$crocket" "$@" --listen 127.0.0.1 --data "$name" >>"$name.log" 2>&1 &
    servers="$servers $!"
    echo $! >"$name.pid"
    await grep -qx ready "$name.log" || fail "$name did not start"
}
end() {
    kill "$1" "$(cat "$2.pid")"
    wait "$(cat "$2.pid")" 2>/dev/null
}
# broker NAME GROUP PORT OPTION...
broker() {
    name=$1 group=$2 port=$3
    shift 3
    start "$name" broker -c broker.conf --broker-port "$port" --grpc-port -1 --set brokerName="$group" "$@"
}
as_shop() { ROCKETMQ_ACCESS_KEY=shop ROCKETMQ_SECRET_KEY=password exec ./cases "$@"; }
answer() {
    as_shop case=answers stays=true "$@" >answers.log 2>&1 &
    servers="$servers $!"
    echo $! >answers.pid
}
abandon() { (as_shop case=abandons namesrv=$NAMESRV_ADDR topic="$1"); }
has() { [ "$("$crocket" tail "$1" --from-beginning --end --format '%k\n' | wc -l)" -ge "$2" ]; }
# prepare PORT TOPIC
prepare() {
    "$crocket" admin updateTopic -b "127.0.0.1:$1" -t "$2" -r 1 -w 1 &&
        { "$crocket" admin createUser -b "127.0.0.1:$1" -u shop -p password || "$crocket" admin getUser -b "127.0.0.1:$1" -u shop; } &&
        "$crocket" admin createAcl -b "127.0.0.1:$1" -s User:shop -r "Topic:$2" -a Pub -d Allow
}

sanitize=$(nm -D "$lib/libcrocket.so" | sed -n 's/.* U __asan_init$/-fsanitize=address,undefined/p; s/.* U __tsan_init$/-fsanitize=thread/p')
cc -std=gnu11 -I"$top/include" ${sanitize:+"$sanitize"} -o cases "$top/tests/e2e/clib/cases.c" -L"$lib" -lcrocket "-Wl,-rpath,$lib" ||
    fail 'the program was not built: build all targets'
cat >broker.conf <<'END'
mappedFileSizeCommitLog=1048576
autoCreateTopicEnable=false
transactionTimeOut=200
transactionCheckInterval=300
transactionCheckMax=1000
authenticationEnabled=true
authorizationEnabled=true
initAuthenticationUser={"username":"admin","password":"secret"}
innerClientAuthenticationCredentials={"accessKey":"admin","secretKey":"secret"}
END
start namesrv namesrv
broker a a 11011
broker b b 11111
for port in 11011 11111; do await prepare $port T || fail 'no topic or user'; done
await has T 0 || fail 'the topic has no route'

await abandon T || fail 'no transaction began'
answer namesrv=$NAMESRV_ADDR
await has T 2 || fail 'a producer is not asked before its first send'

end -9 a
broker a a 11011
await abandon T || fail 'no transaction began after the restart'
await has T 4 || fail 'a broker that has restarted does not ask'
end -9 answers

await abandon T || fail 'no transaction began'
end -15 a
end -15 b
answer namesrv=$NAMESRV_ADDR routes=1000
broker a a 11011
await has T 3 || fail 'the first broker, which started after the producer, does not ask'
broker b b 11111
await has T 6 || fail 'a broker that was added does not ask'
end -9 answers

await abandon T || fail 'no transaction began'
start proxy proxy --advertise 127.0.0.1
answer namesrv=127.0.0.1:8080
await has T 8 || fail 'a producer behind a proxy is not asked'
for name in answers proxy a b; do end -15 $name; done

start controller controller
printf '%s\n' enableControllerMode=true controllerAddr=127.0.0.1:9878 >>broker.conf
broker c1 c 11211
await prepare 11211 U || fail 'no topic or user in the replica group'
broker c2 c 11311
in_sync() { [ "$("$crocket" admin getSyncStateSet -a 127.0.0.1:9878 -b c | grep -c ^InSync)" = 2 ]; }
await in_sync || fail 'the replica is not in sync'
answer namesrv=$NAMESRV_ADDR
await abandon U || fail 'no transaction began in the replica group'
await has U 2 || fail 'the first master does not ask'
end -9 c1
await abandon U || fail 'no transaction began after the failover'
await has U 4 || fail 'the next master does not ask'
