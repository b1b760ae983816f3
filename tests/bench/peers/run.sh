#!/bin/sh
# ./dev bench --peers: builds the other brokers and all clients, and runs __main__.py, which has the options.
#
# Versions are pinned in nats/go.mod, python/requirements.txt and the files pom.xml. Everything built is kept in build/bench-peers.
# CROCKET names the executable to measure; the libcrocket.so beside it is the library.
set -u
PEERS_DIR=$(cd "$(dirname "$0")" && pwd)
BENCH_DIR=$(cd "$PEERS_DIR/.." && pwd)
E2E_DIR=$(cd "$BENCH_DIR/../e2e" && pwd)
case " $* " in *' --help '* | *' -h '* | *' --from '*) exec python3 -B "$PEERS_DIR" "$@" ;; esac
. "$E2E_DIR/lib.sh"
. "$E2E_DIR/crocket.sh"
. "$E2E_DIR/parts/clib.sh"
. "$BENCH_DIR/servers.sh"
. "$BENCH_DIR/works_clients.sh"
PEERS_BUILD=$CHECKOUT/build/bench-peers
RATE_JAVA=$E2E_DIR/java/src/main/java/crocket/e2e

nats_build() { (cd "$PEERS_DIR/nats" && go build -o "$PEERS_BUILD/nats-server" github.com/nats-io/nats-server/v2 && go build -o "$PEERS_BUILD/nats-rate" .); }

# java_build NAME: the program in that folder.
java_build() {
    local home=$PEERS_BUILD/$1
    rm -rf "$home"
    mvn -B -q -ntp -f "$PEERS_DIR/$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$home/lib" &&
        javac -d "$home/classes" -cp "$home/lib/*" "$PEERS_DIR/$1"/*.java "$RATE_JAVA/Rate.java" "$RATE_JAVA/Arguments.java"
}
kafka_build() { java_build kafka; }
rocketmq_build() { java_build rocketmq; }

python_build() { python3 -m venv "$PEERS_BUILD/python" && "$PEERS_BUILD/python/bin/python" -m pip install -q -r "$PEERS_DIR/python/requirements.txt"; }

# The package crocket of this checkout, with its extension and the library that is measured.
python_package() {
    local home=$PEERS_BUILD/package
    rm -rf "$home"
    CROCKET_LIBRARY=$(clib_library)/libcrocket.so "$PEERS_BUILD/python/bin/python" -m pip install -q --target "$home" "$CHECKOUT/python" &&
        [ -e "$home/crocket/_fast.abi3.so" ]
}

# build_peer NAME: unless nothing has changed since the last time.
build_peer() {
    local stamp=$PEERS_BUILD/$1.built log=$PEERS_BUILD/$1.log
    [ -f "$stamp" ] && [ -z "$(find "$PEERS_DIR/$1" "$RATE_JAVA/Rate.java" -newer "$stamp" -type f)" ] && return
    say "building $1 (log: $log)"
    "$1_build" >"$log" 2>&1 || { show_tail "$log" && die "that does not build; all output: $log"; }
    touch "$stamp"
}

[ -x "$CROCKET" ] || die "$CROCKET is not there: ./dev build makes it"
mkdir -p "$PEERS_BUILD"
{
    for peer in nats kafka rocketmq python; do build_peer $peer; done
    build_java
    client_program "$PEERS_BUILD/rate" "$BENCH_DIR/client/rate.c" "$BENCH_DIR/client/measure.c"
    client_program "$PEERS_BUILD/grpc_rate" "$BENCH_DIR/client/grpc_rate.c" "$BENCH_DIR/client/measure.c" -lnghttp2
    client_program "$PEERS_BUILD/floor" "$PEERS_DIR/floor.c" "$BENCH_DIR/client/measure.c" -D_GNU_SOURCE
    client_program "$PEERS_BUILD/interleaved" "$BENCH_DIR/client/interleaved.c"
    client_program "$PEERS_BUILD/delay" "$PEERS_DIR/delay.c" -D_GNU_SOURCE
    python_package || die 'the Python package cannot be installed with its extension, which needs the headers of Python'
} >&2
export CROCKET PEERS_BUILD E2E_JAVA
case " $* " in *' --build-only '*) exec python3 -B "$PEERS_DIR" "$@" ;; esac

BENCH_WORK=${CROCKET_BENCH_DIR:-$CHECKOUT/build/bench}
mkdir -p "$BENCH_WORK"
calm_guest
trap 'guest_as_before; rm -f "$BENCH_WORK/filler"' EXIT
trap 'exit 130' INT TERM HUP
use_memory
python3 -B "$PEERS_DIR" "$@"
