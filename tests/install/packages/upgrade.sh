#!/bin/bash
# An upgrade from 0.6.0 under a real systemd, with and without the step that it needs: upgrade.sh dpkg|rpm FOLDER OLD_EXECUTABLE OLD_COMMIT
#
# FOLDER has the new packages. The old one is made here, with the scripts and units of that commit.
# shellcheck disable=SC2154
. "$(dirname "$0")/../../server/program/support/systemd_machine.sh"
tool=$1 folder=$2 old_executable=$3 old_commit=$4
passed=0

old_package() {
    local old=$dir/old tree=$dir/old/root unit file
    mkdir -p "$tree"/{etc/crocket,usr/bin,usr/lib/systemd/system}
    git -c safe.directory="$top" -C "$top" archive "$old_commit" packaging | tar -x -C "$old" || return
    strip -o "$tree/usr/bin/crocket" "$old_executable" && cp "$old"/packaging/*.conf "$tree/etc/crocket/" || return
    for unit in $units; do
        sed 's,@BIN@,/usr/bin,; s,@CONFIG@,/etc/crocket,' "$old/packaging/systemd/$unit.service.in" >"$tree/usr/lib/systemd/system/$unit.service"
    done
    if [ "$tool" = dpkg ]; then
        "$old/packaging/debian/package" "$tree" 0.6.0-1 "$(dpkg --print-architecture)" '' "$old" && cp "$old"/*.deb "$root/old.package"
        return
    fi
    # The list of files must find something everywhere.
    for file in include/crocket lib64/none share/{doc/crocket,man/man1/none,bash-completion/completions/crocket,fish/vendor_completions.d/crocket.fish,zsh/site-functions/_crocket}; do
        case $file in include/* | */doc/*) file=$file/none ;; esac
        install -D /dev/null "$tree/usr/$file"
    done
    rpmbuild -bb --quiet --define "_topdir $old/rpm" --define "_rpmdir $root" --define '_build_name_fmt old.package' --define "root $tree" \
        --define 'release_version 0.6.0' --define 'release_revision 1' --define "what_stays $old/packaging/what_stays" "$old/packaging/rpm/crocket.spec"
}
add_packages() {
    rm -f "$root/var/lib/man-db/auto-update"
    old_package >"$dir/out/package" 2>&1 || fail 'the old package is not made'
    if [ "$tool" = dpkg ]; then
        cp "$folder"/crocket_*_"$(dpkg --print-architecture)".deb "$root/new.package"
    else
        cp "$folder"/*"$(uname -m)".rpm "$root/new.package"
    fi
}

# put old|new [VARIABLE=VALUE]: installs that package.
put() {
    if [ "$tool" = dpkg ]; then
        on env "${@:2}" dpkg -i "/$1.package"
    else
        on env "${@:2}" rpm -U --nodeps --oldpackage --replacepkgs "/$1.package"
    fi >"$dir/out/$tool"
}
# only_check: the command that the manual gives to "rollingRestart --check".
only_check() {
    local line
    line=$(grep -o "${tool}[^\"\`]* && sudo [^\"\`]*\(preinst upgrade\|check 2\)" "$top/docs/upgrades.md") || fail 'the manual has no check'
    on sh -c "cd /tmp && ln -sf /new.package crocket.deb && ln -sf /new.package crocket.rpm && ${line/sudo /}" >"$dir/out/check"
}
must() { on sh -ec "$1" >"$dir/out/command" || fail "$1"; }
pass() { passed=$((passed + 1)) && echo "pass  $tool: $1"; }
state() { on sh -c 'systemctl show -p MainPID "crocket*" "own*" | sort; cat /usr/bin/crocket /usr/lib/systemd/system/crocket*.service | cksum'; }
leaves_nothing() { [ -z "$(on find /usr/bin /run /run/systemd/system -maxdepth 1 -name '.crocket-*' -o -name '*upgrade*' -newer /new.package)" ] || fail 'the check has left files'; }

# refuses NAME TEXT...: the upgrade fails with these texts, and has neither stopped nor replaced anything.
refuses() {
    local before text
    before=$(state)
    ! put new || fail "the upgrade is not refused: $1"
    for text in "${@:2}"; do grep -q -- "$text" "$dir/out/$tool" || fail "the refusal lacks \"$text\": $1"; done
    [ "$(state)" = "$before" ] || fail "a refused upgrade has changed the machine: $1"
    leaves_nothing
    pass "refuses $1"
}
# upgrades NAME [VARIABLE=VALUE]: the new release runs, and another machine gets the message.
upgrades() {
    put new "${@:2}" || fail "the upgrade fails: $1"
    must 'for pid in $(systemctl show -P MainPID "crocket*"); do /proc/$pid/exe server --help openTo | grep -q "^openTo"; done'
    until_says 30 hello crocket tail orders --from-beginning --end --raw || fail "the message is gone: $1"
    [ "$(from_outside tail orders --from-beginning --end --raw)" = hello ] || fail "the client is locked out: $1"
    leaves_nothing
    pass "upgrades $1"
}
# back_to SERVICE...: 0.6.0 as it was installed, with only these services.
back_to() {
    must "systemctl disable --now $units; rm -f /etc/systemd/system/crocket*.d/own.conf; sed -i '/^openTo/d' /etc/crocket/*.conf"
    put old || fail 'there is no way back'
    must "systemctl enable --now $*"
}
# drop_in LINE...: for the service crocket, without telling systemd.
drop_in() { on sh -c 'printf "%s\n" "[Service]" "$@" >/etc/systemd/system/crocket.service.d/own.conf' sh "$@"; }
server='/usr/bin/crocket server -c /etc/crocket/broker.conf --data /var/lib/crocket'

make_machine add_packages
start_machine
put old || fail '0.6.0 is not installed'
put new || fail 'services that are not in use prevent the upgrade'
pass 'upgrades a machine whose services are not in use'

must 'printf "mappedFileSizeCommitLog=1048576\nmisspelt=true\n" >>/etc/crocket/broker.conf'
back_to crocket
from_outside send orders -q -m hello >"$dir/out/command" || fail '0.6.0 takes no message'
refuses 'an open service' 'crocket.service is not ready' 'add this line to /etc/crocket/broker.conf' '^    openTo='
cp "$dir/out/$tool" "$dir/advice"
! only_check && grep -q 'crocket.service is not ready' "$dir/out/check" || fail 'the check alone does not refuse'
must 'systemctl stop crocket'
refuses 'one that is only enabled' 'crocket.service is not ready'
must 'systemctl disable crocket; systemctl start crocket'
refuses 'one that only runs' 'crocket.service is not ready'
must "echo $(sed -n 's,^    \(openTo=\)10.0.0.0/8$,\1198.51.100.0/24,p' "$dir/advice") >>/etc/crocket/broker.conf"
only_check || fail 'the check alone refuses a service that is ready'
pass 'the check also runs alone'
upgrades 'with the line that it has advised, beside a misspelt one'
must "sed -i '/^openTo/d' /etc/crocket/broker.conf; systemctl restart crocket"
put new || fail 'a service that is local already needs a step'
pass 'upgrades a service that is local already'

back_to crocket-namesrv crocket-broker
refuses 'separate roles' 'add this line to /etc/crocket/namesrv.conf' 'add this line to /etc/crocket/broker.conf'
must 'echo openTo=198.51.100.2 >>/etc/crocket/broker.conf'
refuses 'a forgotten name server' 'crocket-namesrv.service is not ready'
must 'echo openTo=198.51.100.2 >>/etc/crocket/namesrv.conf'
must 'printf "[Service]\nExecStart=/usr/bin/crocket controller --data /var/lib/own-%%i\n" >/etc/systemd/system/own@.service; systemctl start own@one'
refuses "an operator's own unit" 'own@one.service is not ready'
must 'systemctl stop own@one'
must 'printf "[Service]\nExecStart=/usr/bin/crocket tail orders\nRestart=always\nRestartSec=1\n" >/etc/systemd/system/reader.service; systemctl start reader'
upgrades 'separate roles, beside a unit that runs a command'
must 'systemctl stop reader'

back_to crocket
drop_in ExecStart= "ExecStart=/usr/bin/nice -n 1 $server \\" '# a comment' '    --peers 198.51.100.1,198.51.100.3,198.51.100.4 --data /var/lib/crocket/cluster'
refuses 'a drop-in with --peers' 'listen on 198.51.100.1'
must 'printf "\377\376a\0b\0" >/etc/crocket/secret; echo CROCKET_OPEN_TO=198.51.100.2 >/etc/crocket/variables'
drop_in EnvironmentFile=/etc/crocket/variables ExecStart= "ExecStart=$server --listen 0.0.0.0 --console-secret-file '/etc/crocket/secret'"
refuses 'a secret in UTF-16' UTF-16
must 'cd /etc/crocket; crocket cert server --dir certs --name wrong 192.0.2.9; chown -R crocket: certs'
tls='--set tls.enable=true --set tls.server.certPath=/etc/crocket/certs/wrong.pem --set tls.server.keyPath=/etc/crocket/certs/wrong-key.pem'
drop_in EnvironmentFile=/etc/crocket/variables ExecStart= "ExecStart=$server --listen 0.0.0.0 $tls --set tls.client.trustCertPath=/etc/crocket/certs/ca.pem"
refuses 'a certificate for another address' 'certificate.*198.51.100.1'
drop_in EnvironmentFile=/etc/crocket/variables
upgrades 'with the variable in a new drop-in'

back_to crocket
drop_in EnvironmentFile=/etc/crocket/variables ExecStart= "ExecStart=/bin/sh -c 'exec $server --listen 0.0.0.0'"
refuses 'a script' 'cannot be checked' CROCKET_UPGRADE_CHECK=off
upgrades 'a script, if the check is off' CROCKET_UPGRADE_CHECK=off

back_to crocket
drop_in Environment=CROCKET_ADMIN=admin:a-long-secret
must 'systemctl daemon-reload; systemctl restart crocket'
export ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=a-long-secret
upgrades 'a service with users, without any step'
echo "$passed passed, 0 failed"
