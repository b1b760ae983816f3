#!/bin/sh
# --console-secret-file with files of the operator, and beside users. e2e:image has the file that the server creates.
# usage: console_secret.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
fail() {
    echo "$1"
    cat log
    exit 1
}
# start DATA: returns whether the server is ready
start() {
    : >log
    "$crocket" server --data "$1" --console-secret-file secret --set mappedFileSizeCommitLog=1048576 >log 2>&1 &
    servers=$!
    for _ in $(seq 600); do
        grep -qx ready log && return
        kill -0 $servers 2>/dev/null || break
        sleep 0.1
    done
    return 1
}
stop() { kill $servers && wait $servers; }
login() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' -H 'Content-Type: application/json' -d "{\"name\":\"admin\",\"secret\":\"$1\"}" http://127.0.0.1:8080/api/login; }

echo >secret
! start plain && grep -q 'fewer than 8 characters' log || fail 'an empty secret is accepted'

echo 'a secret of mine' >secret
start plain || fail 'the server does not start'
[ "$(login 'a secret of mine')" = 200 ] || fail 'the secret of the file is refused'
for _ in 1 2 3 4 5; do [ "$(login mistyped)" = 401 ] || fail 'a wrong secret is not refused'; done
[ "$(login 'a secret of mine')" = 429 ] || fail 'there is no pause after five wrong secrets'
stop

export CROCKET_ADMIN='admin:that of the user'
start users || fail 'the server with users does not start'
grep -q 'console-secret-file has no effect' log || fail 'no warning beside users'
[ "$(login 'a secret of mine')" = 401 ] || fail 'the file logs in beside users'
[ "$(login 'that of the user')" = 200 ] || fail 'the user is refused'
exit 0
