# A machine with a real systemd, made of namespaces, with a copy of this one's files that stays in memory. Needs root and systemd.
# Sourced first by a script of bash three folders below the top, which then calls make_machine and start_machine.
# shellcheck shell=bash disable=SC2034
if [ -z "${SERVICES_INSIDE:-}" ]; then
    if [ "$(id -u)" != 0 ] || [ ! -x /lib/systemd/systemd ] || ! unshare -n -m -C -p -f true 2>/dev/null || ! findmnt -t cgroup2 >/dev/null; then
        echo 'skipped: it needs root, and systemd in namespaces'
        exit 77
    fi
    SERVICES_INSIDE=1 exec unshare -n -m bash "$0" "$@"
fi
set -u +m
unset CROCKET_OPEN_TO
unset TSAN_OPTIONS # it names files that the machine may not see
top=$(cd "$(dirname "$0")/../../.." && pwd)
dir=$(mktemp -d)
cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -n 1)/services-$$
units='crocket crocket-namesrv crocket-broker'
machine=

finish() {
    exec 2>/dev/null
    [ -z "$machine" ] || kill -9 "$machine"
    wait
    for _ in $(seq 50); do
        find "$cgroup" -depth -type d -exec rmdir {} \;
        [ -d "$cgroup" ] || break
        sleep 0.1
    done
    umount "$dir"
    rmdir "$dir"
}
trap finish EXIT

fail() {
    echo "$*"
    tail -v -n 15 "$dir"/out/*
    exit 1
}

# files COMMAND...: with the files of the machine at $dir/all
files() { mount -t overlay overlay -o "lowerdir=/,upperdir=$dir/changes,workdir=$dir/work" "$dir/all" && "$@"; }

# new_system COMMAND...: one that starts next to nothing, and keeps the output of Crocket's services. The command adds more to $root.
new_system() {
    local root=$dir/all system=$dir/all/etc/systemd/system unit
    rm -rf "$root"/etc/systemd/system/*.wants "$root/lib/systemd/system/multi-user.target.wants" "$root"/{etc,var/lib}/crocket
    : >"$root/etc/fstab"
    ln -sf /lib/systemd/system/multi-user.target "$system/default.target"
    for unit in udevd.service udev-trigger.service journald.service journald.socket journald-dev-log.socket journald-audit.socket \
        journal-flush.service tmpfiles-setup-dev.service sysctl.service modules-load.service remount-fs.service; do
        ln -sf /dev/null "$system/systemd-$unit"
    done
    for unit in $units; do
        mkdir -p "$system/$unit.service.d"
        printf '[Service]\nStandardOutput=append:/out/%s\nStandardError=append:/out/%s\n' "$unit" "$unit" >"$system/$unit.service.d/log.conf"
    done
    "$@" && umount "$root"
}

# make_machine COMMAND...: and a second one, at 198.51.100.2, for from_outside.
make_machine() {
    ip link set lo up
    mount --make-rprivate / && mount -t tmpfs tmpfs "$dir" && mkdir -p "$dir"/{changes,work,all,out} "$cgroup" && files new_system "$@" || exit 1
    mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && ip netns add outside && ip link add eth0 type veth peer name eth0 netns outside || exit 1
    ip addr add 198.51.100.1/24 dev eth0 && ip link set eth0 up && ip -n outside addr add 198.51.100.2/24 dev eth0 && ip -n outside link set eth0 up
}
# from_outside ARGUMENT...: of the machine's crocket, run on the second one.
from_outside() { ip netns exec outside nsenter -t "$(pgrep -P "$machine")" -m -p -r -w crocket "$@" -n 198.51.100.1:9876 2>&1 </dev/null; }

# run_systemd: the first process of the machine
run_systemd() {
    local root=$dir/all folder device
    mount -t proc proc "$root/proc" && mount -t sysfs -o ro sysfs "$root/sys" && mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup" || exit
    for folder in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs "$root/$folder"; done
    chmod 1777 "$root/tmp"
    for device in null zero full random urandom tty; do
        mknod -m 666 "$root/dev/$device" c $(stat -c '0x%t 0x%T' "/dev/$device")
    done
    ln -s /proc/self/fd "$root/dev/fd"
    mkdir -p "$root/dev/shm" "$root/out" && mount --bind "$dir/out" "$root/out"
    cd "$root" && container=services exec chroot . setpriv --bounding-set -sys_module,-sys_time,-mknod /lib/systemd/systemd
}
export dir
export -f files run_systemd

start_machine() {
    (
        echo $BASHPID >"$cgroup/cgroup.procs"
        exec unshare -C -u -i -m -p -f --kill-child bash -c 'files run_systemd'
    ) >"$dir/out/systemd" 2>&1 &
    machine=$!
    until_says 30 running systemctl is-system-running || fail 'the machine does not start'
}
stop_machine() {
    kill -9 "$machine"
    wait "$machine" 2>/dev/null
}

on() { nsenter -t "$(pgrep -P "$machine")" -m -u -i -p -r -w "$@" 2>&1 </dev/null; }
# until_says SECONDS TEXT COMMAND...
until_says() {
    local tries=$(($1 * 10)) text=$2 said
    shift 2
    while [ $((tries -= 1)) -ge 0 ]; do
        said=$(on "$@")
        [ "$said" != "$text" ] || return 0
        sleep 0.1
    done
    echo "$said"
    return 1
}
