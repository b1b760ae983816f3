# Back to an older release and forward again on one store directory: every feature over each change, messages of all kinds that one leaves to
# the other, and users. CROCKET_OLDER names the executable of that release; without it the part is skipped. Sourced by run.sh.

costs older 240 60

older_start() {
    local CROCKET=$CROCKET_OLDER E2E_CONSOLE_PORT=0 # the oldest releases cannot do without a console
    crocket_start "$@"
}
older_stop() { crocket_stop "$1"; }
older_kill() { crocket_kill "$1"; }

# older_as NAME COMMAND...: signed by that user, whose secret is his name and "-secret"
older_as() {
    local name=$1
    shift
    ROCKETMQ_ACCESS_KEY=$name ROCKETMQ_SECRET_KEY=$name-secret "$CROCKET" "$@" -n "$NAMESRV"
}

older_add_user() {
    older_as admin admin createUser -c "$E2E_CLUSTER" -u "$1" -p "$1-secret" &&
        older_as admin admin createAcl -c "$E2E_CLUSTER" -s "User:$1" -r 'Topic:shared' -a Pub,Get -d Allow
}

# older_users_count NAME...: these may send, and strangers may not
older_users_count() {
    local name
    for name; do older_as "$name" send shared -m hello || return; done
    ! older_as nobody send shared -m hello
}

older_users() {
    local dir=$E2E_WORK/older-users known='' kind next
    "$CROCKET_OLDER" server -p | grep -q authenticationEnabled= || { skip 'older: users' 'that release has none'; return; }
    for next in "$1:before" older:then "$1:after"; do
        kind=${next%:*} known="$known ${next#*:}"
        step "older: $kind starts with users" server_start "$kind" "$dir" authenticationEnabled=true authorizationEnabled=true \
            'initAuthenticationUser={"username":"admin","password":"admin-secret"}' || return
        [ "$known" != ' before' ] || step 'older: topic' older_as admin admin updateTopic -c "$E2E_CLUSTER" -t shared || return
        step "older: $kind gets a user" older_add_user "${next#*:}" || return
        # shellcheck disable=SC2086
        step "older: $kind knows$known" older_users_count $known || return
        step "older: $kind stops" server_stop "$kind" "$dir" || return
    done
}

part_older() {
    [ -n "${CROCKET_OLDER:-}" ] || { skip older 'no released executable in CROCKET_OLDER'; return 0; }
    build_java
    older_users "$1"
    features_over switch "$1" older back
    features_over switch older "$1" forward
    exchange_clean older "$1" "today's release"
}
