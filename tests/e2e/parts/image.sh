# The image that takes the place of apache/rocketmq: made without Docker, unpacked, and started by the commands that compose files, charts,
# operators and Testcontainers publish for RocketMQ's image. Sourced by run.sh.

# The containers share namespaces with nothing but loopback and their own processes, so that all have RocketMQ's usual ports.
image_enter() { nsenter -t "$image_inside" -n -m -p "$@"; }
image_holder_runs() { image_inside=$(ps -o pid= --ppid "$image_holder" | tr -d ' ') && [ -n "$image_inside" ]; }

# image_start [KEY=VALUE]... COMMAND [ARGUMENT]...: as a container runtime does, with the user, folder and variables that the image names.
image_start() {
    # shellcheck disable=SC2046
    image_enter env -i $(image_config env) "$(command -v chroot)" --userspec="$(image_config user)" "$image_dir/bundle/rootfs" \
        /bin/sh -c 'cd "$ROCKETMQ_HOME/bin" && exec env "$@"' sh "$@"
}

# image_config env|user|entry: a line that image_read_config has noted.
image_config() { sed -n "s/^$1 //p" "$image_dir/config"; }
image_read_config() {
    python3 -c 'import json, sys
process = json.load(open(sys.argv[1]))["process"]
print("env", *process["env"])
print("user", "{uid}:{gid}".format(**process["user"]))
print("entry", *process["args"])' "$image_dir/bundle/config.json" >"$image_dir/config"
}

# image_run NAME [KEY=VALUE]... COMMAND...: a container in the background, with the variable that users add; its output is in $image_dir/NAME.
image_run() {
    local name=$1
    shift
    image_start CROCKET_OPEN_TO=any "$@" >"$image_dir/$name" 2>&1 &
    remember_pid $!
    image_pids="$image_pids $!"
}

# image_exec COMMAND: as "docker exec" or a probe does.
image_exec() { image_start timeout 60 /bin/sh -c "$1"; }

image_check() {
    local name=$1
    shift
    if "$@" >"$image_dir/out" 2>&1; then pass "image: $name"; else
        fail "image: $name"
        show_tail "$image_dir/out"
        for log in "$image_dir"/container-*; do show_tail "$log" 8; done
        return 1
    fi
}

image_message() { image_exec "crocket send hello -m '$1' -n localhost:9876 && crocket tail hello --from-beginning --raw --end -n localhost:9876" | grep -qx "$1"; }
image_answers() { image_exec "crocket health --wait -n localhost:9876"; }

# image_stop: as "docker stop", then empty volumes for the next row.
image_stop() {
    local pid
    image_start /bin/sh -c 'kill -TERM -1; while pidof crocket; do sleep 0.1; done; rm -rf ~/store* ~/logs ~/namesrv /var/lib/crocket/*' >/dev/null 2>&1
    for pid in $image_pids; do
        wait "$pid" 2>/dev/null
        forget_pid "$pid"
    done
    image_pids=
    rm -f "$image_dir"/container-*
}

# image_advises COMMAND...: a container without a variable ends, and names both.
image_advises() {
    local said
    ! said=$(image_start timeout 60 "$@" 2>&1) && echo "$said" && echo "$said" | grep -q CROCKET_OPEN_TO && echo "$said" | grep -q CROCKET_ADMIN
}

image_route_is() { image_exec "./mqadmin topicRoute -n localhost:9876 -t TBW102" | grep -q "$1"; }
image_leads() { image_exec "./mqadmin getControllerMetaData -a localhost:19878" | grep -q 'ControllerLeaderId.*n[012]'; }

# image_compose: compose.yaml, with a network as Docker Desktop has it.
image_compose() {
    local line log=$image_dir/compose.log
    build_java
    step 'image: the SDK for Python is installed' sdk_install_python || return
    step 'image: the reader of YAML is installed' python_install "$E2E_BUILD/compose" "$E2E_DIR/compose/requirements.txt" || return
    PYTHONPATH=$CHECKOUT/tests unshare -n -m -p -f --kill-child --mount-proc "$E2E_BUILD/compose/bin/python" -B "$E2E_DIR/compose/compose.py" \
        "$CHECKOUT/compose.yaml" "$image_dir/bundle" "$image_dir/compose" "$CROCKET" "$E2E_JAVA/lib" "$E2E_BUILD/sdk-python/bin/python" >"$log" 2>&1 ||
        { fail 'image: compose.yaml: all steps'; show_tail "$log"; }
    while IFS= read -r line; do
        case $line in 'ok '*) pass "image: compose.yaml: ${line#ok }" ;; esac
    done <"$log"
}

part_image() {
    local notice=$CHECKOUT/NOTICE size most entry small='mappedFileSizeCommitLog=16777216' chart i
    [ "$1" = crocket ] || return 0
    unshare -n -m -p -f true 2>/dev/null || { skip image 'it needs root, for namespaces'; return; }
    has_programs image ip busybox umoci || return
    image_dir=$E2E_WORK/image
    image_pids=
    mkdir -p "$image_dir/layout"
    # The shell is the first process there, and waits for all that lose their parent. unshare ignores SIGTERM, so kill_leftovers ends it.
    unshare -n -m -p -f --kill-child sh -c 'sleep 3600; exit' </dev/null >/dev/null 2>&1 &
    image_holder=$!
    remember_pid $image_holder
    wait_until 10 image_holder_runs
    image_check 'the folder is made' "$CHECKOUT/packaging/image/tree" "$CROCKET" "$notice" "$image_dir/root"
    image_check 'and packed' "$CHECKOUT/packaging/image/oci" "$image_dir/root" "$image_dir/image.tar"
    # The executable here is a debug build. The part install limits that of a release to 12 MiB.
    size=$(du -sm --exclude='*/bin/crocket' "$image_dir/root" | cut -f1)
    most=${E2E_SANITIZER:+40} # a sanitizer brings its libraries
    image_check "beside the executable it has $size MB, less than ${most:-12}" [ "$size" -lt "${most:-12}" ]
    tar -C "$image_dir/layout" -xf "$image_dir/image.tar"
    image_check 'it unpacks' umoci unpack --image "$image_dir/layout:latest" "$image_dir/bundle" || return
    image_read_config
    entry=$(image_config entry)
    image_enter ip link set lo up
    image_enter mount -t proc proc "$image_dir/bundle/rootfs/proc"
    image_enter mount --bind /dev "$image_dir/bundle/rootfs/dev"
    image_exec "echo $small >>\$ROCKETMQ_HOME/conf/broker.conf"

    image_check 'without users or addresses: the server ends with advice' image_advises $entry
    for i in nameserver broker controller proxy; do
        image_check "and so does the role $i" image_advises env NAMESRV_ADDR=localhost:9876 $entry $i
    done

    # The quick start's compose file: a container for each server.
    image_run container-namesrv $entry sh mqnamesrv
    image_run container-broker NAMESRV_ADDR=localhost:9876 $entry sh mqbroker -c /home/rocketmq/rocketmq-5.3.3/conf/broker.conf
    image_run container-proxy NAMESRV_ADDR=localhost:9876 $entry sh mqproxy -pc ../conf/rmq-proxy.json
    image_check 'compose: the servers answer' image_answers
    image_check 'compose: a message comes back' image_message 'by compose'
    image_check 'compose: the example producer' image_exec 'NAMESRV_ADDR=localhost:9876 sh tools.sh org.apache.rocketmq.example.quickstart.Producer'
    image_check 'compose: the logs are in the volume' image_exec 'grep -q "boot success" ~/logs/rocketmqlogs/broker.log'
    image_check 'compose: mqshutdown' image_exec 'sh mqshutdown broker && sh mqshutdown namesrv'
    image_stop

    # RocketMQ's chart: configuration files in volumes, three controllers of JRaft.
    for i in 0 1 2; do
        chart="controllerType=jRaft\njRaftGroupId=jRaft-controller-group\njRaftServerId = localhost:1988$i\n"
        chart="${chart}jRaftInitConf=localhost:19880,localhost:19881,localhost:19882\n"
        chart="${chart}jRaftControllerRPCAddr=localhost:19878,localhost:19879,localhost:19877\ncontrollerStorePath=/home/rocketmq/store$i\n"
        image_exec "mkdir -p ~/conf; printf '$chart' >~/conf/controller-$i"
        image_run "container-controller-$i" /bin/sh -c "./mqcontroller -c /home/rocketmq/conf/controller-$i"
    done
    image_check 'chart: the controllers have a leader' wait_until 20 image_leads
    image_stop

    # Roles of the entry point, as words and in NODE_ROLE.
    image_run container-namesrv $entry nameserver
    image_run container-broker NODE_ROLE=broker NAMESRV_ADDR=localhost:9876 $entry dummy -c ../conf/broker.conf
    image_check 'roles: the servers answer' image_answers
    image_check 'roles: a message comes back' image_message 'by role'
    image_check 'roles: the health check' image_exec 'sh healthcheck.sh'
    image_stop

    image_run container-tls JAVA_OPT=-Dtls.server.mode=enforcing $entry sh -c '#!/bin/bash
./mqnamesrv &
./mqbroker -n localhost:9876'
    image_check 'only TLS: the broker answers' image_exec 'crocket health --wait --tls -b localhost:10911'
    image_check 'only TLS: the health check' image_exec 'sh healthcheck.sh'
    image_stop

    # The class that many projects have for Testcontainers: one container; then the address that clients reach it by is set.
    image_run container-test $entry sh -c '#!/bin/bash
./mqnamesrv &
./mqbroker -n localhost:9876'
    image_check 'Testcontainers: the servers answer' image_answers
    image_check 'Testcontainers: a message comes back' image_message 'by a test'
    image_check 'Testcontainers: the mapped port is set' image_exec './mqadmin updateBrokerConfig -b localhost:10911 -k brokerIP1 -v 127.0.0.5 &&
        ./mqadmin updateBrokerConfig -b localhost:10911 -k listenPort -v 32768 && ./mqadmin updateBrokerConfig -b localhost:10911 -k brokerPermission -v 6'
    image_check 'Testcontainers: clients are sent there' wait_until 10 image_route_is '127.0.0.5:32768'
    image_stop

    # Charts and compose files that call java themselves, or set its options.
    image_run container-namesrv /bin/sh -c 'exec java -server -Xms1g -Xmx1g -cp "$ROCKETMQ_HOME/conf:$ROCKETMQ_HOME/lib/*" org.apache.rocketmq.namesrv.NamesrvStartup'
    image_run container-broker 'JAVA_OPT_EXT=-Duser.home=/tmp/volume -Xms512M' $entry sh -c 'mkdir -p /tmp/volume; sh runbroker.sh org.apache.rocketmq.broker.BrokerStartup -c ../conf/broker.conf -n localhost:9876 autoCreateTopicEnable=true'
    image_check 'java: the servers answer' image_answers
    image_check 'java: a message comes back' image_message 'by java'
    image_check 'java: the store is in user.home' image_exec '[ -d /tmp/volume/store/commitlog ]'
    image_stop

    # Crocket's own way.
    image_run container-all $entry --set "$small"
    image_check 'options alone: everything starts' image_answers
    image_check 'options alone: the data are in the volume' image_exec '[ -d /var/lib/crocket/commitlog ]'
    image_stop

    image_run container-users CROCKET_OPEN_TO= CROCKET_ADMIN=admin:a-long-secret $entry --set "$small"
    image_check 'users: everything starts' image_answers
    image_check 'users: the health check needs no login' image_exec 'sh healthcheck.sh'
    image_check 'users: a client needs one' image_exec '! crocket send hello -m open &&
        ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=a-long-secret crocket send hello -m signed'
    image_stop
    image_enter umount "$image_dir/bundle/rootfs/proc" "$image_dir/bundle/rootfs/dev"
    image_compose
}

quick_image() { part_image "$1"; }
