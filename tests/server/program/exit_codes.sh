#!/bin/sh
# What service managers and scripts go by: a server that ends with 2 has a wrong option and is not started again (RestartPreventExitStatus),
# one that ends with 1 may find its files or its network at the next try. --check-config ends with 1 whatever is wrong with the settings.
# usage: exit_codes.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
unset NAMESRV_ADDR JAVA_OPT JAVA_OPT_EXT CROCKET_ADMIN
printf 'brokerRole=SLAVE\n' >slave.conf
printf 'listenPort=10911\n' >good.conf
printf '\377\376\n' >bytes.conf
: >file

failed=0
# ends STATUS WORD...
ends() {
    wanted=$1
    shift
    timeout 20 "$crocket" "$@" >out 2>&1 </dev/null
    status=$?
    [ $status = "$wanted" ] && return
    echo "exit code $status, not $wanted: crocket $*"
    cat out
    failed=1
}

for command in server broker namesrv controller proxy; do
    while read -r status options; do
        # shellcheck disable=SC2086
        ends "$status" $command $options
    done <<'END'
2 --nonsense
2 word
2 --set word
2 --set nonsense=1
2 --set listenPort=many
2 --set listenPort=many -c good.conf
2 --log-level loud
2 --roles nobody
2 --roles broker,proxy
2 --grpc-port many
2 --peers 127.0.0.1:1
2 --peers 127.0.0.1:1,127.0.0.1:1,127.0.0.2:1
2 --help nonsense
2 --data=
1 --set listenPort=many --check-config
1 --set nonsense=1 --check-config
1 --peers 127.0.0.1:1 --check-config
1 --peers 198.51.100.1:1,198.51.100.2:1,198.51.100.3:1
1 -c missing.conf
1 -c bytes.conf
0 -c good.conf --check-config
END
done
while read -r status options; do
    # shellcheck disable=SC2086
    ends "$status" $options
done <<'END'
2 server --broker-port 9876
2 server --broker-port 1
2 broker --set brokerRole=SLAVE
2 broker --set storeType=defaultRocksDB
2 broker --set enableControllerMode=true
2 broker --take-over 127.0.0.1:1
2 broker --peers 127.0.0.1:1,127.0.0.2:1,127.0.0.3:1 --namesrv-port 1
2 proxy
2 send T -m x --property word
2 send T -m x --delay-level 99
2 send T -m x --delay soon
1 broker -c slave.conf
1 broker --set brokerRole=SLAVE --check-config
1 broker --data file
END
exit $failed
