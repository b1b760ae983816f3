#!/bin/bash
# Starts the machines of packaging/aws as AWS would, uses the cluster, replaces a machine, and adds and removes a shard.
# Exit code 77: not possible here.
#
#   start.sh CROCKET PACKAGE PYTHON [verified]     PYTHON has moto; verified: with a certificate that clients check, and the new
#                                                  machine gets the disk of the old one
#
# A machine is a set of namespaces with an address, a disk, a copy of this machine's files, and systemd, which runs the start-up script.
# A router joins them, as in a VPC, and their security group is a packet filter. Behind the router is an "internet" that has nothing but
# the package, and takes what the machines report to the stack. Everything disappears at the end. Needs root and the loop driver.
if [ -z "${CLOUD_NS:-}" ]; then
    unshare -n -m -C -p -f true && [ -x /lib/systemd/systemd ] && losetup -f >/dev/null || exit 77
    (E2E_DIR=$(dirname "$0")/../../e2e && . "$E2E_DIR/lib.sh" && build_java) || exit 1
    CLOUD_NS=1 exec unshare -n -m bash "$0" "$@"
fi
set -u +m
exec 3>&1
crocket=$(realpath "$1") package=$2 python=$3 verified=${4:-}
here=$(cd "$(dirname "$0")" && pwd)
dir=$(mktemp -d)
cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -n 1)/cloud-$$
pids=()
impossible=77 # the exit code when a machine cannot be made; once there is a cluster it is a failure
# release CGROUP DISK...: of machines that have been killed, whose last processes may need a moment.
release() {
    local group=$1 disk
    shift
    for disk; do losetup -j "$disk" -n -O NAME | xargs -r losetup -d; done
    for _ in $(seq 50); do
        find "$group" -depth -type d -exec rmdir {} \;
        [ -d "$group" ] || [ -n "$(for disk; do losetup -j "$disk"; done)" ] || return 0
        sleep 0.1
    done
    return 1
} 2>/dev/null
finish() {
    exec 2>/dev/null
    # Only running children: the id of one that has ended may belong to another process by now.
    for pid in $(jobs -p); do kill -9 "$pid"; done
    wait
    release "$cgroup" "$dir"/*/disk
    rm -rf "$dir"
}
trap finish EXIT
die() {
    echo "cloud: FAILED: $*"
    for file in "$dir"/[1-6]/out/*; do echo "== $file" && tail -n 15 "$file"; done
    exit 1
}

# ---- the network ----

router=198.51.100.1 internet=203.0.113.1 bastion=198.51.100.10 client=198.51.100.100 # the last two as in stack.py
mount --make-rprivate / && mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns || exit 77
ip link set lo up && ip addr add $internet/32 dev lo && echo 1 >/proc/sys/net/ipv4/ip_forward || exit 77
ip route add blackhole 198.51.100.0/24 # addresses that no machine has do not answer

# plug NAME ADDRESS: a machine that only knows the way to the router.
plug() {
    ip netns add "$1" && ip link add "to-$1" type veth peer name eth0 netns "$1" || exit $impossible
    ip addr add $router/32 dev "to-$1" && ip link set "to-$1" up && ip route add "$2/32" dev "to-$1"
    ip -n "$1" link set lo up && ip -n "$1" addr add "$2/32" dev eth0 && ip -n "$1" link set eth0 up
    ip -n "$1" route add $router dev eth0 && ip -n "$1" route add default via $router
}

# guard NAME: the security group.
guard() {
    ip netns exec "$1" nft -f - <<-END || exit 1
	table ip guard {
	    chain in {
	        type filter hook input priority 0; policy drop
	        iif lo accept
	        ct state established,related accept
	        $(cat "$dir/rules")
	    }
	}
	END
}

# ---- the machines ----

# boot FOLDER DISK: the first process of a machine. What it changes in this machine's files stays in memory.
boot() {
    local root=$1/root device folder
    mount -t tmpfs tmpfs "$root" && mkdir "$root"/{changes,work,all} || exit
    mount -t overlay overlay -o "lowerdir=/,upperdir=$root/changes,workdir=$root/work" "$root/all" || exit
    root=$root/all
    mount -t proc proc "$root/proc" && mount -t sysfs -o ro sysfs "$root/sys" && mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup" || exit
    for folder in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs "$root/$folder"; done
    chmod 1777 "$root/tmp"
    for device in null zero full random urandom tty; do
        mknod -m 666 "$root/dev/$device" c $(stat -c '0x%t 0x%T' "/dev/$device")
    done
    mknod "$root/dev/data" b $(stat -c '0x%t 0x%T' "$2")
    ln -s /proc/self/fd "$root/dev/fd"
    # Two disks under the names that they have there. The first one has the system.
    mkdir -p "$root/dev/shm" "$root/dev/disk/by-id"
    for device in vol01:null vol01-part1:null vol02:data; do
        ln -s "/dev/${device#*:}" "$root/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${device%:*}"
    done
    mkdir "$root/out" && mount --bind "$1/out" "$root/out"
    prepare "$root" "$1/user-data"
    cd "$root" && container=cloud exec chroot . setpriv --bounding-set -sys_module,-sys_time,-mknod /lib/systemd/systemd
}

# prepare ROOT SCRIPT: a new system, which starts little more than the script, and has no source of packages.
prepare() {
    local units=$1/etc/systemd/system unit
    rm -rf "$1"/etc/apt/sources.list.d/* "$units"/*.wants "$1/etc/crocket" "$1/var/lib/crocket" "$1/var/lib/man-db/auto-update"
    : >"$1/etc/apt/sources.list"
    : >"$1/etc/fstab"
    for unit in udevd.service udev-trigger.service journald.service journald.socket journald-dev-log.socket journald-audit.socket \
        journal-flush.service tmpfiles-setup-dev.service sysctl.service modules-load.service remount-fs.service; do
        ln -sf /dev/null "$units/systemd-$unit"
    done
    install -m 700 "$2" "$1/usr/local/sbin/user-data"
    printf '[Unit]\nRequires=basic.target user-data.service\nAfter=basic.target\n' >"$units/default.target"
    printf '[Service]\nType=oneshot\nTimeoutStartSec=infinity\nExecStart=/usr/local/sbin/user-data\n' >"$units/user-data.service"
    ln -sf /out/user-data "$1/var/log/cloud-init-output.log"
    for unit in user-data crocket; do
        mkdir -p "$units/$unit.service.d"
        printf '[Service]\nStandardOutput=append:/out/%s\nStandardError=append:/out/%s\n' $unit $unit >"$units/$unit.service.d/log.conf"
    done
}
export -f boot prepare

# start NUMBER: 1 to 3 are the first machines, and 4 to 6 the shard's.
start() {
    local disk script=user-data
    [ "$1" -le 3 ] || script=shard-user-data
    mkdir -p "$dir/$1/root" "$dir/$1/out" "$cgroup/$1" && cp "$dir/$script" "$dir/$1/user-data"
    truncate -s 10G "$dir/$1/disk" && disk=$(losetup -f --show "$dir/$1/disk") || exit $impossible
    (
        echo $BASHPID >"$cgroup/$1/cgroup.procs"
        exec ip netns exec "m$1" unshare -C -u -i -m -p -f --kill-child bash -c 'boot "$@"' boot "$dir/$1" "$disk"
    ) >"$dir/$1/out/systemd" 2>&1 &
    pids[$1]=$!
}

# on NUMBER COMMAND: as somebody who has logged in there.
on() { nsenter -t "$(pgrep -P "${pids[$1]}")" -m -u -i -n -p -r -w sh -lc "$2"; }

# lose NUMBER: its host breaks, and nobody is told.
lose() {
    ip link del "to-m$1" && kill -9 "${pids[$1]}" || return
    wait "${pids[$1]}" 2>/dev/null
    ip netns del "m$1" && release "$cgroup/$1" "$dir/$1/disk"
}

# ---- its use ----

# must NAME COMMAND...
must() {
    local name=$1
    shift
    if "$@" >"$dir/seen" 2>&1; then echo "cloud: $name" && return; fi
    cat "$dir/seen"
    die "$name"
}

# java_sends [OPTION...]: mqadmin, unmodified. It gives up after 3 s, which a busy machine may need to start it.
java_sends() {
    local E2E_DIR=$here/../../e2e
    . "$E2E_DIR/lib.sh"
    mkdir -p "$dir/java/conf"
    printf 'accessKey: %s\nsecretKey: %s\n' $ROCKETMQ_ACCESS_KEY $ROCKETMQ_SECRET_KEY >"$dir/java/conf/tools.yml"
    for _ in 1 2 3 4 5; do
        # shellcheck disable=SC2086
        ip netns exec client env ROCKETMQ_HOME="$dir/java" java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Duser.home="$dir/java" \
            -Dtls.enable=true $java_tls -Drocketmq.namesrv.addr="$NAMESRV_ADDR" -Drmq.logback.configurationFile="$E2E_DIR/logback-quiet.xml" \
            -cp "$E2E_JAVA/lib/*" org.apache.rocketmq.tools.command.MQAdminStartup sendMessage -t orders -p Java "$@" >"$dir/java/out" 2>&1
        cat "$dir/java/out"
        ! grep -q SEND_OK "$dir/java/out" || return 0
    done
    return 1
}

# reported STATUS TEXT: the addresses of machines that told the stack so; each is there once.
reported() { sed -n "s/.* {\"Status\":\"$1\",\"UniqueId\":\"\([^\"]*\)\".*$2.*/\1/p" "$dir/reports" 2>/dev/null | sort; }

says_why_it_fails() {
    mv "$dir/user-data" "$dir/right" && sed "s/^echo '[0-9a-f]*/echo '$(printf %064d 0)/" "$dir/right" >"$dir/user-data" || return
    plug m1 "${addresses[0]}" && guard m1 && start 1
    for _ in $(seq 120); do
        [ -z "$(reported FAILURE 'checksum did NOT match')" ] || break
        sleep 1
    done
    cat "$dir/reports"
    [ "$(reported FAILURE 'checksum did NOT match')" = "${addresses[0]}" ] && lose 1 || return
    rm -r "$dir/reports" "$dir/1" && mv "$dir/right" "$dir/user-data"
}

# all_report SECONDS ADDRESS...
all_report() {
    local all
    all=$(printf '%s\n' "${@:2}" | sort)
    for _ in $(seq "$1"); do
        [ "$(reported SUCCESS '')" != "$all" ] || { rm "$dir/reports" && return; }
        [ -z "$(reported FAILURE '')" ] || break
        sleep 1
    done
    cat "$dir/reports"
    return 1
}

all_is_there() {
    local messages
    messages=$(on 1 'crocket tail orders --from-beginning --end --raw' | LC_ALL=C sort -u | tr '\n' ,)
    echo "$messages"
    [ "$messages" = 'Java,from a client,from a machine,' ]
}

# log_in: to the console, as through "ssh -L 8080:MACHINE:8080 BASTION".
log_in() {
    # shellcheck disable=SC2086
    ip netns exec bastion curl -sS -f -m 10 $curl_tls --connect-to "localhost:8080:${addresses[0]}:8080" -H 'Content-Type: application/json' \
        -d "{\"name\":\"$ROCKETMQ_ACCESS_KEY\",\"secret\":\"$ROCKETMQ_SECRET_KEY\"}" https://localhost:8080/api/login
}

# open NAME PORT...: of the machine at $probed.
open() {
    local name=$1 port
    shift
    for port; do ip netns exec "$name" timeout 3 bash -c "</dev/tcp/$probed/$port" || return; done
}

# closed NAME PORT...
closed() {
    local name=$1 port
    shift
    for port; do
        if ip netns exec "$name" timeout 1 bash -c "</dev/tcp/$probed/$port"; then
            echo "$name reaches port $port"
            return 1
        fi
    done
}

# ---- a machine is replaced, as docs/aws.md says ----

# keep_sending [PREFIX]: until it is killed a client sends numbers, and notes those that were acknowledged.
keep_sending() {
    local i
    for ((i = 1; ; i++)); do
        # shellcheck disable=SC2086
        ip netns exec client "$crocket" send numbers $tls -q -m "${1-}$i" && echo "${1-}$i" >>"$dir/acknowledged"
    done
}

# copies: the groups of which machine 2 has a copy that is in sync, with the number of that copy.
copies() {
    on 1 "crocket admin getSyncStateSet -a ${addresses[0]}:9878 -c DefaultCluster" |
        sed -n "s/^InSync.*brokerName='\([^']*\)', brokerId=\([0-9]*\), brokerAddress='${addresses[1]}:.*alive=true.*/\1 \2/p"
}

# The doctor knows a machine that came back without its messages, and says what to do.
has_lost_its_data() { on 1 'crocket doctor' | grep 'has lost its data'; }

replace() {
    [ -n "$verified" ] || rm "$dir/2/disk"
    plug m2 "${addresses[1]}" && guard m2 && start 2
    began=$(date +%s)
    until [ "$(copies | wc -l)" = 3 ]; do
        [ $(($(date +%s) - began)) -lt 180 ] || return 1
        sleep 1
    done
    echo "cloud: after $(($(date +%s) - began)) s all groups have three copies again" >&3
    if [ -n "$verified" ]; then ! has_lost_its_data; else has_lost_its_data; fi
}

# With the new machine as the only one that consumers read from.
nothing_is_lost() {
    local group number
    copies >"$dir/copies"
    while read -r group number; do
        on 1 "crocket admin switchMaster -b $group -i $number" </dev/null || return
    done <"$dir/copies"
    on 1 'crocket tail numbers --from-beginning --end --raw' | LC_ALL=C sort -u >"$dir/stored"
    LC_ALL=C sort "$dir/acknowledged" | LC_ALL=C comm -23 - "$dir/stored" >"$dir/lost"
    echo "cloud: $(wc -l <"$dir/acknowledged") messages were acknowledged, $(wc -l <"$dir/lost") are lost" >&3
    [ -s "$dir/acknowledged" ] && [ ! -s "$dir/lost" ]
}

# ---- a shard, as docs/aws.md says ----

# as_client ARGUMENT...: of crocket.
# shellcheck disable=SC2086
as_client() { ip netns exec client "$crocket" "$@" $tls; }

# on_shard TOPIC COLUMN: whether "scale" shows more than 0 for a broker of the shard.
on_shard() {
    as_client admin scale "$1" --json >"$dir/scale" || die "the brokers of $1 are unknown"
    python3 -c 'import json, sys; sys.exit(not any(b[sys.argv[1]] for b in json.load(sys.stdin)["brokers"] if b["broker"].startswith("two-")))' \
        "$2" <"$dir/scale"
}

# The client sends to the first machines, where the topic was created.
is_forwarded() {
    local key
    for key in $(seq 30); do as_client send ordered -q --order "$key" -m "$key" || return; done
    on_shard ordered stored
}

# A second addShard would widen the topic. The new machine gets the disk of the old one.
adds_only_once() {
    on 1 'crocket create topic narrow --shards first' && lose 4 || return
    plug m4 "${addresses[3]}" && guard m4 && start 4
    all_report 180 "${addresses[3]}" && ! on_shard narrow queues
}

consumes_all() {
    local topic
    for topic in orders ordered numbers; do as_client consume $topic -g last --timeout 10s --json >"$dir/consumed" || return; done
    python3 -c 'import json, sys; print("\n".join(json.loads(line)["body"] for line in sys.stdin))' <"$dir/consumed" | LC_ALL=C sort -u >"$dir/stored"
    LC_ALL=C sort "$dir/acknowledged" | LC_ALL=C comm -23 - "$dir/stored" | { ! grep .; }
}

export NAMESRV_ADDR ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=a-long-secret # as in stack.py
certificate='' shard_certificate='' tls=--tls java_tls='' curl_tls=-k
if [ -n "$verified" ]; then
    "$crocket" cert server --dir "$dir/certs" --name cluster 198.51.100.80 198.51.100.140 198.51.100.200 localhost >/dev/null &&
        "$crocket" cert server --dir "$dir/certs" --name two 198.51.100.81 198.51.100.141 198.51.100.201 localhost >/dev/null &&
        "$crocket" cert client --dir "$dir/certs" shop >/dev/null || exit 1
    certificate=$(cat "$dir"/certs/{cluster-key,cluster,ca}.pem | base64 -w 0)
    shard_certificate=$(cat "$dir"/certs/{two-key,two,ca}.pem | base64 -w 0)
    printf 'tls.test.mode.enable=false\ntls.client.authServer=true\ntls.client.trustCertPath=%s\n' "$dir/certs/ca.pem" >"$dir/java.properties"
    tls="--tls-config $dir/certs/shop.properties" java_tls=-Dtls.config.file=$dir/java.properties curl_tls="--cacert $dir/certs/ca.pem"
fi
mkdir "$dir/internet" && cp "$package" "$dir/internet/crocket.deb"
"$python" "$here/stack.py" "$certificate" "$shard_certificate" "http://$internet/crocket.deb" "$(sha256sum <"$package" | cut -c 1-64)" "$dir" || exit 1
python3 "$here/internet.py" $internet "$dir/internet" "$dir/reports" >"$dir/internet.log" 2>&1 &
pids[0]=$!

mapfile -t addresses <"$dir/machines"
probed=${addresses[1]}
plug bastion $bastion
plug client $client
must 'a machine that cannot start tells the stack why' says_why_it_fails
began=$(date +%s)
for i in 1 2 3; do
    plug m$i "${addresses[i - 1]}"
    guard m$i
    start $i
done
until on 1 'crocket health -q' 2>/dev/null; do
    [ $(($(date +%s) - began)) -lt 180 ] || die 'it takes messages within 3 minutes'
    sleep 1
done
echo "cloud: it takes messages after $(($(date +%s) - began)) s"
impossible=1
must 'the stack is complete when all three run' all_report 60 "${addresses[@]:0:3}"

must 'topic and message from a machine' on 1 'crocket admin updateTopic -c DefaultCluster -t orders && crocket send orders -m "from a machine"'
NAMESRV_ADDR=$(on 1 'echo "$NAMESRV_ADDR"')
# shellcheck disable=SC2086
must 'message from a client' ip netns exec client "$crocket" send orders $tls -m 'from a client'
must 'message from Java' eval '(java_sends)'
must 'all messages are there' all_is_there
must 'the console through the bastion' log_in
must 'clients reach nothing but name servers and brokers' closed client 22 8080 9878 10912 10922 10932
must 'clients reach the ports of the SDKs of RocketMQ 5' open client 8081 8091 8101
must 'the bastion reaches no broker' closed bastion 9876 8081 10911
must 'the doctor finds nothing' on 1 'crocket doctor'

must 'topic for the time without a machine' on 1 'crocket admin updateTopic -c DefaultCluster -t numbers'
seq -f 'before %.0f' 5000 >"$dir/acknowledged"
# shellcheck disable=SC2086
must 'messages for the new machine to copy' ip netns exec client "$crocket" send numbers $tls -q "$dir/acknowledged"
keep_sending >"$dir/sending" 2>&1 &
pids[9]=$!
sleep 5
must 'a machine is lost' lose 2
sleep 10
must 'another one takes its place' replace
must 'it reports its start' all_report 60 "${addresses[1]}"
kill "${pids[9]}" && wait "${pids[9]}" 2>/dev/null
unset 'pids[9]'
must 'nothing that was acknowledged is lost' nothing_is_lost
must 'the controllers forget the lost machine' on 1 'crocket admin cleanGoneBrokers'
must 'the doctor finds nothing again' on 1 'crocket doctor >/tmp/doctor; cat /tmp/doctor; grep -q "^Nothing found" /tmp/doctor'

must 'an ordered topic for the shard' on 1 'crocket create topic ordered --ordered'
keep_sending 'growing ' >"$dir/sending" 2>&1 &
pids[9]=$!
for i in 4 5 6; do
    plug m$i "${addresses[i - 1]}"
    guard m$i
    start $i
done
must "the shard's stack is complete when all three run" all_report 400 "${addresses[@]:3}"
must 'the shard is in the cluster by then' on 5 'crocket admin shardList | grep "^two  *active  *3 "'
must 'it has the lines of Configuration' on 5 "crocket admin getBrokerConfig -b ${addresses[4]}:10911 | grep 'diskMaxUsedSpaceRatio.* 74'"
must 'a client sends to it' as_client send numbers --broker two-broker-c -m 'to the shard'
must 'and so does Java' eval '(java_sends -b two-broker-a -i 0)'
must 'the first machines forward ordered messages to it' is_forwarded
kill "${pids[9]}" && wait "${pids[9]}" 2>/dev/null
unset 'pids[9]'
must 'no send has failed meanwhile' eval '! grep . "$dir/sending"'
probed=${addresses[4]}
must "the first machines reach the shard's servers" open m1 9876 9878 8081 8101 10911 10931
must 'clients reach its brokers, also those of the SDKs' open client 8081 8091 8101 10911 10921 10931
must 'but nothing else' closed client 22 8080 9878 10912 10922 10932
must 'the doctor finds nothing with a shard' on 4 'crocket doctor'
must 'a machine that replaces its first one does not add it again' adds_only_once
must 'a consumer gets all that was acknowledged' consumes_all
must 'the shard is removed' on 1 'timeout 400 crocket admin removeShard two --discard-read'
for i in 4 5 6; do must "its machine $((i - 3)) is deleted" lose $i; done
must 'the cluster is healthy without it' on 1 'crocket health && crocket doctor'
