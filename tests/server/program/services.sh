#!/bin/bash
# The units of the packages under a real systemd: each set of services takes the place of the other, also after a restart of the machine when
# all are enabled; the broker registers; and a service that cannot start yet is tried again for as long as it takes.
# Without openTo the services listen only on loopback.
# usage: services.sh CROCKET
# shellcheck disable=SC2154
. "$(dirname "$0")/support/systemd_machine.sh"

install_services() {
    local unit
    cp "$1" "$root/usr/bin/crocket" && mkdir -p "$root/etc/crocket"
    for unit in $units; do
        sed 's,@BIN@,/usr/bin,; s,@CONFIG@,/etc/crocket,' "$top/packaging/systemd/$unit.service.in" >"$system/$unit.service"
    done
    cp "$top"/packaging/*.conf "$root/etc/crocket/" && echo mappedFileSizeCommitLog=1048576 >>"$root/etc/crocket/broker.conf"
    grep -q '^crocket:' "$root/etc/passwd" || chroot "$root" useradd --system --user-group --home-dir /var/lib/crocket --no-create-home crocket
    chroot "$root" chown -R crocket: /etc/crocket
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

is_local() { ! ss -Hltn | grep -v ' 127\.0\.0\.1:' || fail "a port is open to other machines, after: $step"; }
is_open() { [ "$(from_outside tail orders --from-beginning --end --raw)" = hello ] || fail "openTo lets nobody in, after: $step"; }

make_machine install_services "$1"
start_machine
on systemd-analyze verify --man=no crocket.service crocket-namesrv.service crocket-broker.service >"$dir/out/verify" && [ ! -s "$dir/out/verify" ] || fail 'systemd finds mistakes'
step='systemctl enable --now crocket'
on $step >"$dir/out/command" && on crocket send orders -q -m hello -n localhost:9876 >"$dir/out/command" || fail "$step"
serves crocket
is_local
then_serves 'systemctl enable --now crocket-namesrv crocket-broker' crocket-namesrv crocket-broker
is_local
on sh -c 'for file in /etc/crocket/*.conf; do echo openTo=198.51.100.2 >>$file; done'
then_serves 'systemctl start crocket' crocket
is_open
then_serves 'systemctl start crocket-broker crocket-namesrv' crocket-namesrv crocket-broker
is_open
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
