#!/bin/sh
# Other users of the machine can read nothing that a server stores: new data, data of an older release, secrets in the configuration file.
# And "git add ." in a checkout takes no key of "crocket cert".
# usage: private_files.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
unset NAMESRV_ADDR JAVA_OPT JAVA_OPT_EXT CROCKET_ADMIN ROCKETMQ_ACCESS_KEY ROCKETMQ_SECRET_KEY

fail() {
    echo "$*"
    cat log
    exit 1
}

# serve COMMAND...: starts a server on `data`, runs a command, stops the server.
serve() {
    : >log
    "$crocket" -c broker.conf --data data --set mappedFileSizeCommitLog=1048576 >log 2>&1 &
    servers=$!
    for _ in $(seq 300); do grep -qx ready log && break; sleep 0.1; done
    "$@" >out 2>&1 || fail "$* failed: $(cat out)"
    kill $servers
    wait $servers 2>/dev/null
    servers=
}

# open_to_others: what others can get at, from the folder `data` down
open_to_others() { find data -perm /007 -print -o -prune; }

umask 022
echo 'initAuthenticationUser={"username":"admin","password":"a long secret"}' >broker.conf
serve "$crocket" send salaries -m 1,000,000
[ -z "$(open_to_others)" ] || fail "others can read $(open_to_others)"
[ -z "$(find broker.conf -perm /007)" ] || fail 'others can read the secrets in broker.conf'
grep -q 'broker.conf has secrets' log || fail 'nothing says that the file was closed'

# as older releases and Java's broker leave it, beside a folder that is not the server's
chmod -R go+rX data && mkdir data/pictures && chmod 755 data/pictures
serve true
[ "$(open_to_others | sort | tr '\n' ' ')" = 'data data/pictures ' ] || fail "others can read $(open_to_others)"
grep -q 'can no longer read what is stored' log || fail 'nothing says that the data was closed'

# log files
mkdir -p logs/rocketmqlogs && echo old >logs/rocketmqlogs/namesrv.log && chmod -R go+rX logs
: >log
"$crocket" mqnamesrv >log 2>&1 &
servers=$!
for _ in $(seq 300); do grep -q 'boot success' log && break; sleep 0.1; done
kill $servers
wait $servers 2>/dev/null
servers=
[ -z "$(find logs/rocketmqlogs -maxdepth 0 -perm /007)" ] || fail 'others can read the log'

# a service that lets a group read
rm -r data && umask 027
serve "$crocket" send salaries -m 1,000,000
[ -z "$(open_to_others)" ] && [ -n "$(find data/commitlog -type f -perm -040)" ] || fail 'umask 0027 has no effect'

command -v git >/dev/null || { echo 'skipped: keys in a checkout: it needs git'; exit 0; }
git init -q checkout && cd checkout || exit 2
"$crocket" cert server localhost >../log 2>&1 && git add . || fail 'no certificate'
git ls-files | grep -q localhost.pem || fail 'the certificate is hidden, too'
git ls-files | grep key.pem && fail 'git takes the keys'
printf secret >.gitignore
"$crocket" cert client --dir . alice >../log 2>&1 && git add . || fail 'no certificate'
git ls-files | grep key.pem && fail 'git takes the keys in a folder that has a .gitignore'
grep -qx secret .gitignore || fail 'the old lines are lost'
