# What docs/tutorial.md needs, and the checks of what it says. Sourced before its first command; table.py says where the checks run.

# The page puts its servers into the background itself and kills them by their ids, so it gets the executable without bin/crocket.
mkdir /run/bin && ln -s "$CROCKET" /run/bin/crocket && PATH=/run/bin:$PATH

# The package is not installed, so pytest cannot find the fixture by its entry point.
pytest() { python3 -m pytest -q -p crocket.testing "$@"; }

# billed ORDER STEP...: waits until billing has printed just these steps of the order, in this order.
billed() {
    local order=$1 end=$((SECONDS + 90))
    shift
    until [ "$(sed -n "s/^$order //p" billed | uniq | xargs)" = "$*" ]; do
        [ $SECONDS -lt $end ] || { tail billed errors; return 1; }
        sleep 0.1
    done
}

# is_dead_letter ORDER
is_dead_letter() { crocket where "$1" | grep -A 1 'a dead letter.*attempts: 4' | grep 'the bank does not answer'; }

# The topic has its retention, and the user may not send to another one.
is_limited() {
    crocket topic orders | grep -E 'reserve.time=720|30 ?d' &&
        crocket create topic other &&
        ROCKETMQ_ACCESS_KEY=shop ROCKETMQ_SECRET_KEY=$SHOP_SECRET crocket send other -m hello 2>&1 | grep -i permission
}

# is_ready_to_fail ORDER: the third server's group has the order. Waits until all replicas are in sync, which a reader's typing leaves time for.
is_ready_to_fail() {
    local end=$((SECONDS + 90))
    until [ "$(in_sync | wc -l)" = 9 ]; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.5
    done
    crocket where "$1" | grep 'on broker broker-c'
}
in_sync() { for at in 1:9878 2:9978 3:10078; do crocket admin getSyncStateSet -a "127.0.0.$at" -c DefaultCluster; done 2>&1 | grep ^InSync | sort -u; }
