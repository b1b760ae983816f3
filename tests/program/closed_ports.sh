#!/bin/sh
# With users, being on a server's machine opens no port: replication, controller, filter server, a container and its brokers.
# usage: closed_ports.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
unset JAVA_OPT JAVA_OPT_EXT CROCKET_ADMIN ROCKETMQ_HOME
export NAMESRV_ADDR=127.0.0.1:9876 ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=password
cat >users.conf <<-'END'
	authenticationEnabled=true
	initAuthenticationUser={"username":"admin","password":"password"}
	innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"secret"}
	END

fail() {
    echo "$1"
    tail -n 8 out ./*.log
    exit 1
}
nobody() { env -u ROCKETMQ_ACCESS_KEY -u ROCKETMQ_SECRET_KEY "$crocket" "$@"; }
# start NAME ARGUMENT...
start() {
    log=$1.log
    shift
    rm -f "$log"
    env -u ROCKETMQ_ACCESS_KEY -u ROCKETMQ_SECRET_KEY "$crocket" "$@" >"$log" 2>&1 &
    pid=$!
    servers="$servers $pid"
    await grep -qsx ready "$log"
}
stop() { kill "$pid" && wait "$pid"; }
await() {
    for _ in $(seq 300); do
        "$@" >out 2>&1 && return
        sleep 0.2
    done
    fail "gave up: $*"
}
# refused TEXT COMMAND...
refused() {
    text=$1
    shift
    "$@" >out 2>&1
    grep -q "$text" out || fail "not refused with \"$text\": $*"
}
# As a slave of Java's begins: its log ends at 0.
gets_log() {
    python3 -c 'import socket
s = socket.create_connection(("127.0.0.1", 10912), 30)
s.sendall(bytes(8))
raise SystemExit(not s.recv(1))'
}

server() {
    start server server -c users.conf --data server --console-port -1 --grpc-port -1 --set authorizationEnabled=true \
        --set mappedFileSizeCommitLog=1048576 --set filterServerNums=1 --set filterServerPort=20000 "$@"
}
server --set trustedAddresses=127.0.0.1
await "$crocket" send orders -m hello
# As cleanGoneBrokers does. Brokers send this request, too.
python3 -c 'import base64, hmac, json, socket, struct
fields = dict(AccessKey="inner", brokerAddr="127.0.0.1:1", brokerId="1", brokerName="gone", clusterName="-")
fields["Signature"] = base64.b64encode(hmac.digest(b"secret", "".join(fields.values()).encode(), "sha1")).decode()
header = json.dumps(dict(code=104, opaque=1, flag=0, version=475, extFields=fields)).encode()
s = socket.create_connection(("127.0.0.1", 9876), 30)
s.sendall(struct.pack(">ii", 4 + len(header), len(header)) + header)
assert b"\"code\":0" in s.recv(1000)' >out 2>&1 || fail 'a tool cannot unregister a broker'
gets_log && fail 'the replication port gives the log to its own machine'
refused 'username cannot be null' nobody admin brokerStatus -b 127.0.0.1:20000
"$crocket" admin brokerStatus -b 127.0.0.1:20000 >out 2>&1 || fail 'the filter server refuses a super user'
stop
server --set authenticationEnabled=false --set authorizationEnabled=false
grep -q 'has run with users, but now anyone may use it' server.log || fail 'the log does not say that users are off'
is_told() { "$crocket" doctor 2>&1 | grep 'runs without users.*legacy-servers'; }
is_not_told() { ! is_told; }
await is_told
grep -qx strict server/config/legacy-servers || fail 'a start without users has changed the record of legacy servers'
rm server/config/legacy-servers # and the next start is as after an upgrade
await is_not_told
stop
server
gets_log && fail 'the replication port of an upgraded store gives the log to its own machine'
stop
server --set legacyServers=127.0.0.1
gets_log || fail 'a server in legacyServers gets no log'
stop

start namesrv namesrv --data namesrv --listen 127.0.0.1
start controller controller -c users.conf --data controller --listen 127.0.0.1 --set controllerDLegerPeers=n0-127.0.0.1:9878
start member broker -c users.conf --data member --listen 127.0.0.1 --grpc-port -1 --set brokerName=shop --set mappedFileSizeCommitLog=1048576 \
    --set enableControllerMode=true --set controllerAddr=127.0.0.1:9878
await "$crocket" send orders -m hello
clean='admin cleanBrokerMetadata -a 127.0.0.1:9878 -c DefaultCluster -bn shop -l'
# shellcheck disable=SC2086
{
    refused 'requests signed by the user' nobody $clean
    refused 'requests signed by the user' env ROCKETMQ_SECRET_KEY=wrong "$crocket" $clean
    grep -q 'refused: CLEAN_BROKER_DATA' controller.log || fail 'the controller does not log what it refuses'
    "$crocket" $clean >out 2>&1 || fail 'the controller refuses its first user'
}
grep -q 'admin from 127.0.0.1: CLEAN_BROKER_DATA' controller.log || fail 'the controller does not log who changes it'
stop
refused 'needs innerClientAuthenticationCredentials' nobody controller --data three --set authenticationEnabled=true \
    --set 'controllerDLegerPeers=n0-127.0.0.1:9001;n1-127.0.0.1:9002;n2-127.0.0.1:9003' --set controllerDLegerSelfId=n0

for broker in used:20911 added:30911; do
    printf '%s\n' "brokerName=${broker%:*}" "listenPort=${broker#*:}" "storePathRootDir=$PWD/${broker%:*}" mappedFileSizeCommitLog=1048576 \
        >"${broker%:*}.conf"
done
printf '%s\n' bindAddress=127.0.0.1 brokerConfigPaths=used.conf >container.conf
start container container -c container.conf
stop
cat users.conf >>container.conf
start container container -c container.conf
refused 'requests signed by the user' nobody admin addBroker -c 127.0.0.1:10811 -b added.conf
"$crocket" admin addBroker -c 127.0.0.1:10811 -b added.conf >out 2>&1 || fail 'the container refuses its first user'
grep -q 'admin from 127.0.0.1: ADD_BROKER configPath=added.conf: done' container.log || fail 'the container does not log who changes it'
for _ in added restarted; do
    refused 'username cannot be null' nobody admin brokerStatus -b 127.0.0.1:30911
    "$crocket" admin brokerStatus -b 127.0.0.1:30911 >out 2>&1 || fail "a broker lacks its container's users"
    nobody admin brokerStatus -b 127.0.0.1:20911 >out 2>&1 || fail 'a broker that has run without users refuses its clients'
    grep -q 'anyone may use the broker of .*used.conf' container.log || fail 'nobody says that a broker is open'
    stop
    start container container -c container.conf
done
exit 0
