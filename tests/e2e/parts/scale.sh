# Topics move between brokers while unmodified clients use them: to new brokers, away from old ones, and ordered ones with all their queues.
# Sourced by run.sh after statictopic.sh.
#
# CROCKET_E2E_MOVES: random moves; 4 unless set, 200 for the full proof. In half as many again a broker dies.
# CROCKET_E2E_MOVE_MB: messages behind 100 queues that move at once; 100 MB unless set, 10000 for the full proof.
# CROCKET_E2E_SCALE_CLIENTS: who uses the topics; java go sdk unless set.

costs scale 172 45 59 3

SCALE_BROKERS='broker-a broker-b broker-c broker-d broker-e'

scale_port() {
    local broker port=$BROKER_PORT
    for broker in $SCALE_BROKERS; do
        [ "$broker" = "$1" ] && break
        port=$((port + 10))
    done
    echo $port
}

scale_start() {
    local port
    port=$(scale_port "$1")
    E2E_BROKER=$1 replica_start crocket "$E2E_WORK/scale-$1" "$port" grpcServerPort=$((port + 3)) autoCreateTopicEnable=false
}

# scale_admin COMMAND ARGS...: also into a log, for whoever looks for what went wrong.
scale_admin() {
    local out status
    out=$(TMPDIR=$E2E_WORK "$CROCKET" admin "$@" -n "$NAMESRV" 2>&1)
    status=$?
    printf '$ %s\n%s\n' "$*" "$out" >>"$E2E_WORK/scale-admin.log"
    printf '%s\n' "$out"
    return $status
}

# scale_topic NAME ATTRIBUTES: four queues on each of the first two brokers.
scale_topic() {
    local broker
    for broker in broker-a broker-b; do
        scale_admin updateTopic -b 127.0.0.1:"$(scale_port $broker)" -t "$1" -r 4 -w 4 ${2:+-a "$2"} >/dev/null || return
    done
}

# scale_clients NAME PROGRAM...: in the background, until scale_end NAME.
scale_clients() {
    local out=$E2E_WORK/scale-$1.out
    shift
    : >"$out"
    "$@" >"$out" 2>&1 &
    echo $! >"$out.pid"
    remember_pid $!
    wait_until 120 scale_sends "$out" || { cat "$out"; return 1; }
}

# Both topics.
scale_sends() { [ "$(grep -c sending "$1")" -ge 2 ]; }

scale_end() {
    local out=$E2E_WORK/scale-$1.out pid status
    pid=$(cat "$out.pid")
    wait "$pid"
    status=$?
    forget_pid "$pid"
    cat "$out"
    return $status
}

scale_java() { JAVA_RUN=exec java_run SteadyClients free=free ordered=kept stop="$E2E_WORK/scale.stop"; }

scale_java_deaths() { JAVA_RUN=exec java_run SteadyClients free=free2 ordered=kept2 deaths=yes stop="$E2E_WORK/scale.stop2"; }

scale_go() {
    CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_STEADY_FREE=free CROCKET_E2E_STEADY_ORDERED=kept CROCKET_E2E_STEADY_STATIC=fixed \
        CROCKET_E2E_STEADY_STOP=$E2E_WORK/scale.stop HOME=$E2E_BUILD/home exec "$E2E_WORK/go-client.test" -test.v -test.timeout 900s -test.run TestSteadyClients
}

scale_sdk() { SDK_ENDPOINTS=127.0.0.1:$((BROKER_PORT + 3)) sdk_program Steady free kept "$E2E_WORK/scale.stop"; }

# scale_both BROKERS: both topics and the static one, and what the command says.
scale_both() {
    scale_admin scale fixed --brokers "$1" && scale_admin scale free --brokers "$1" -w 5 && scale_admin scale kept --brokers "$1" -w 5
}

# scale_moves N: both topics go to two random brokers, N times. Every other command is killed in its middle; the next one finds what it left.
scale_moves() {
    local left=$1 pair topic
    while [ "$left" -gt 0 ]; do
        pair=$(printf '%s\n' $SCALE_BROKERS | shuf -n 2 | paste -sd, -)
        for topic in free kept; do
            [ $((left % 2)) -eq 0 ] && timeout -s KILL 0.$(((left * 37) % 90 + 10)) "$CROCKET" admin scale $topic --brokers "$pair" -w 0 -n "$NAMESRV" >/dev/null 2>&1
            scale_admin scale $topic --brokers "$pair" -w 0 >/dev/null || return
        done
        left=$((left - 1))
    done
    tail -1 "$E2E_WORK/scale-admin.log"
}

# Producers of an ordered topic leave out the queues of a broker that is away, unless name servers tell them all queues.
scale_keep_order() {
    scale_admin updateNamesrvConfig -k orderMessageEnable -v true && scale_admin updateOrderConf -m put -t "$1" -v 'broker-a:4;broker-b:4'
}

# scale_again BROKER: kill -9, and a new start.
scale_again() { replica_end "$E2E_WORK/scale-$1" KILL && scale_start "$1"; }

# scale_deaths N: moves in whose middle some broker dies. The command says what it lacks, and the same one continues later.
scale_deaths() {
    local left=$1 pair topic mover
    while [ "$left" -gt 0 ]; do
        pair=$(printf '%s\n' $SCALE_BROKERS | shuf -n 2 | paste -sd, -)
        for topic in free2 kept2; do
            "$CROCKET" admin scale $topic --brokers "$pair" -w 0 -n "$NAMESRV" >>"$E2E_WORK/scale-admin.log" 2>&1 &
            mover=$!
            sleep 0.0$((left * 37 % 10))
            scale_again "$(printf '%s\n' $SCALE_BROKERS | shuf -n 1)" || return
            wait $mover
            wait_until 120 scale_admin scale $topic --brokers "$pair" -w 0 >/dev/null || return
        done
        left=$((left - 1))
    done
    tail -1 "$E2E_WORK/scale-admin.log"
}

# Bytes that the brokers have written to the disk so far.
scale_written() {
    local broker
    for broker in $SCALE_BROKERS; do cat /proc/"$(cat "$E2E_WORK/scale-$broker.run/pid")"/io; done | awk '/^write_bytes/ { n += $2 } END { printf "%.0f\n", n }'
}

# Brokers write to new files in advance.
scale_rests() {
    local before
    before=$(scale_written)
    sleep 1
    [ "$(scale_written)" -eq "$before" ]
}

# scale_bulk MB: 100 queues of an ordered topic with that much behind them move in less than 3 s, and less than 1 MB is written.
scale_bulk() {
    local began took written
    scale_admin updateTopic -b 127.0.0.1:"$(scale_port broker-a)" -t bulk -r 100 -w 100 -a +message.type=FIFO >/dev/null &&
        "$CROCKET" bench produce -n "$NAMESRV" -t bulk --size 1000000 --count "$1" --inflight 4 || return
    wait_until 120 scale_rests || return
    written=$(scale_written)
    began=$(date +%s%N)
    scale_admin scale bulk --brokers broker-b -w 0 || return
    took=$((($(date +%s%N) - began) / 1000000))
    written=$((($(scale_written) - written) / 1000))
    echo "$1 MB: $took ms, $written KB written"
    [ $written -lt 1000 ] || return
    [ $took -lt 3000 ] || { echo "missed: the move took $took ms" && return 75; }
}

quick_scale() {
    local broker SCALE_BROKERS='broker-a broker-b broker-c'
    build_java
    step "scale: name server" replica_namesrv || return
    for broker in $SCALE_BROKERS; do step "scale: $broker" scale_start "$broker" || return; done
    step "scale: a topic" scale_topic free || return
    step "scale: an ordered one" scale_topic kept +message.type=FIFO || return
    rm -f "$E2E_WORK/scale.stop"
    step "scale: java: clients" scale_clients java scale_java || return
    step "scale: a move whose command is killed, and goes on" scale_moves 1 || return
    step "scale: one broker gives up all" scale_admin drain broker-b -w 0 --accept-risks || return
    touch "$E2E_WORK/scale.stop"
    step "scale: java: no send failed, each message came once, in order" scale_end java
}

part_scale() {
    local broker client clients=${CROCKET_E2E_SCALE_CLIENTS:-java go sdk}
    [ "$1" = oracle ] && { skip scale "Java's brokers cannot do this"; return; }
    build_java
    sdk_build_java
    step "scale: the Go client's program builds" build_go "$E2E_WORK/go.log" || return
    step "scale: name server" replica_namesrv || return
    for broker in $SCALE_BROKERS; do step "scale: $broker" scale_start "$broker" || return; done
    step "scale: a topic" scale_topic free || return
    step "scale: an ordered one" scale_topic kept +message.type=FIFO || return
    step "scale: a static one" scale_admin updateStaticTopic -t fixed -qn 8 -b broker-a,broker-b || return
    rm -f "$E2E_WORK/scale.stop"
    for client in $clients; do step "scale: $client: clients" scale_clients "$client" "scale_$client" || return; done
    step "scale: from two brokers to five" scale_both "$(echo $SCALE_BROKERS | tr ' ' ,)" || return
    sleep 5
    step "scale: ${CROCKET_E2E_MOVES:-4} moves, half of them with a command that is killed" scale_moves "${CROCKET_E2E_MOVES:-4}" || return
    step "scale: one broker gets a fifth" scale_admin share broker-c=20% -w 0 || return
    step "scale: another one gives up all" scale_admin drain broker-b -w 0 --accept-risks || return
    step "scale: to the last one" scale_both broker-e || return
    sleep 5
    touch "$E2E_WORK/scale.stop"
    for client in $clients; do step "scale: $client: no send failed, each message came once, in order" scale_end "$client"; done
    step "scale: 100 queues move" scale_bulk "${CROCKET_E2E_MOVE_MB:-100}"
    step "scale: another topic" scale_topic free2 || return
    step "scale: another ordered one" scale_topic kept2 +message.type=FIFO && scale_keep_order kept2 >/dev/null || return
    rm -f "$E2E_WORK/scale.stop2"
    step "scale: clients that repeat what fails" scale_clients deaths scale_java_deaths || return
    step "scale: $(((${CROCKET_E2E_MOVES:-4} + 1) / 2)) moves while brokers die" scale_deaths $(((${CROCKET_E2E_MOVES:-4} + 1) / 2)) || return
    touch "$E2E_WORK/scale.stop2"
    step "scale: all that was acknowledged is there, in order" scale_end deaths
}
