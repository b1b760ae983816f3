#!/bin/bash
# The chart and docs/kubernetes.md on a real Kubernetes (../containers/kube.sh). "./dev test kubernetes" runs this.
#
#   run.sh [PART...]   those of parts/, each on a Kubernetes of its own; without a name all of them. Logs stay in build/kubernetes/PART
#   run.sh write       writes packaging/kubernetes/crocket.yaml, which is what the chart makes of its own values
#
# CROCKET names the executable, else build/crocket. CROCKET_RELEASE names the tree of the last release, as ./dev builds it in build/releases.
# AT_ONCE parts run side by side (one for each processor). Exit code 77: this machine cannot run it.
set -u
E2E_DIR=$(cd "$(dirname "$0")/../../e2e" && pwd)
. "$E2E_DIR/lib.sh"
. "$CHECKOUT/tests/install/containers/tools.sh"
CROCKET=$(realpath -m "${CROCKET:-$CHECKOUT/build/crocket}")
release=$(realpath -m "${CROCKET_RELEASE:-$CHECKOUT/build/releases/$(grep -om 1 '^[0-9a-f]\{8\}' "$CHECKOUT/tests/releases/commits.txt")}")
work=$CHECKOUT/build/kubernetes

# The longest ones begin first.
PARTS='dead_node shards enable_tls upgrade wrong_config maintenance secure_shards secure install chart'
declare -A WORKERS_OF=([chart]=0 [install]=1 [secure]=1 [shards]=1 [secure_shards]=1 [wrong_config]=1)
declare -A VOLUMES_OF=([shards]=9)
declare -A CLIENTS_OF=([upgrade]='java5 go-sdk' [enable_tls]='java5 go-sdk' [install]=java5 [shards]=java5 [maintenance]='java5 go-sdk' [dead_node]='java5 java-sdk go-sdk python-sdk node')

# prepare PART: what needs the network, or is shared by the parts.
prepare() {
    local client
    for client in ${CLIENTS_OF[$1]-}; do "$E2E_DIR/clients/build.sh" "$client" || exit; done
    [ -e "$images/current.tar" ] || make_image "$CROCKET" "$images/current.tar" || die 'the image cannot be made'
    [ "$1" = upgrade ] || return 0
    [ -x "$release/build/dev/crocket" ] || die "the last release is not built in $release: ./dev test kubernetes does that"
    make_image "$release/build/dev/crocket" "$images/released.tar" "$release" || die 'the image of the last release cannot be made'
}

run_part() {
    local folder=$work/$1
    rm -rf "$folder" && mkdir -p "$folder"
    WORKERS=${WORKERS_OF[$1]-3} VOLUMES=${VOLUMES_OF[$1]-} "$CHECKOUT/tests/install/containers/kube.sh" "$images" \
        env PYTHONPATH="$CHECKOUT/tests" CROCKET="$CROCKET" CROCKET_RELEASE="$release" CROCKET_E2E_BUILD="$E2E_BUILD" \
        "$python" -B -m install.kubernetes "$1" "$folder" 2>&1 | tee "$folder/out"
    [ "${PIPESTATUS[0]}" = 0 ] || say "FAIL  kubernetes, $1: ended early" | tee -a "$folder/out"
}

if [ "$*" = write ]; then
    need_conda_tools
    KUBECONFIG=/dev/null harness_python -c 'from install.kubernetes.parts.chart import MANIFESTS, plain; MANIFESTS.write_text(plain())'
    exit
fi

parts=${*:-$PARTS}
for part in $parts; do [[ " $PARTS " = *" $part "* ]] || die "there is no part \"$part\": the parts are ${PARTS// /, }"; done
need_kubernetes
python=$(python3 -c 'import sys; print(sys.executable)') # a version manager's wrapper would miss its home
images=$(mktemp -d -p /tmp)
trap 'wait; rm -rf "$images"' EXIT
for part in $parts; do prepare "$part"; done
say "$("$CROCKET" --version | head -n 1), $(kubelet --version), Helm $(helm version --template '{{.Version}}')," \
    "containerd $(containerd --version | cut -d ' ' -f 3), $(coredns -version | head -n 1)"

for part in $parts; do
    [ "$(jobs -rp | wc -l)" -lt "${AT_ONCE:-$(nproc)}" ] || wait -n
    (trap - INT && run_part "$part") & # or it would ignore Ctrl-C
    [ "$part" != dead_node ] || wait # its eleven clients would starve another part
done
wait
for part in $parts; do
    E2E_PASSED=$((E2E_PASSED + $(grep -c '^pass' "$work/$part/out")))
    E2E_FAILED=$((E2E_FAILED + $(grep -c '^FAIL' "$work/$part/out")))
done
say "kubernetes took $((SECONDS / 60)) min $((SECONDS % 60)) s"
say "$E2E_PASSED passed, $E2E_FAILED failed"
[ $E2E_FAILED -eq 0 ]
