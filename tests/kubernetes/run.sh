#!/bin/bash
# The chart and the manifests of packaging/kubernetes. "./dev kubernetes" runs this.
#
#   run.sh [PART...]   charts (helm's linter, Kubernetes' schemas), update, lose, volume, secure (cluster.py); without a name all of them
#   run.sh write       writes packaging/kubernetes/crocket.yaml, which is what the chart makes of its own values
#
# CROCKET names the executable, else build/crocket. Needs Python with venv and Go 1.24 for helm; the containers also root, ip, nft, busybox, a JDK and Maven.
set -u
E2E_DIR=$(cd "$(dirname "$0")/../e2e" && pwd)
. "$E2E_DIR/lib.sh"
CROCKET=${CROCKET:-$CHECKOUT/build/crocket}
here=$CHECKOUT/tests/kubernetes
folder=$CHECKOUT/packaging/kubernetes
work=$CHECKOUT/build/kubernetes
helm=$work/bin/helm
python=$work/venv/bin/python
kubernetes=1.37.0
small=config=mappedFileSizeCommitLog=16777216
all=proxy.pods=2,users.secret=users,tls.secret=certificates,tls.only=true,apply.secret=shop

# check NAME COMMAND...
check() {
    local name=$1
    shift
    if "$@" >"$work/out" 2>&1; then pass "kubernetes: $name"; else
        fail "kubernetes: $name"
        show_tail "$work/out"
        return 1
    fi
}

install_tools() {
    mkdir -p "$work"
    [ -x "$helm" ] || GOBIN=$work/bin go install helm.sh/helm/v3/cmd/helm@v3.19.0 || die 'helm cannot be built'
    "$python" -c 'import kubernetes_validate' 2>/dev/null ||
        { python3 -m venv "$work/venv" && "$work/venv/bin/pip" install -q "kubernetes-validate==$kubernetes"; } || die 'kubernetes-validate cannot be installed'
}

chart() { "$helm" template rocketmq "$folder/crocket" -n shop --kube-version $kubernetes "$@"; }
plain() { "$helm" template rocketmq "$folder/crocket" --kube-version $kubernetes | sed '/^# Source: /d; /managed-by: Helm/d'; }
fits() { chart "$@" >"$work/fits.yaml" && "$python" -m kubernetes_validate --strict "$work/fits.yaml"; }
refuses() {
    local why=$1
    shift
    ! chart "$@" >"$work/refused" 2>&1 && grep -q "$why" "$work/refused"
}

only_adds() { ! diff <(chart) <(chart --no-hooks --set-file "apply.file=$here/shop.yml") | grep '^<'; }
# As with --reuse-values from a release whose chart had no such values.
without_apply_values() {
    rm -rf "$work/older" && cp -r "$folder/crocket" "$work/older" && sed -i '/^apply:/,/^$/d' "$work/older/values.yaml" &&
        "$helm" template "$work/older" --kube-version $kubernetes "$@"
}

charts() {
    check "helm's linter" "$helm" lint --strict --kube-version $kubernetes "$folder/crocket"
    check 'the manifests fit the schemas' fits
    check 'with all options too' fits --set "$all,machines=5,storage.className=fast,proxy.service.type=LoadBalancer,proxy.service.annotations.a=b" \
        --set 'imagePullSecrets[0].name=key,serviceAccount=rocketmq,nodeSelector.disk=fast,tolerations[0].key=own' --set-file "apply.file=$here/shop.yml"
    check 'a file to apply restarts no machine' only_adds
    check 'it renders with the values of an older chart' without_apply_values
    check 'with a file too' without_apply_values --set-file "apply.file=$here/shop.yml"
    check 'a misspelt option is refused' refuses 'storge' --set storge.size=1Gi
    check 'four machines are refused' refuses '/machines' --set machines=4
    check 'crocket.yaml is up to date (run.sh write)' diff "$folder/crocket.yaml" <(plain)
    : >"$work/port"
    "$python" "$here/api.py" 3 >"$work/port" &
    local api=$!
    remember_pid $api
    wait_until 10 test -s "$work/port"
    local server=(--dry-run=server --kube-apiserver "http://127.0.0.1:$(cat "$work/port")")
    check 'an upgrade keeps the number of machines' chart "${server[@]}"
    check 'another number is refused' refuses 'has 3 machines' "${server[@]}" --set machines=5
    kill $api
    wait $api 2>/dev/null
    forget_pid $api
}

# The folder of the image, with the places where a container runtime mounts something.
make_image() {
    "$CHECKOUT/packaging/image/tree" "$CROCKET" "$CHECKOUT/NOTICE" "$work/image" || die 'the folder of the image cannot be made'
    mkdir -p "$work/image/etc/crocket" "$work/image/etc/tls" "$work/image/etc/apply"
    touch "$work/image/etc/resolv.conf"
    rm -rf "$work/certs"
    "$CROCKET" cert server --dir "$work/certs" --name machine '*.rocketmq.shop.svc.cluster.local' localhost >/dev/null
    build_java
}

# containers SCENARIO: all its processes end with the first one there.
containers() {
    local options=$small out=$work/$1.out
    [ "$1" != secure ] || options=$small,$all
    rm -rf "${work:?}/$1"
    mkdir -p "$work/$1"
    chart --set "$options" >"$work/$1.yaml" || die 'the chart cannot be rendered'
    if [ "$1" = update ]; then
        chart --set "$options,users.secret=users" >"$work/$1-users.yaml"
        chart --set "$options,users.secret=users,tls.secret=certificates" >"$work/$1-tls.yaml"
    elif [ "$1" = secure ]; then
        sed 's/^/  /; s/$/\r/; 1s/^/\xef\xbb\xbf/' "$here/shop.yml" | chart --set "$options" --set-file apply.file=/dev/stdin >"$work/$1.yaml"
        sed 's/retries/retrys/' "$here/shop.yml" | chart --set "$options" --set-file apply.file=/dev/stdin >"$work/$1-wrong.yaml"
        chart --set "$options,apply.file=topics:,apply.prune=true" >"$work/$1-prune.yaml"
        chart --set "$options,apply.file=topics:,apply.prune=true,apply.acceptRisks=true" >"$work/$1-risks.yaml"
    fi
    # shellcheck disable=SC2016
    PYTHONPATH=$CHECKOUT/tests unshare -n -m -p -f --kill-child --mount-proc sh -c '"$@"; exit $?' sh \
        "$python" -B "$here/cluster.py" "$work/image" "$work/$1" "$1" 2>&1 | tee "$out"
    [ "${PIPESTATUS[0]}" = 0 ] || grep -q '^FAIL' "$out" || say "FAIL  kubernetes, $1: ended early" | tee -a "$out"
}

trap kill_leftovers EXIT
install_tools
if [ "$*" = write ]; then
    plain >"$folder/crocket.yaml"
    exit
fi
[ $# -gt 0 ] || set -- charts update lose volume secure
scenarios=
for part; do
    case $part in
    charts) charts ;;
    update | lose | volume | secure) scenarios="$scenarios $part" ;;
    *) die "there is no part \"$part\": the parts are charts, update, lose, volume and secure" ;;
    esac
done
# They mostly wait, so they run at the same time.
[ -z "$scenarios" ] || make_image
for part in $scenarios; do containers "$part" & done
wait
for part in $scenarios; do
    E2E_PASSED=$((E2E_PASSED + $(grep -c '^pass' "$work/$part.out")))
    E2E_FAILED=$((E2E_FAILED + $(grep -c '^FAIL' "$work/$part.out")))
done
say "$E2E_PASSED passed, $E2E_FAILED failed"
[ $E2E_FAILED -eq 0 ]
