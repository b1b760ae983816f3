#!/bin/bash
# make.sh: writes *.expected, the configuration that Apache RocketMQ 5.5.0 makes of each *.properties here. Its servers run on
# 127.0.0.1, one broker after the other, with ports from 44300 to 44329, which stand in the files.
set -euo pipefail
export LC_ALL=C
here=$(cd "$(dirname "$0")" && pwd) checkout=$(cd "$(dirname "$0")/../../../.." && pwd)
work=/tmp/crocket-java # stands in the files too
mkdir $work $work/is || exit 1
pids=()
end() {
    local pid
    for pid in "$@"; do
        kill -9 "$pid" 2>/dev/null || true
        wait "$pid" 2>/dev/null || true
    done
}
trap 'end "${pids[@]}"; rm -rf $work' EXIT

libraries=$checkout/build/java-5.5.0
[ -d "$libraries" ] || mvn -B -q -ntp -f "$checkout/tests/e2e/java/pom.xml" -Drocketmq.version=5.5.0 -De2e.build=$work/maven \
    dependency:copy-dependencies -DoutputDirectory="$libraries" -DincludeScope=runtime

# For all of them: without it Java's programs ask a host on the internet for name servers.
export NAMESRV_ADDR="127.0.0.1:44300;127.0.0.1:44301"

# run LOGGING MAIN ARGS...: becomes that program
run() {
    local logging=$1
    shift
    ROCKETMQ_HOME=$work exec java -Xms64m -Xmx384m -XX:MaxDirectMemorySize=1g -XX:+UseSerialGC -XX:ActiveProcessorCount=2 \
        -Duser.home=$work -Drmq.logback.configurationFile="$checkout/tests/e2e/logback-$logging.xml" -cp "$libraries/*" "$@"
}
# start MAIN FILE: in the background, until it is ready
start() {
    run server "org.apache.rocketmq.$1" -c "$2" >"$2.log" 2>&1 &
    pids+=($!)
    for _ in $(seq 600); do
        ! grep -q 'boot success' "$2.log" || return 0
        kill -0 $! 2>/dev/null || break
        sleep 0.2
    done
    tail -20 "$2.log"
    return 1
}

# ask COMMAND OPTIONS... FILE: a server's configuration, sorted
ask() {
    (run quiet org.apache.rocketmq.tools.command.MQAdminStartup "${@:1:$#-1}") >$work/answer
    sed -n 's/^\([A-Za-z0-9]*\) *=  /\1=/p' $work/answer | sort >"${!#}"
    [ -s "${!#}" ] || { cat $work/answer; return 1; }
}

cat >$work/namesrv.conf <<END
listenPort=44300
kvConfigPath=$work/kvConfig.json
END
start namesrv.NamesrvStartup $work/namesrv.conf
ask getNamesrvConfig -n 127.0.0.1:44300 "$here/namesrv.expected"
end "${pids[0]}"

# One with a controller, for the broker that asks for it.
cat >>$work/namesrv.conf <<END
enableControllerInNamesrv=true
controllerDLegerGroup=controllers
controllerDLegerPeers=n0-127.0.0.1:44302
controllerDLegerSelfId=n0
controllerStorePath=$work/controller
END
pids=()
start namesrv.NamesrvStartup $work/namesrv.conf

for file in "$here"/*.properties; do
    name=$(basename "$file" .properties)
    echo "$name"
    cat "$here/frame" "$file" >$work/broker.conf
    start broker.BrokerStartup $work/broker.conf
    ask getBrokerConfig -b 127.0.0.1:44310 $work/is/"$name"
    end "${pids[1]}"
    pids=("${pids[0]}")
    rm -rf $work/store
done

# The defaults in full, of the others what differs.
for file in "$here"/*.properties; do
    name=$(basename "$file" .properties)
    comm -13 $work/is/defaults $work/is/"$name" >"$here/$name.expected"
done
cp $work/is/defaults "$here/defaults.expected"
