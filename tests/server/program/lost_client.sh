#!/bin/sh
# A client's machine is gone without a word: its gRPC connection ends after 15 seconds. One whose process only hangs stays.
# Two machines in network namespaces. usage: lost_client.sh CROCKET
# label: patient
set -u
if [ "${2:-}" != inside ]; then
    user=$([ "$(id -u)" = 0 ] || echo -r) # as in own_network
    # Without root or a kernel that lets it there is nothing to see.
    unshare $user -n ip link set lo up 2>/dev/null || { echo 'skipped: it needs network namespaces and ip'; exit 77; }
    exec unshare $user -n sh "$0" "$1" inside
fi
dir=$(mktemp -d)
pids=
trap 'for pid in $pids; do kill -9 $pid; done 2>/dev/null; wait; rm -rf "$dir"' EXIT
ip link set lo up
# client NAME NUMBER: a machine that connects and then says nothing.
client() {
    unshare -n sleep 120 &
    eval "$1=$!"
    pids="$pids $!"
    sleep 0.2
    ip link add "to$2" type veth peer name eth0 netns $!
    ip address add "192.0.2.$2/31" dev "to$2"
    ip link set "to$2" up
    nsenter -t $! -n sh -c "ip address add 192.0.2.$(($2 + 1))/31 dev eth0; ip link set eth0 up"
    nsenter -t $! -n python3 -c "import socket, time
s = socket.create_connection(('192.0.2.$2', 8081))
time.sleep(120)" &
    pids="$pids $!"
}
connections() { ss -Htn state established sport = :8081 | wc -l; }
# wait_for COUNT SECONDS
wait_for() {
    until=$(($(date +%s) + $2))
    until [ "$(connections)" = "$1" ]; do
        [ "$(date +%s)" -lt $until ] || return 1
        sleep 0.1
    done
}
"$1" server --data "$dir/data" --listen 0.0.0.0 --advertise 127.0.0.1 --console-port -1 --set mappedFileSizeCommitLog=1048576 >"$dir/log" 2>&1 &
pids="$pids $!"
until grep -qsx ready "$dir/log"; do
    kill -0 $! || { cat "$dir/log"; exit 1; }
    sleep 0.1
done
client lost 10
client well 20
wait_for 2 30 || { echo 'the clients cannot connect'; ss -tn; exit 1; }
nsenter -t "$lost" -n ip link set eth0 down
wait_for 1 10 && { echo 'a connection ends too early'; exit 1; }
wait_for 1 25 || { echo 'the server does not notice that a machine is gone'; ss -tno; exit 1; }
sleep 1
[ "$(connections)" = 1 ] || { echo 'the connection of a machine that is well has ended'; exit 1; }
