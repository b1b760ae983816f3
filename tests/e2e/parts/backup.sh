# A cluster is copied while it is in use, and restored on empty machines; a deleted topic comes back. With the commands of
# docs/backup.md and the machines of cluster.sh. Sourced by run.sh.

costs backup 100 90 69 5

backup_machine() { echo "$E2E_WORK/cluster/m$1/data"; }

# backup_has TOPIC COUNT: the messages 1 to COUNT are there; more may be.
backup_has() {
    "$CROCKET" tail -n "$NAMESRV" "$1" --from-beginning --end --raw |
        awk -v count="$2" '$1 <= count && !seen[$1]++ { n++ } END { print n + 0, "of", count; exit n != count }'
}

backup_is_refused() {
    "$CROCKET" store import "$(backup_machine 0)/broker-a" <"$1" >"$1.out" 2>&1
    [ $? -eq 1 ] && grep -q 'store import --namesrvAddr' "$1.out"
}

backup_export() { "$CROCKET" store export -t deleted "$(backup_machine 1)" >"$1"; }

backup_topic_returns() {
    local lines=$E2E_WORK/deleted.jsonl
    seq 1 90 | "$CROCKET" send -n "$NAMESRV" deleted -q --key late --tag T --property colour=red || return
    "$CROCKET" admin deleteTopic -n "$NAMESRV" -c DefaultCluster -t deleted >/dev/null || return
    step 'backup: a deleted topic is exported from the running machine' backup_export "$lines"
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t deleted -r 4 -w 4 >/dev/null || return
    step 'backup: import into a member of a group is refused' backup_is_refused "$lines"
    step 'backup: import into the running cluster' "$CROCKET" store import --namesrvAddr "$NAMESRV" <"$lines"
    step 'backup: all its messages are back' backup_has deleted 90
    "$CROCKET" tail -n "$NAMESRV" deleted --from-beginning --end --format '%k %g %h\n' >"$lines.back"
    step 'backup: with keys, tags and properties' test "$(grep '^late T ' "$lines.back" | grep -c red)" -eq 90
}

backup_run() {
    local acked=$E2E_WORK/backup.acked copy=$E2E_WORK/copy sender count i
    NAMESRV=$(cluster_peers | tr ',' ';')
    for i in 0 1 2; do machine_start $i; done
    step 'backup: three machines are three groups of three' wait_until 60 cluster_has 3 9 || return
    step 'backup: topic' "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t kept -r 4 -w 4 || return
    # Later epochs of the masters must not keep the copy from starting.
    "$CROCKET" admin switchMaster -n "$NAMESRV" -b broker-b >/dev/null
    seq 1 1000000 | "$CROCKET" send -n "$NAMESRV" kept >"$acked" 2>&1 &
    sender=$!
    remember_pid $sender
    sleep 3
    count=$(grep -c SEND_OK "$acked")
    step 'backup: a machine in use is copied' "$CROCKET" store backup "$(backup_machine 0)" "$copy" || return
    step 'backup: the copy is good' "$CROCKET" store check "$copy"
    kill $sender
    wait $sender 2>/dev/null
    forget_pid $sender
    backup_topic_returns
    for i in 0 1 2; do
        machine_end $i TERM
        rm -rf "$(backup_machine $i)"
        cp -a --sparse=always "$copy" "$(backup_machine $i)"
    done
    for i in 0 1 2; do machine_start $i; done
    step 'backup: the copy on three empty machines is a cluster' wait_until 60 cluster_has 3 9 || return
    step 'backup: it has what was acknowledged before' wait_until 20 backup_has kept "$count"
    step 'backup: it accepts messages' "$CROCKET" send -n "$NAMESRV" kept -m 0
    for i in 0 1 2; do step "backup: machine $i stops" machine_end $i TERM; done
}

backup_is_refused_by_others() { grep -q "has messages that the master's group never had" "$E2E_WORK/cluster/m0/log"; }
backup_exported() { "$CROCKET" store export -t kept "$(backup_machine 0)" | wc -l; }

# Not as the manual says: the others begin without the copy. They must not remove what only it has.
backup_on_one_machine() {
    local before i
    for i in 0 1 2; do rm -rf "$(backup_machine $i)"; done
    cp -a --sparse=always "$1" "$(backup_machine 0)"
    before=$(backup_exported)
    machine_start 1
    machine_start 2
    step 'backup: two machines begin without the copy' wait_until 60 cluster_has 2 6 || return
    machine_start 0
    step 'backup: the one that has it says so' wait_until 30 backup_is_refused_by_others
    step 'backup: its messages stay' test "$(backup_exported)" -eq "$before"
    for i in 0 1 2; do machine_end $i TERM; done
}

part_backup() {
    if [ "$1" = oracle ]; then
        skip backup 'Java has no such tools'
    else
        backup_run && backup_on_one_machine "$E2E_WORK/copy"
    fi
}

quick_backup() { [ "$1" = oracle ] || backup_run; }
