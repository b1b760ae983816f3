#!/bin/sh
# A quota of one processor counts in control groups of either version: the server starts one event loop for each processor that it may use.
# usage: control_groups.sh CROCKET
set -u
if [ "${2:-}" != inside ]; then
    user=$([ "$(id -u)" = 0 ] || echo -r) # as in own_network
    [ "$(nproc)" -gt 1 ] && unshare $user -m -n true 2>/dev/null || { echo 'skipped: one processor, or no namespaces'; exit 77; }
    exec unshare $user -m -n sh "$0" "$1" inside
fi
crocket=$1 groups=/sys/fs/cgroup dir=$(mktemp -d)
mount -t tmpfs none $groups || { echo 'skipped: no mounts'; exit 77; }
ip link set lo up
trap 'rm -rf "$dir"' EXIT

# loops: how many event loops the broker of a new server has.
loops() {
    rm -f "$dir/log" # which may be an earlier server's
    "$crocket" server --data "$dir/data" --listen 127.0.0.1 --grpc-port -1 --console-port -1 --set mappedFileSizeCommitLog=1048576 >"$dir/log" 2>&1 &
    server=$!
    until grep -q '^ready' "$dir/log" || ! kill -0 $server 2>/dev/null; do sleep 0.05; done
    # A thread has the name of the one that started it until it first runs.
    for _ in $(seq 200); do
        [ "$(grep -lxsF -f /proc/$server/comm /proc/$server/task/*/comm | wc -l)" -gt 1 ] || break
        sleep 0.05
    done
    cat /proc/$server/task/*/comm | sort -u | grep -c '^loop-'
    kill $server
    wait $server
}

without=$(loops)
echo '100000 100000' >$groups/cpu.max
second=$(loops)
rm $groups/cpu.max
mkdir $groups/cpu
echo 100000 >$groups/cpu/cpu.cfs_quota_us
echo 100000 >$groups/cpu/cpu.cfs_period_us
first=$(loops)
echo "event loops: $without without a quota; with one processor: version 1 $first, version 2 $second"
[ "$first" = "$second" ] && [ "$first" -lt "$without" ]
