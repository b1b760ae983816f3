# Retention, rate, hand-over and lanes: Java's mqadmin sets and shows their attributes, they reach other brokers, and Java's broker opens a store that has used them all.
# Sourced by run.sh.

costs attributes 120 90

ATTRIBUTES_POLICY='{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[1234]}}'

# attributes_tool TEXT... -- ARGS...: mqadmin prints all these texts.
attributes_tool() {
    local out=$E2E_WORK/attributes.out text
    : >"$out.wanted"
    while [ "$1" != -- ]; do
        printf '%s\n' "$1" >>"$out.wanted"
        shift
    done
    shift
    run_tool "$out" "$@"
    while IFS= read -r text; do
        grep -qF -- "$text" "$out" || { head -n 40 "$out" && echo "no $text" && return 1; }
    done <"$out.wanted"
}

# Without "=" the tool takes "-name" for an option.
attributes_topic() { attributes_tool "${3:-success}" -- updateTopic -c "$E2E_CLUSTER" -t "$1" -r 2 -w 2 "--attributes=$2"; }
attributes_group() { attributes_tool "${3:-success}" -- updateSubGroup -c "$E2E_CLUSTER" -g "$1" "--attributes=$2"; }
attributes_admin() { "$CROCKET" admin "$@" -n "$NAMESRV"; }

# attributes_exported TEXT...: mqadmin has no command that prints a topic's attributes, but this one writes them to a file.
attributes_exported() {
    local text
    attributes_tool success -- exportMetadata -c "$E2E_CLUSTER" -f "$E2E_WORK/exported" || return
    for text; do tr -d ' \t\n' <"$E2E_WORK/exported/metadata.json" | grep -qF -- "$text" || { echo "no $text" && return 1; }; done
}

# attributes_member NAME GROUP: a consumer of the topic "paid", which prints to NAME.out.
attributes_member() {
    JAVA_RUN=exec java_run GroupMember topic=paid group="$2" name="$1" >"$E2E_WORK/$1.out" 2>&1 &
    remember_pid $!
    ATTRIBUTES_MEMBERS="$ATTRIBUTES_MEMBERS $!"
}

attributes_clients() { attributes_admin consumerConnection -g "$1" 2>/dev/null | awk '$1 ~ /@/ { print $1 }'; }
attributes_has_clients() { [ "$(attributes_clients "$1" | wc -l)" -eq "$2" ]; }
attributes_lane_is_open() { attributes_admin laneStatus | grep -w billing_blue | grep -w paid | grep -qw open; }
attributes_all_handled() {
    [ "$(cat "$E2E_WORK"/one.out "$E2E_WORK"/two.out "$E2E_WORK"/blue.out | awk '/^(one|two|blue) / { print $4 }' | sort -u | wc -l)" -eq 200 ] &&
        grep -c '^blue ' "$E2E_WORK/blue.out"
}

attributes_set() {
    step 'attributes: mqadmin sets reserve.time' attributes_topic paid +reserve.time=2000
    step 'attributes: mqadmin sets expire.after' attributes_topic brief +expire.after=1,+reserve.time=1
    step 'attributes: and removes one' attributes_topic brief -reserve.time
    step 'attributes: mqadmin sets rate, window, hand-over and retry policy' attributes_tool success -- updateSubGroup -c "$E2E_CLUSTER" -g billing \
        --attributes +consume.rate=6000/min,+consume.window=64,+handover=calm,+handover.limit=10 \
        -p "$ATTRIBUTES_POLICY"
    step 'attributes: mqadmin makes a lane by percentage' attributes_group billing_blue +lane.of=billing,+lane.percent=50,+lane.idle=30
    step 'attributes: and one by property' attributes_group billing_dev +lane.of=billing,+lane.property=env,+lane.value=dev,+consume.rate=1
    step 'attributes: and removes an attribute of a group' attributes_group billing_dev -consume.rate
    step 'attributes: mqadmin prints why a value is refused' attributes_group billing +consume.rate=fast 'consume.rate'
}

attributes_shown() {
    step "attributes: mqadmin shows those of a group at $1" attributes_tool consume.rate=6000/min consume.window=64 handover=calm handover.limit=10 1234 -- \
        getConsumerConfig -g billing
    step "attributes: mqadmin exports all at $1" attributes_exported '"reserve.time":"2000"' '"expire.after":"1"' '"lane.of":"billing"' '"lane.percent":"50"' \
        '"lane.idle":"30"' '"lane.property":"env"' '"lane.value":"dev"' '"consume.rate":"6000/min"'
}

attributes_used() {
    local pid
    ATTRIBUTES_MEMBERS=
    step 'attributes: a topic to purge' java_do Admin topic=purged:2 &&
        step 'attributes: it takes messages' java_do Produce topic=purged count=50 acked="$E2E_WORK/purged.acked" &&
        step 'attributes: it is purged' attributes_admin purgeTopic -t purged &&
        step 'attributes: messages that expire' java_do Produce topic=brief count=50 acked="$E2E_WORK/brief.acked" || return
    attributes_member one billing
    attributes_member two billing
    attributes_member blue billing_blue
    step 'attributes: two members join' wait_until 60 attributes_has_clients billing 2 &&
        step 'attributes: the lane opens' wait_until 60 attributes_lane_is_open &&
        step 'attributes: messages for both' java_do Produce topic=paid count=200 acked="$E2E_WORK/paid.acked" &&
        step 'attributes: a member retires' attributes_admin retireConsumer -g billing -i "$(attributes_clients billing | head -n 1)" &&
        step 'attributes: the group and its lane handle all' wait_until 60 attributes_all_handled || return
    for pid in $ATTRIBUTES_MEMBERS; do
        kill "$pid"
        wait "$pid"
        forget_pid "$pid"
    done
}

# attributes_are_at PORT: the broker has the groups as they were set.
attributes_are_at() {
    local out=$E2E_WORK/groups-$1.json
    attributes_admin exportMetadata -b "127.0.0.1:$1" -g -f "$out.d" >/dev/null && python3 - "$out.d/subscriptionGroup.json" <<'END'
import json, sys
groups = json.load(open(sys.argv[1]))["subscriptionGroupTable"]
base = groups["billing"]
assert base["attributes"] == {"consume.rate": "6000/min", "consume.window": "64", "handover": "calm", "handover.limit": "10"}, base
assert base["retryPolicyForPulls"] and base["groupRetryPolicy"]["customizedRetryPolicy"]["next"] == [1234], base
assert groups["billing_blue"]["attributes"] == {"lane.of": "billing", "lane.percent": "50", "lane.idle": "30"}, groups["billing_blue"]
END
}

attributes_come_to() {
    for _ in $(seq 30); do
        attributes_are_at "$1" 2>/dev/null && return
        sleep 1
    done
    attributes_are_at "$1"
}

attributes_doctor_says() { "$CROCKET" doctor -n "$NAMESRV" --json | grep -oF "$1"; }
attributes_agree() { ! attributes_doctor_says group-settings-differ; }

# A broker with a group of its own is not new, so only "crocket scale" gives it the settings.
attributes_travel() {
    local added=$((BROKER_PORT + 10)) scaled=$((BROKER_PORT + 20))
    to_target server_start crocket "$E2E_WORK/target" || return
    "$CROCKET" mirror --from "$NAMESRV" --to "127.0.0.1:$((NAMESRV_PORT + 100))" --topics paid >"$E2E_WORK/mirror.log" 2>&1 &
    MIRROR_PID=$!
    remember_pid $!
    step 'attributes: the mirror has them' attributes_come_to $((BROKER_PORT + 100))
    mirror_end TERM
    to_target server_stop crocket "$E2E_WORK/target"

    E2E_BROKER=added replica_start crocket "$E2E_WORK/added" $added grpcServerPort=$((GRPC_PORT + 10)) || return
    step 'attributes: a broker that is added has them' attributes_come_to $added
    step 'attributes: doctor finds no difference' attributes_agree
    attributes_admin updateSubGroup -b "127.0.0.1:$added" -g billing --attributes -handover.limit >/dev/null
    step 'attributes: doctor finds one' attributes_doctor_says group-settings-differ
    replica_end "$E2E_WORK/added" TERM
    attributes_admin cleanGoneBrokers >/dev/null

    mkdir -p "$E2E_WORK/scaled/config"
    echo '{"subscriptionGroupTable":{"other":{"groupName":"other"}}}' >"$E2E_WORK/scaled/config/subscriptionGroup.json"
    E2E_BROKER=scaled replica_start crocket "$E2E_WORK/scaled" $scaled grpcServerPort=$((GRPC_PORT + 20)) || return
    step 'attributes: a topic is scaled' attributes_admin scale brief -b "$E2E_BROKER,scaled" -w 1
    step 'attributes: its new broker has them' attributes_are_at $scaled
    replica_end "$E2E_WORK/scaled" TERM
    attributes_admin cleanGoneBrokers >/dev/null
}

attributes_is_empty() { attributes_admin topicStatus -t "$1" | awk '$2 ~ /^[0-9]+$/ { n++; left += $4 - $3 } END { exit !n || left }'; }

part_attributes() {
    local dir=$E2E_WORK/attributes topic
    [ "$1" = crocket ] || { skip attributes 'nothing of the oracle'; return; }
    build_java
    step 'attributes: the server starts' start_on crocket "$dir" || return
    attributes_set
    attributes_shown Crocket
    attributes_used || return
    step 'attributes: messages have expired' wait_until 30 attributes_is_empty brief
    step 'attributes: the server stops' server_stop crocket "$dir" || return
    step 'attributes: the store is sound' exchange_check crocket "$dir"

    step "attributes: Java's broker opens it" start_on oracle "$dir" || return
    for topic in paid purged brief; do # it knows neither purges nor expiry
        step "attributes: it has all messages of $topic" java_do ReadAll topic=$topic acked="$E2E_WORK/$topic.acked" exact=true
    done
    attributes_shown "Java's broker"
    step 'attributes: it takes more' java_do Produce topic=purged first=50 count=10 acked="$E2E_WORK/later.acked"
    step 'attributes: it stops' server_stop oracle "$dir" || return

    step 'attributes: Crocket opens it again' start_on crocket "$dir" || return
    step 'attributes: the purge holds, and later messages are delivered' java_do ConsumeAll topic=purged group=after_purge expected=10
    step "attributes: doctor tells that Java's broker has dropped the mark of the retry policy" attributes_doctor_says retry-policy-old
    step 'attributes: it is set again' attributes_admin updateSubGroup -c "$E2E_CLUSTER" -g billing -p "$ATTRIBUTES_POLICY"
    attributes_travel || fail 'attributes: the other servers start'
    step 'attributes: the server ends well' server_stop crocket "$dir"
}
