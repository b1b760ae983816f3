#!/bin/sh
# A server that takes only clients with a certificate: tools without one say what is missing, and one with it works.
# usage: only_tls.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
trap 'kill -9 $pid 2>/dev/null; wait; rm -rf "$dir"' EXIT
"$crocket" cert server --dir "$dir/certs" --name server 127.0.0.1 >/dev/null && "$crocket" cert client --dir "$dir/certs" admin >/dev/null || exit 1
sed -i 's/^#\(tls.*=\)/\1/' "$dir/certs/server.properties"
"$crocket" server --data "$dir/data" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 --console-port -1 \
    --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 --set "tls.config.file=$dir/certs/server.properties" >"$dir/log" 2>&1 &
pid=$!
until grep -qsx ready "$dir/log"; do
    kill -0 $pid 2>/dev/null || { cat "$dir/log"; exit 1; }
    sleep 0.1
done
namesrv=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/log")

failed=0
# says STATUS TEXT COMMAND...
says() {
    wanted=$1 text=$2
    shift 2
    "$crocket" "$@" -n "$namesrv" >"$dir/out" 2>&1
    status=$?
    [ $status = "$wanted" ] && grep -q -- "$text" "$dir/out" && return
    echo "crocket $*: exit code $status, without \"$text\":"
    cat "$dir/out"
    failed=1
}
says 1 'it probably requires TLS: use --tls-config FILE' health
says 1 'name yours with --tls-config FILE' health --tls
says 1 'crocket doctor --tls-config FILE' doctor
says 0 broker health --tls-config "$dir/certs/admin.properties"

# A client's files work in another folder. The server keeps its own.
"$crocket" cert client --dir "$dir/certs" alice >/dev/null && mkdir "$dir/moved" && mv "$dir"/certs/alice* "$dir/moved" || exit 1
says 0 broker health --tls-config "$dir/moved/alice.properties"
rm "$dir/moved/alice.pem"
says 1 "$dir/certs/alice.pem" health --tls-config "$dir/moved/alice.properties"

# -n keeps the TLS settings of the context that has its server.
export XDG_CONFIG_HOME="$dir/config"
unset NAMESRV_ADDR CROCKET_CONTEXT
"$crocket" context add other -n 127.0.0.1:1 --tls-config "$dir/certs/admin.properties" && "$crocket" context use other || exit 1
says 1 'it probably requires TLS' health
"$crocket" context add prod -n "127.0.0.1:1;$namesrv" --tls-config "$dir/certs/admin.properties" || exit 1
says 0 broker health
"$crocket" context add prod -n "localhost:${namesrv#*:}" --tls-config "$dir/certs/admin.properties" && "$crocket" context use prod || exit 1
says 0 broker health
exit $failed
