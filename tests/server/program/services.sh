#!/bin/bash
# The units of the packages under a real systemd: each set of services takes the place of the other, also after a restart of the machine when
# all are enabled; the broker registers; and a service that cannot start yet is tried again for as long as it takes.
# The machine is made of namespaces, with a copy of this one's files that stays in memory. Needs root and systemd.
# usage: services.sh CROCKET
if [ -z "${SERVICES_INSIDE:-}" ]; then
    if [ "$(id -u)" != 0 ] || [ ! -x /lib/systemd/systemd ] || ! unshare -n -m -C -p -f true 2>/dev/null || ! findmnt -t cgroup2 >/dev/null; then
        echo 'skipped: it needs root, and systemd in namespaces'
        exit 77
    fi
    SERVICES_INSIDE=1 exec unshare -n -m bash "$0" "$(realpath "$1")"
fi
set -u +m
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

install_services() {
    local root=$dir/all system=$dir/all/etc/systemd/system unit
    cp "$1" "$root/usr/bin/crocket" && mkdir -p "$root/etc/crocket" && rm -rf "$root"/etc/systemd/system/*.wants "$root/lib/systemd/system/multi-user.target.wants" "$root/var/lib/crocket"
    : >"$root/etc/fstab"
    ln -sf /lib/systemd/system/multi-user.target "$system/default.target"
    for unit in udevd.service udev-trigger.service journald.service journald.socket journald-dev-log.socket journald-audit.socket \
        journal-flush.service tmpfiles-setup-dev.service sysctl.service modules-load.service remount-fs.service; do
        ln -sf /dev/null "$system/systemd-$unit"
    done
    for unit in $units; do
        sed 's,@BIN@,/usr/bin,; s,@CONFIG@,/etc/crocket,' "$top/packaging/systemd/$unit.service.in" >"$system/$unit.service"
        mkdir -p "$system/$unit.service.d"
        printf '[Service]\nStandardOutput=append:/out/%s\nStandardError=append:/out/%s\n' "$unit" "$unit" >"$system/$unit.service.d/log.conf"
    done
    cp "$top"/packaging/*.conf "$root/etc/crocket/" && echo mappedFileSizeCommitLog=1048576 >>"$root/etc/crocket/broker.conf"
    grep -q '^crocket:' "$root/etc/passwd" || chroot "$root" useradd --system --user-group --home-dir /var/lib/crocket --no-create-home crocket
    chroot "$root" chown -R crocket: /etc/crocket && umount "$root"
}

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

# serves UNIT...: only these run, and the message is there
serves() {
    local unit is
    for unit in $units; do
        case " $* " in *" $unit "*) is=active ;; *) is=inactive ;; esac
        [ "$(on systemctl is-active "$unit")" = "$is" ] || fail "$unit is not $is, after: $step"
    done
    until_says 20 hello crocket tail orders --from-beginning --end --raw -n localhost:9876 || fail "the broker cannot be found, after: $step"
}
# then_serves "COMMAND" UNIT...
then_serves() {
    step=$1
    shift
    # shellcheck disable=SC2086
    on $step >"$dir/out/command" || fail "$step"
    serves "$@"
}

ip link set lo up
mount --make-rprivate / && mount -t tmpfs tmpfs "$dir" && mkdir -p "$dir"/{changes,work,all,out} "$cgroup" && files install_services "$1" || exit 1
start_machine
on systemd-analyze verify --man=no crocket.service crocket-namesrv.service crocket-broker.service >"$dir/out/verify" && [ ! -s "$dir/out/verify" ] || fail 'systemd finds mistakes'
step='systemctl enable --now crocket'
on $step >"$dir/out/command" && on crocket send orders -q -m hello -n localhost:9876 >"$dir/out/command" || fail "$step"
serves crocket
then_serves 'systemctl enable --now crocket-namesrv crocket-broker' crocket-namesrv crocket-broker
then_serves 'systemctl start crocket' crocket
then_serves 'systemctl start crocket-broker crocket-namesrv' crocket-namesrv crocket-broker
stop_machine
step='a restart of the machine'
start_machine
serves crocket-namesrv crocket-broker

# Another program has the port for longer than five starts, after which systemd gives up by default.
on systemctl stop crocket-broker
on sh -c "printf '[Service]\nRestartSec=0.1\n' >/etc/systemd/system/crocket-broker.service.d/soon.conf"
on systemctl daemon-reload
python3 -c 'import socket, time; s = socket.create_server(("", 10911)); print(flush=True); time.sleep(60)' >"$dir/taken" &
taken=$!
until [ -s "$dir/taken" ]; do sleep 0.1; done
on systemctl start crocket-broker >/dev/null
for _ in $(seq 200); do
    failures=$(on systemctl show -P NRestarts crocket-broker)
    [ "$failures" -lt 7 ] || break
    sleep 0.1
done
kill $taken
step="$failures failed starts"
[ "$failures" -ge 7 ] && until_says 10 active systemctl is-active crocket-broker || fail "systemd gave the broker up, after: $step"
serves crocket-namesrv crocket-broker
