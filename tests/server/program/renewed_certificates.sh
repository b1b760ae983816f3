#!/bin/sh
# Certificates that root renews and a service reads: they keep their owner and mode, and the server takes files that it could not read at first.
# Settings that somebody has edited stay, and so do certificates of another authority.
# usage: renewed_certificates.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
certs=$dir/certs
pid=
trap 'kill -9 $pid 2>/dev/null; wait; rm -rf "$dir"' EXIT
failed=0
fail() {
    echo "$*"
    failed=1
}

"$crocket" cert server --dir "$certs" --name server 127.0.0.1 >"$dir/out" || exit 1
grep -q '^created .*/server.pem' "$dir/out" || fail "a new one is not called created: $(cat "$dir/out")"

# ---- who can read them ----
owner=$(id -u)
[ "$owner" != 0 ] || owner=65534
chown "$owner" "$certs"/server* && chmod 640 "$certs"/server* || exit 1
"$crocket" cert renew --dir "$certs" >/dev/null || fail 'they cannot be renewed'
"$crocket" cert server --dir "$certs" --name server 127.0.0.1 127.0.0.2 >"$dir/out" || fail 'it cannot be made again'
grep -q '^replaced .*/server.pem' "$dir/out" || fail "it is not called replaced: $(cat "$dir/out")"
for file in server.pem server-key.pem server.properties; do
    seen=$(stat -c '%u %a' "$certs/$file")
    [ "$seen" = "$owner 640" ] || fail "$file: owner and mode are $seen, not $owner 640"
done
chown "$(id -u)" "$certs"/server*

# ---- settings and certificates of others ----
sed -i 's/^#\(tls.*=\)/\1/' "$certs/server.properties"
"$crocket" cert server --dir "$certs" --name server 127.0.0.1 >"$dir/out" || fail 'it cannot be made again'
grep -qx tls.server.mode=enforcing "$certs/server.properties" || fail 'a new certificate lets everybody in again'
"$crocket" cert server --dir "$dir/other" --name company 127.0.0.1 >/dev/null && cp "$dir"/other/company*.pem "$certs" || exit 1
"$crocket" cert renew --dir "$certs" >"$dir/out" || fail 'the others are not renewed'
cmp "$dir/other/company.pem" "$certs/company.pem" || fail 'the certificate of another authority was changed'
grep -q 'company.pem is from another authority' "$dir/out" || fail "nothing is said about it: $(cat "$dir/out")"

# ---- a server that may not read everything, unlike root ----
unlike_root=
[ "$(id -u)" != 0 ] || unlike_root='setpriv --bounding-set -dac_override,-dac_read_search'
$unlike_root true 2>/dev/null || { echo 'skipped: a server that is not root: setpriv cannot drop capabilities'; exit $failed; }
$unlike_root "$crocket" namesrv --data "$dir/data" --listen 127.0.0.1 --namesrv-port 0 --set "tls.config.file=$certs/server.properties" >"$dir/log" 2>&1 &
pid=$!
# says TEXT
says() {
    tries=0
    until grep -qs -- "$1" "$dir/log"; do
        tries=$((tries + 1))
        [ $tries -lt 200 ] && kill -0 $pid 2>/dev/null || { cat "$dir/log"; fail "the server does not say: $1"; return 1; }
        sleep 0.1
    done
}
says '^ready$' && cp "$certs/server-key.pem" "$dir/new" && chmod 0 "$dir/new" && mv "$dir/new" "$certs/server-key.pem" &&
    says 'keeping the old certificate.*Permission denied' && chmod 600 "$certs/server-key.pem" && says 'from clients use the new certificate'
exit $failed
