#!/bin/sh
# A container of brokers: who starts, who is refused, and that a confirmed change holds after kill -9.
# usage: container.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
unset NAMESRV_ADDR JAVA_OPT JAVA_OPT_EXT CROCKET_ADMIN
at=127.0.0.1:10811

fail() {
    echo "$1"
    cat out log
    exit 1
}

# broker NAME PORT [key=value ...]: the file NAME.conf
broker() {
    printf '%s\n' brokerClusterName=C brokerName="$1" listenPort="$2" storePathRootDir="$PWD/$1" mappedFileSizeCommitLog=1048576 >"$1.conf"
    file=$1.conf
    shift 2
    for setting; do echo "$setting"; done >>"$file"
}

start() {
    rm -f log
    "$crocket" container -c container.conf >log 2>&1 &
    container=$!
    servers="$servers $container"
    for _ in $(seq 300); do
        grep -qsx ready log && return
        sleep 0.1
    done
    fail 'the container did not start'
}

# runs NAME...: these brokers and no others
runs() {
    [ "$("$crocket" admin clusterList -n 127.0.0.1:9876 2>out | awk 'NR > 1 { print $2 }' | sort | paste -sd ' ' -)" = "$*" ] ||
        fail "other brokers run than $*"
}

admin() { "$crocket" admin "$@" >out 2>&1; }

# refused TEXT COMMAND...
refused() {
    text=$1
    shift
    admin "$@" && fail "not refused: $*"
    grep -q "$text" out || fail "another reason than \"$text\""
}

"$crocket" namesrv --data names --listen 127.0.0.1 >names.log 2>&1 &
servers="$servers $!"
"$crocket" health --namesrv --wait -q >out 2>&1 || fail 'the name server did not start' # `runs` asks it only once
broker a 10911
broker b 20911 brokerRole=SLAVE brokerId=3 haListenPort=10912 namesrvAddr=127.0.0.1:1
broker c 30911
broker same-port 20912
broker same-store 40911 storePathRootDir="$PWD/a/"
broker one-tls 40911 tls.server.mode=enforcing
broker same-log 40911 storePathCommitLog="$PWD/a/commitlog"
broker bad-folder 40911 storePathRootDir=/proc/none
printf '%s\n' '# mine' bindAddress=127.0.0.1 namesrvAddr=127.0.0.1:9876 flushDiskType=SYNC_FLUSH \
    brokerConfigPaths=a.conf:none.conf:same-port.conf:b.conf:same-store.conf >container.conf

"$crocket" container -c container.conf --check-config >out 2>&1 && fail 'a bad list passes the check'
grep -q 'none.conf: cannot read' out || fail 'the check does not say what is wrong'
start
cp log out
grep -q 'none.conf does not start: cannot read' log || fail 'the missing file is not named'
grep -q 'NOT RUNNING  *none.conf: cannot read' log || fail 'the start screen does not name it'
grep -q "b.conf does not start: same-port of this container already uses port 20912: set another listenPort. A broker also uses the port above" log || fail 'the taken port is not named'
grep -q "same-store.conf does not start: a of this container already uses the store" log || fail 'the taken store is not named'
grep -q 'flushDiskType has no effect in the file of a container' log || fail 'nobody says where flushDiskType belongs'
runs a same-port

admin removeBroker -c $at -b C:same-port:0 || fail 'no broker was removed'
sed -i 's/:none.conf//; s/:same-store.conf//' container.conf # by hand, while it runs
admin addBroker -c $at -b b.conf || fail 'a broker that did not start is not tried again'
admin addBroker -c $at -b c.conf || fail 'no broker was added'
refused 'already uses the store' addBroker -c $at -b same-store.conf
refused 'already uses port 20912' addBroker -c $at -b same-port.conf
refused 'already has its messages in' addBroker -c $at -b same-log.conf
refused 'share its TLS settings' addBroker -c $at -b one-tls.conf
refused 'cannot create the store folder /proc/none' addBroker -c $at -b bad-folder.conf
refused 'has already been added' addBroker -c $at -b "$PWD/c.conf"
refused 'Broker not exist' removeBroker -c $at -b C:c:1
refused 'in black list' updateBrokerConfig -b 127.0.0.1:30911 -k namesrvAddr -v 127.0.0.1:1
runs a b c

kill -9 $container; wait $container
start
runs a b c
admin getBrokerConfig -b 127.0.0.1:20911 || fail 'b does not answer'
grep -q '^isInBrokerContainer *= *true' out && grep -q '^haListenPort *= *20912' out || fail 'b is not told where it is'
admin removeBroker -c $at -b C:a:0 || fail 'the first broker stays'
kill -9 $container; wait $container
start
runs b c
printf '%s\n' '# mine' bindAddress=127.0.0.1 namesrvAddr=127.0.0.1:9876 flushDiskType=SYNC_FLUSH brokerConfigPaths=b.conf:"$PWD"/c.conf >wanted
cmp wanted container.conf >out || { cp container.conf out; fail 'the file is not as its author wrote it'; }

"$crocket" mqshutdown brokerContainer >out || fail 'mqshutdown does not know containers'
wait $container || fail 'the container did not end well'
: >log
"$crocket" container -b a.conf:c.conf --listen 127.0.0.1 -n 127.0.0.1:9876 >log 2>&1 &
servers="$servers $!"
for _ in $(seq 300); do grep -qx ready log && break; sleep 0.1; done
runs a c
refused 'would be lost' addBroker -c $at -b b.conf
