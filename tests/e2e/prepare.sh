#!/bin/sh
# usage: prepare.sh TEST...    Downloads and compiles the clients that these tests use, so that no compiler runs beside a test.
# A test still builds what this table lacks, but then it starves the others.
set -u
E2E_DIR=$(cd "$(dirname "$0")" && pwd)
. "$E2E_DIR/lib.sh"
. "$E2E_DIR/oracle.sh"
for file in "$E2E_DIR"/parts/*.sh; do . "$file"; done

E='e2e(-long)?/'
L='e2e-long/'
# the command that builds a client ; the tests that use it
clients_table() {
    cat <<END
build_java;.*
with_rocketmq $ROCKETMQ_NEWEST build_java;$E(commands|fields|java)|$L(clib_both|controller|legacy|migrate|newest|proxy|replicas|statictopic|takeover|tls)
build_proxy;$E(gateway|replicas|scale|statictopic|tls)|$L(acting|attributes|clib_consume|console|dledger|legacy|proxy)
sdk_build_java;$E(blocked|gateway|sdk)|$L(cluster|grpc|proxy|rate|regions|scale)|matrix/.*|search/soak|campaign-long/lanes
build_programs;${L}programs|campaign-long/lanes
build_filter_client 4.9.8;${E}filterserver|$L(deployment|retention)
build_filter_client 5.1.0;${L}filterserver
make_once $E2E_BUILD/grpc $E2E_DIR/grpc maven_build $E2E_BUILD/grpc grpc;${L}grpc
go_packages;${E}handover|$L(access|blocked|cluster|deployment|go|rate|regions|resume|retention|scale)|matrix/.*|campaign-long/lanes
sdk_install_python;${E}image|$L(access|deployment|examples|proxy|retention|sdk)
sdk_install_node;$L(examples|sdk)
rust_if_possible;${L}sdk
browser_install;$L(blocked|console|console_cluster|history)
http_install;${L}http
capture_install;${L}capture
example_libraries;${L}examples
python_install $clib_python_home $clib_python_files/requirements.txt;${E}wheel|${L}clib_python
python_install $E2E_BUILD/collector $E2E_DIR/metrics/requirements.txt;${E}metrics
python_install $celery_home $E2E_DIR/celery/requirements.txt;${E}celery
applications java4 java5 spring go java-sdk go-sdk python-sdk node;campaign(-long)?/clients.*|asan/clients
applications $COMPRESSED_ROWS;${L}compressed
applications spring-async go-sdk-5.1.2 rust;campaign-long/clients.*
END
}

# Go keeps what it has compiled in its cache, so a test only links.
go_packages() { cd "$E2E_DIR/go" && go build -buildvcs=false ./... && go test -c -o /dev/null .; }
rust_if_possible() { ! sdk_has_rust || sdk_install_rust; }
example_libraries() { examples_java && examples_jars spring examples-java-spring && cd "$CHECKOUT/examples/go" && go build ./...; }
applications() { for row; do "$E2E_DIR/clients/build.sh" "$row" || [ $? = 77 ] || return; done; }

mkdir -p "$E2E_BUILD"
log=$E2E_BUILD/prepare.log
: >"$log"
say "preparing the clients; all output is in ${log#"$CHECKOUT"/}"
clients_table | while IFS=';' read -r command pattern; do
    printf '%s\n' "$@" | grep -qxE "$pattern" || continue
    # shellcheck disable=SC2086
    ($command) >>"$log" 2>&1 </dev/null || say "\"$command\" has failed; the tests that need it will try again"
done
