# The console: what its pages ask, and, where there is a browser, that they show it. Sourced by run.sh.

costs console 280 72 5 1

# console_says NAME CALL TEXT...: the answer to the call has the texts. CONSOLE_SENDS is the body of a change.
console_says() {
    local name=$1 answer text
    answer=$(curl -sS --max-time 10 ${CONSOLE_SENDS:+-H 'Content-Type: application/json' -d "$CONSOLE_SENDS"} "http://127.0.0.1:$CONSOLE_PORT$2")
    shift 2
    for text; do
        case $answer in
        *"$text"*) ;;
        *)
            fail "console: $name" "no $text"
            printf '%s\n' "$answer" | cut -c1-400 | sed 's/^/      | /'
            return
            ;;
        esac
    done
    pass "console: $name"
}

# console_refuses NAME HEADER [STATUS CALL BODY]
console_refuses() {
    local status
    status=$(curl -s -o /dev/null -w '%{http_code}' -H "$2" ${5:+-d "$5"} "http://127.0.0.1:$CONSOLE_PORT${4:-/api/cluster}")
    if [ "$status" = "${3:-403}" ]; then pass "console: $1"; else fail "console: $1" "$status"; fi
}

# console_shows PAGE TEXT: in a browser.
console_shows() {
    chromium --headless=new --no-sandbox --disable-gpu --user-data-dir="$E2E_WORK/browser" --virtual-time-budget=10000 --dump-dom \
        "http://localhost:$CONSOLE_PORT/$1" 2>/dev/null | grep -qF "$2"
}

# console_browses NAME SCRIPT ARGS...: one of browser/ ends well.
console_browses() {
    local name=$1 script=$2 log=$E2E_WORK/$2.out
    shift 2
    has_programs "console: $name" chromium || return 0
    if browser_install >"$log" 2>&1 &&
        NODE_PATH=$E2E_BUILD/browser/node_modules timeout 600 node "$E2E_DIR/browser/$script.js" "http://127.0.0.1:$CONSOLE_PORT" "$@" \
            >>"$log" 2>&1; then pass "console: $name"; else
        fail "console: $name"
        show_tail "$log"
    fi
}

# console_proves NAME PROGRAM ARGS...: one of the Java programs ends well.
console_proves() {
    local name=$1
    shift
    if java_run "$@" >"$E2E_WORK/proof.out" 2>&1; then pass "console: $name"; else
        fail "console: $name"
        show_tail "$E2E_WORK/proof.out"
    fi
}

console_changes() {
    local console=$CHECKOUT/src/serve/console
    CONSOLE_SENDS='{"name":"made","queues":3,"type":"NORMAL"}' console_says 'makes a topic' /api/topic/create '"name":"made"'
    CONSOLE_SENDS='{"name":"made"}' console_says 'makes no topic twice' /api/topic/create 'exists already'
    CONSOLE_SENDS='{"topic":"made","body":"<b>h\u00e4llo</b>","key":"mine"}' console_says 'sends a message' /api/message/send SEND_OK
    console_says 'shows it' '/api/messages?topic=made&key=mine' '"text":"<b>hällo</b>"'
    CONSOLE_SENDS='{"name":"made","writeQueues":5,"perm":4,"preview":true}' console_says 'tells what a change would do' /api/topic/change \
        '"what":"writeQueues","from":"3","to":"5"' '"what":"perm","from":"6","to":"4"'
    console_says 'and leaves all as it was' '/api/topic?name=made' '"writeQueues":3,"readQueues":3,"perm":6'
    CONSOLE_SENDS='{"name":"made","writeQueues":5}' console_says 'changes a topic' /api/topic/change '"preview":false'
    console_says 'which has more queues then' '/api/topics?q=made' '"name":"made","queues":5'
    CONSOLE_SENDS='{"group":"shown_group","topic":"shown","time":-1,"preview":true}' console_says 'tells what would be skipped' /api/group/reset \
        '"skipped":20' '"again":0'
    console_says 'and skips nothing' '/api/groups?sort=-lag' '"items":[{"name":"shown_group"' '"lag":20'
    CONSOLE_SENDS='{"group":"shown_group","topic":"shown","time":-1}' console_says 'skips what waits' /api/group/reset '"queues":4'
    console_says 'nothing waits' '/api/group?name=shown_group' '"lag":0'
    CONSOLE_SENDS="{\"name\":\"$E2E_BROKER\",\"key\":\"transactionCheckMax\",\"value\":\"many\"}" console_says 'refuses a wrong value' \
        /api/broker/configure '"error":"'
    console_proves 'a dead letter is consumed after all' DeadLetter topic=other group=dead_group console="$CONSOLE_PORT"
    console_proves 'so is one that the admin tool gives back' DeadLetter topic=other group=dead_group admin="$CROCKET"
    CONSOLE_SENDS='{"name":"handed"}' console_says 'makes a topic for a client' /api/topic/create '"name":"handed"'
    console_proves 'a client consumes once more, and a mended dead letter' ConsoleClient topic=handed group=client_group console="$CONSOLE_PORT"
    console_proves 'docs/api.yml describes all calls' ApiDocument document="$CHECKOUT/docs/api.yml" \
        tables="$console/api/api.h,$console/console.c" console="$CONSOLE_PORT" orders=shown mail=shown_group
}

# A consumer that hangs on its first message has committed nothing.
console_counts_what_waits() {
    local pid
    JAVA_RUN=exec java_run GroupMember topic=shown group=stuck_group pause=600000 >"$E2E_WORK/stuck.out" 2>&1 &
    pid=$!
    remember_pid $pid
    wait_until 60 console_groups_say '"lag":320' stuck_group
    console_says 'counts what waits for a consumer that hangs on its first message' '/api/group?name=stuck_group' '"topic":"shown"' '"consumed":0'
    kill -9 $pid
    wait $pid 2>/dev/null
    forget_pid $pid
}

# A consumer that handles one message a second gets five, for ten minutes at most. Its cache for three queues lasts that long.
console_begins_to_lag() {
    CONSOLE_SENDS='{"name":"busy","queues":3}' console_says 'makes a topic for a slow consumer' /api/topic/create '"name":"busy"'
    CONSOLE_SENDS='{"name":"slow_group"}' console_says 'and its group' /api/group/create '"name":"slow_group"'
    JAVA_RUN=exec java_run GroupMember topic=busy group=slow_group orderly=true pause=3000 >"$E2E_WORK/slow.out" 2>&1 &
    CONSOLE_SLOW=$!
    remember_pid $!
    for _ in $(seq 600); do
        seq 5 && sleep 1 || break
    done | "$CROCKET" send busy -q -n "$NAMESRV" &
    CONSOLE_SLOW="$CONSOLE_SLOW $!"
    remember_pid $!
}

console_doctor_agrees() {
    ! "$CROCKET" doctor -n "$NAMESRV" --json >"$E2E_WORK/doctor.out" && grep -F '"lag-grows"' "$E2E_WORK/doctor.out"
}

console_is_unhealthy() { curl -s "http://127.0.0.1:$CONSOLE_PORT/api/health" | grep -qF '"name":"lag-grows"'; }

console_tells_of_the_lag() {
    local pid
    wait_until 240 console_is_unhealthy
    console_says 'a lag that keeps growing is not healthy' /api/health '"well":false' '"words":["slow_group"'
    step 'console: the doctor agrees' console_doctor_agrees
    console_says 'the list has it, too' '/api/groups?q=slow_group' '"growing":true,"acked":' '"topics":["busy"]'
    console_says 'and not of a group that is only behind' '/api/groups?q=shown_group' '"growing":false'
    console_adds_dead_letter
    console_browses 'its pages show the lag, dead letters and binary messages' traffic slow_group dead_group files "$E2E_WORK/binary" "$E2E_WORK/downloads"
    for pid in $CONSOLE_SLOW; do
        kill "$pid"
        forget_pid "$pid"
    done
}

# console_downloads_as FILE QUERY NAME
console_downloads_as() {
    curl -sSf -D "$E2E_WORK/head" -o "$E2E_WORK/body" "http://127.0.0.1:$CONSOLE_PORT/api/message/body?$2" && cmp "$1" "$E2E_WORK/body" &&
        grep -F "Content-Disposition: attachment; filename=\"$3\"" "$E2E_WORK/head" && grep -F 'Content-Type: application/octet-stream' "$E2E_WORK/head"
}

# All 256 bytes, and more of them than a list shows.
console_downloads() {
    local id topic
    python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)) * 400)' >"$E2E_WORK/binary"
    printf '<img src=x>' >"$E2E_WORK/markup"
    for topic in files 'a|b%c'; do "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t "$topic" -r 1 -w 1 >/dev/null; done
    id=$("$CROCKET" send files --whole "$E2E_WORK/binary" --key binary -n "$NAMESRV" | cut -d' ' -f1)
    step 'console: downloads a binary message byte for byte' console_downloads_as "$E2E_WORK/binary" "topic=files&id=$id" files-0-0.bin
    console_says 'tells the size of a topic' '/api/topics?q=files' '"bytes":102'
    "$CROCKET" send files --whole "$E2E_WORK/markup" --key markup -q -n "$NAMESRV"
    id=$("$CROCKET" send 'a|b%c' --whole "$E2E_WORK/markup" -n "$NAMESRV" | cut -d' ' -f1)
    step 'console: markup is a file, with a harmless name' console_downloads_as "$E2E_WORK/markup" "topic=a%7Cb%25c&id=$id" a_b_c-0-0.txt
    console_says 'downloads no message that is not there' '/api/message/body?topic=files&id=0' '"error":"topic files has no message 0"'
}

# Retention, purge, rate, hand-over and lanes.
console_controls() {
    local name pid pids=
    # A purge is not complete while a broker is missing, such as the one that console_scales has stopped.
    step 'console: stopped brokers are forgotten' "$CROCKET" admin cleanGoneBrokers -n "127.0.0.1:$NAMESRV_PORT"
    CONSOLE_SENDS='{"name":"kept","queues":2}' console_says 'makes a topic for its controls' /api/topic/create '"name":"kept"'
    CONSOLE_SENDS='{"name":"kept","attributes":{"expire.after":"60"},"preview":true}' console_says 'tells what a retention would do' /api/topic/change \
        '"what":"expire.after","to":"60"'
    console_says 'and sets none' '/api/topic?name=kept' '"attributes":{}'
    CONSOLE_SENDS='{"name":"kept","attributes":{"expire.after":"60,+reserve.time=1"}}' console_says 'takes no list for a value' /api/topic/change '"error":"attributes must'
    CONSOLE_SENDS='{"name":"kept","before":"yesterday"}' console_says 'purges nothing for a time that it cannot read' /api/topic/purge 'must be a time'
    CONSOLE_SENDS='{"name":"nobody","attributes":{"consume.rate":"5"}}' console_says 'limits no group that is not there' /api/group/change 'there is no group'
    for name in one two; do
        JAVA_RUN=exec java_run GroupMember topic=kept group=kept_group name=$name >"$E2E_WORK/$name.out" 2>&1 &
        pids="$pids $!"
        remember_pid $!
    done
    wait_until 60 console_groups_say '"name":"kept_group","clients":2'
    console_browses 'its pages change retention, rate, hand-over and lanes, and purge' controls kept kept_group ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    CONSOLE_SENDS='{"name":"kept_group","attributes":{"consume.window":"7"}}' console_says 'changes a group' /api/group/change '"to":"7"'
    CONSOLE_SENDS='{"name":"kept"}' console_says 'purges a topic' /api/topic/purge '"preview":false'
    console_says 'its events have both' "/api/events?from=$(($(date +%s) - 60))000&to=$(($(date +%s) + 5))000" 'group kept_group: consume.window=7"' 'purged topic kept"'
    # Last, since a broker has events only for the first 20 changes of a minute.
    CONTROLS=pause console_browses 'its pages change pause and order' controls kept kept_group ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    for pid in $pids; do
        kill "$pid"
        forget_pid "$pid"
    done
}

# A second broker takes a topic over.
console_scales() {
    local new=$E2E_BROKER-new
    CONSOLE_SENDS='{"name":"grown","queues":4}' console_says 'makes a topic that will move' /api/topic/create '"name":"grown"'
    printf '%s\n' 1 2 3 | "$CROCKET" send grown -q -n "$NAMESRV"
    E2E_CLUSTER=DefaultCluster E2E_BROKER=$new replica_start crocket "$E2E_WORK/console-new" $((BROKER_PORT + 10)) grpcServerPort=$((GRPC_PORT + 10))
    wait_until 20 console_knows "$new"
    CONSOLE_SENDS="{\"topic\":\"grown\",\"brokers\":\"$E2E_BROKER,$new\",\"queues\":\"4,12\",\"preview\":true}" console_says 'tells what a move would do' \
        /api/scale "{\"where\":\"$new\",\"what\":\"queues of grown\",\"from\":\"0\",\"to\":\"12\"}" '"next":4,"nextPart":25.0' '"changes":true'
    CONSOLE_SENDS="{\"topic\":\"grown\",\"brokers\":\"$E2E_BROKER,$new\",\"queues\":\"4\"}" console_says 'refuses a move with a missing number' /api/scale \
        'needs a number for each of the brokers'
    CONSOLE_SENDS="{\"broker\":\"$new\",\"preview\":true}" console_says 'a broker without topics can stop' /api/drain '"topics":[]' '"rest":0'
    CONSOLE_SENDS="{\"broker\":\"$new\",\"part\":20,\"preview\":true}" console_says 'tells what a share of all topics would do' /api/share \
        '"topic":"grown"' '"next":1,"nextPart":20.0'
    CONSOLE_SENDS="{\"broker\":\"$new\",\"part\":20,\"preview\":true,\"size\":100,\"page\":1}" console_says 'and of the topics after these' /api/share '"topics":[]'
    "$CROCKET" admin updateSubGroup -n "$NAMESRV" -b "127.0.0.1:$((BROKER_PORT + 10))" -g group_of_one_broker >/dev/null
    console_says 'lists the groups of all brokers' /api/groups '"name":"group_of_one_broker"' '"name":"shown_group"'
    console_browses 'its page moves a topic, pauses, and leads back' scaling grown "$E2E_BROKER" "$new"
    replica_end "$E2E_WORK/console-new" TERM
    "$CROCKET" admin cleanGoneBrokers -n "$NAMESRV" >/dev/null
}

# console_groups_say TEXT [PART_OF_THEIR_NAMES]
console_groups_say() { curl -s "http://127.0.0.1:$CONSOLE_PORT/api/groups?q=${2:-}" | grep -qF "$1"; }
console_knows() { curl -s "http://127.0.0.1:$CONSOLE_PORT/api/cluster" | grep -qF "\"name\":\"$1\""; }

# Those that have been resent do not count.
console_adds_dead_letter() { "$CROCKET" send '%DLQ%dead_group' -n "$NAMESRV" -q -m 'try me'; }

# console_server DIR: as users start it; the other parts have no console.
console_server() {
    local dir=$1
    CONSOLE_PORT=$((NAMESRV_PORT + 2))
    mkdir -p "$dir.run"
    : >"$dir.run/crocket.log"
    "$CROCKET" server --data "$dir" --namesrv-port "$NAMESRV_PORT" --broker-port "$BROKER_PORT" --grpc-port "$GRPC_PORT" \
        --console-port "$CONSOLE_PORT" --set "brokerName=$E2E_BROKER" >"$dir.run/crocket.log" 2>"$dir.run/crocket.err" &
    remember_pid $!
    echo $! >"$dir.run/crocket.pid"
    wait_until 60 crocket_is_up $! "$dir.run/crocket.log"
}

part_console() {
    local kind=$1 dir=$E2E_WORK/console
    [ "$kind" = crocket ] || { skip console 'nothing of the oracle'; return; }
    build_java
    console_server "$dir"
    if ! java_run Admin topic=shown:4,other:1 group=shown_group:7 >"$E2E_WORK/load.out" 2>&1 ||
        ! java_run Produce topic=shown count=300 acked="$E2E_WORK/shown" >>"$E2E_WORK/load.out" 2>&1 ||
        ! java_run ConsumeAll topic=shown group=shown_group expected=300 >>"$E2E_WORK/load.out" 2>&1 ||
        ! java_run Produce topic=shown first=300 count=20 acked="$E2E_WORK/shown" >>"$E2E_WORK/load.out" 2>&1; then
        fail 'console: clients send and consume'
        show_tail "$E2E_WORK/load.out"
        return
    fi
    console_says cluster /api/cluster "\"name\":\"$E2E_BROKER\"" '"inToday":32'
    console_says topics '/api/topics?q=SHO' '"name":"shown"' '"messages":320' '"total":2,"matched":1'
    console_says 'a topic' '/api/topic?name=shown' '"groups":["shown_group"]' '"id":3'
    console_says groups /api/groups '"name":"shown_group"' '"lag":20'
    console_says 'a group' '/api/group?name=shown_group' '"topic":"shown"' '"clients":[]'
    console_says 'the newest messages' '/api/messages?topic=shown&size=5' '"queue":' '"properties":{'
    console_says 'a message by its key' '/api/messages?topic=shown&key=key7' '"KEYS":"key7"'
    console_says 'messages from an offset on' "/api/messages?topic=shown&broker=$E2E_BROKER&queue=1&offset=2&size=1" '"queue":1,"offset":2'
    console_says 'messages by their text' '/api/messages?topic=shown&text=nowhere' '"items":[]'
    # As RocketMQ before 4.9.2 made these topics.
    "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" -t '%DLQ%closed' -r 1 -w 1 -p 2 >/dev/null
    console_says 'why dead letters cannot be read' '/api/messages?topic=%25DLQ%25closed' '"errors":["No queue of this topic can be read'
    console_says 'nothing that came before one looks' '/api/tail?topic=shown' '"items":[]' '"skipped":0' '"at":"'
    console_says 'what came since' '/api/tail?topic=shown&key=key7&at=0,0,0,0' '"KEYS":"key7"' '"skipped":0'
    console_says 'the manual' /manual '# Installing and running a server' '# Glossary'
    console_says 'what is not there' '/api/topic?name=nobody' '"error":"topic nobody does not exist'
    console_refuses 'pages of others get nothing' 'Sec-Fetch-Site: cross-site'
    console_refuses 'names of others lead nowhere' 'Host: console.example'
    console_refuses 'forms of others change nothing' 'Content-Type: text/plain' 415 /api/topic/create '{"name":"foreign"}'
    console_changes
    console_begins_to_lag
    console_downloads
    if has_programs 'console: a browser shows it' chromium; then
        if console_shows '#/topics' shown && console_shows '#/group?name=shown_group' shown; then pass 'console: a browser shows it'; else
            fail 'console: a browser shows it'
        fi
    fi
    console_adds_dead_letter
    console_browses 'its pages have room for all names and texts, and keep what is typed' pages shown dead_group
    console_counts_what_waits
    console_scales
    console_tells_of_the_lag # before the cache of the slow consumer is full
    console_controls
    console_browses 'it resends, drops and cancels what it has shown' sorting
    console_browses 'it does what was confirmed, once' confirmed
    console_browses 'its lists are complete, and what is deleted is gone' complete ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    console_browses 'it shows the age of its data' age
    if server_stop "$kind" "$dir"; then pass 'console: the server ends well'; else fail 'console: the server ends well'; fi
}

# Messages, and a group that has to read them again.
console_quick_load() {
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t shown -r 4 -w 4 && clib_produce topic=shown count=20 kind=sync &&
        clib_gets 20 topic=shown group=shown_group &&
        "$CROCKET" admin resetOffsetByTime -n "$NAMESRV" -g shown_group -t shown -s 0
}

quick_console() {
    local dir=$E2E_WORK/console
    step 'console: programs are built' clib_build produce consume || return
    console_server "$dir"
    step 'console: a topic, messages and a group' console_quick_load || return
    console_says cluster /api/cluster "\"name\":\"$E2E_BROKER\"" '"inToday":20'
    console_says topics '/api/topics?q=SHO' '"name":"shown"' '"messages":20'
    console_says 'a group' '/api/group?name=shown_group' '"topic":"shown"' '"lag":5'
    console_says 'a message by its key' '/api/messages?topic=shown&key=key7' '"KEYS":"key7"'
    console_says 'what happened' "/api/events?from=$(($(date +%s) - 600))000&to=$(date +%s)999" '"event":"started"'
    console_refuses 'pages of others get nothing' 'Sec-Fetch-Site: cross-site'
    CONSOLE_SENDS='{"name":"made","queues":3,"type":"NORMAL"}' console_says 'makes a topic' /api/topic/create '"name":"made"'
    CONSOLE_SENDS='{"topic":"made","body":"hello","key":"mine"}' console_says 'sends a message' /api/message/send SEND_OK
    CONSOLE_SENDS='{"name":"made","writeQueues":5,"preview":true}' console_says 'tells what a change would do' /api/topic/change \
        '"what":"writeQueues","from":"3","to":"5"'
    CONSOLE_SENDS='{"group":"shown_group","topic":"shown","time":-1}' console_says 'skips what waits' /api/group/reset '"queues":4'
    console_downloads
    if has_programs 'console: a browser shows it' chromium; then
        if console_shows '#/topics' shown && console_shows '#/help?name=cluster' 'When a machine fails'; then pass 'console: a browser shows it'; else fail 'console: a browser shows it'; fi
    fi
    step 'console: the server ends well' server_stop crocket "$dir"
}
