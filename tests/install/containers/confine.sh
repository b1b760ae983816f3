#!/bin/bash
# confine.sh FOLDER COMMAND...: runs the command on a machine of its own, as far as kubelet, containerd and dockerd can tell.
#
# It has its own network with no way out, mounts, processes, /run, /var and /etc (both in FOLDER), and a branch below the caller's control
# groups. The kernel's settings are read-only, except those of that network. Everything ends with the command.
#
# It can be nested: NET then names a network namespace that the outer command has prepared.
set -eu
. "$(dirname "$0")/tools.sh"

# kubelet would set these for the whole machine. It gets plain files that already have its values.
KUBELET_SETTINGS='vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000'

make_groups() {
    local name parent file
    for name in $HIERARCHIES; do
        parent=/sys/fs/cgroup/$name$(sed -n "s/^[0-9]*:$name://p" /proc/self/cgroup)
        mkdir "$parent/confined-$$"
        groups+=("$parent/confined-$$")
        [ "$name" != cpuset ] || for file in cpuset.cpus cpuset.mems; do cat "$parent/$file" >"${groups[-1]}/$file"; done
    done
}

# A group is busy until the kernel has ended its last process.
remove_groups() {
    local group deadline=$((SECONDS + 30))
    trap '' TERM INT # a signal to the process group comes a second time, from the caller
    for group in "${groups[@]}"; do
        until [ ! -d "$group" ] || find "$group" -depth -type d -delete 2>/dev/null; do
            [ $SECONDS -lt $deadline ] || { echo "the control group $group is still in use" >&2 && break; }
            sleep 0.5
        done
    done
}

enter() {
    local group unshare=(unshare --net)
    [ -z "${NET-}" ] || unshare=(nsenter "--net=$NET" unshare --propagation slave)
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    exec "${unshare[@]}" --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc "$0" --inside "$@"
}

mount_sys() {
    local name
    umount --lazy /sys
    mount -t sysfs sysfs /sys
    mount -o remount,bind,ro /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    for name in $HIERARCHIES; do
        mkdir "/sys/fs/cgroup/$name"
        mount -t cgroup -o "$name" cgroup "/sys/fs/cgroup/$name"
    done
}

mount_var() {
    mkdir -p "$folder"/var/{lib,log,tmp}
    ln -sfn /run "$folder/var/run"
    mount -t tmpfs tmpfs /run
    mount --bind "$folder/var" /var
}

mount_etc() {
    mkdir -p "$folder"/{etc,etc.work}
    mount -t overlay overlay -o "lowerdir=/etc,upperdir=$folder/etc,workdir=$folder/etc.work" /etc
    rm -f /etc/resolv.conf /etc/hosts
    echo 'nameserver 127.0.0.1' >/etc/resolv.conf
    echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
}

protect_kernel() {
    local setting file
    mount --bind /dev/null /dev/kmsg
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    for setting in $KUBELET_SETTINGS; do
        file=$(mktemp -p /run)
        echo "${setting#*=}" >"$file"
        mount --bind "$file" "/proc/sys/${setting%=*}"
    done
}

if [ "$1" != --inside ]; then
    need_confinement
    groups=()
    trap remove_groups EXIT
    make_groups
    enter "$@" <&0 &
    child=$!
    trap 'kill -9 $child 2>/dev/null || true' TERM INT
    wait $child
    exit
fi

[ $$ = 1 ] || { echo "--inside is only for the first process of the new namespaces" >&2 && exit 2; }
folder=$2
shift 2
mount_sys
mount_var
protect_kernel
[ -n "${NET-}" ] || mount_etc
mount --make-rshared /
ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
# No exec: as the first process, this shell has to reap orphans.
"$@"
exit
