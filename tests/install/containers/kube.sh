#!/bin/bash
# kube.sh IMAGES COMMAND...: starts a real Kubernetes inside of confine.sh, runs the command with kubectl and helm at hand, and removes everything.
#
# node-0 has the taint of a control plane, and WORKERS nodes (3) take pods. Each has kubelet, kube-proxy and containerd. Nothing is pulled: each
# archive IMAGES/TAG.tar of make_image is there as crocket:TAG. The command resolves names as a pod of the namespace "default" does, and reaches
# services through node-0's kube-proxy. Each of the VOLUMES disks (8) serves one claim. The logs are in $KUBE while it runs, and it may call:
#
#   kube.sh --kill-node NUMBER    the node stops without a word, and what is sent to it gets no answer
#   kube.sh --start-node NUMBER   it boots again
set -eu
here=$(cd "$(dirname "$0")" && pwd)
. "$here/tools.sh"

HOST=192.0.2.1 # the API server, DNS and the command
SERVICES=203.0.113.0/24
PODS=198.18.0.0/16
address_of() { echo "192.0.2.1$1"; }
pods_of() { echo "198.18.$1.0/24"; }
nodes() { seq 0 "$WORKERS"; }

start() { "$@" >>"$KUBE/$(hostname)-$1.log" 2>&1 </dev/null & }

wait_for() {
    local said deadline=$((SECONDS + 240))
    until said=$("$@" 2>&1); do
        [ $SECONDS -lt $deadline ] || { echo "Kubernetes does not start: $*: $said" >&2 && tail -n 3 "$KUBE"/*.log >&2 && exit 2; }
        sleep 1
    done
}

# The image that holds a pod's namespaces.
make_pause_image() (
    mkdir "$KUBE/pause" && cd "$KUBE/pause"
    echo 'int pause(void); int main(void) { for (;;) pause(); }' | cc -static -xc -o pause -
    tar cf layer pause
    cat >config <<END
{"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/pause"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer | cut -c -64)"]}}
END
    echo '[{"Config": "config", "RepoTags": ["pause:latest"], "Layers": ["layer"]}]' >manifest.json
    tar cf ../pause.tar manifest.json config layer
)

write_credentials() {
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:$HOST -keyout "$KUBE/key" -out "$KUBE/cert" 2>/dev/null
    echo 'test,admin,admin,system:masters' >"$KUBE/tokens"
    cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://$HOST:6443", certificate-authority: $KUBE/cert}}]
users: [{name: test, user: {token: test}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
    chmod 600 "$KUBECONFIG"
}

write_node_settings() {
    cat >"$KUBE/containerd.toml" <<END
version = 2
# The first would write to /opt, and the second would load a kernel module.
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:latest"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$TOOLS/usr/lib/cni", conf_dir = "/var/cni"}
END
    cat >"$KUBE/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$HOST]
clusterDomain: cluster.local
protectKernelDefaults: true
failCgroupV1: false
oomScoreAdj: 0
volumePluginDir: /var/plugins
# How full the machine's disk is must not cost pods or images.
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
END
}

# Nobody has a default route.
make_network() {
    local node other
    ip link add lan up type bridge
    ip addr add $HOST/24 dev lan
    for node in $(nodes); do
        ip netns add "node-$node"
        ip link add "node-$node" master lan up type veth peer eth0 netns "node-$node"
        ip route add "$(pods_of "$node")" via "$(address_of "$node")"
        ip -n "node-$node" addr add "$(address_of "$node")/24" dev eth0
        ip -n "node-$node" link set eth0 up
        ip -n "node-$node" route add $SERVICES dev eth0
        ip -n "node-$node" route add blackhole "$(pods_of "$node")"
        for other in $(nodes); do
            [ "$other" = "$node" ] || ip -n "node-$node" route add "$(pods_of "$other")" via "$(address_of "$other")"
        done
    done
    ip route add $SERVICES via "$(address_of 0)"
}

start_control_plane() {
    start etcd --data-dir /run/etcd --unsafe-no-fsync
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $HOST --service-cluster-ip-range $SERVICES \
        --token-auth-file "$KUBE/tokens" --tls-cert-file "$KUBE/cert" --tls-private-key-file "$KUBE/key" \
        --service-account-{,signing-}key-file="$KUBE/key" --service-account-issuer test --kubelet-preferred-address-types InternalIP
    wait_for kubectl get --raw /readyz
    start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 --root-ca-file "$KUBE/cert" \
        --service-account-private-key-file "$KUBE/key" --flex-volume-plugin-dir /var/plugins
    start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
}

# It caches for 30 s, also that a name does not exist, as many clusters do.
start_dns() {
    cat >"$KUBE/Corefile" <<END
. {
    bind $HOST
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $KUBECONFIG
        ttl 30
    }
    cache 30
}
END
    start coredns -conf "$KUBE/Corefile"
    printf 'nameserver %s\nsearch default.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n' $HOST >/etc/resolv.conf
}

# Sparse disks with ext4, which follow their pods to any node as those of a cloud do.
make_volumes() {
    local disk
    cat >"$KUBE/volumes.yaml" <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
END
    for disk in $(seq -f disk-%g "$VOLUMES"); do
        truncate -s 50G "$KUBE/$disk.ext4"
        mkfs.ext4 -q -T largefile -J size=16 -E lazy_itable_init,lazy_journal_init "$KUBE/$disk.ext4"
        mkdir "$KUBE/$disk"
        mount -o loop,noinit_itable,discard "$KUBE/$disk.ext4" "$KUBE/$disk"
        cat >>"$KUBE/volumes.yaml" <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $disk}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: disks
  local: {path: $KUBE/$disk}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
    done
    kubectl create -f "$KUBE/volumes.yaml" >/dev/null
}

import_images() {
    local archive name=docker.io/library/crocket
    ctr -n k8s.io images import "$KUBE/pause.tar"
    for archive in "$IMAGES"/*.tar; do
        ctr -n k8s.io images import "$archive"
        ctr -n k8s.io images tag --force $name:latest "$name:$(basename "$archive" .tar)"
    done
}

run_node() {
    hostname "node-$1"
    mkdir -p /var/cni
    cat >/var/cni/pods.conf <<END
{"cniVersion": "0.4.0", "name": "pods", "type": "ptp", "ipam": {"type": "host-local", "subnet": "$(pods_of "$1")", "routes": [{"dst": "0.0.0.0/0"}]}}
END
    start containerd -c "$KUBE/containerd.toml"
    wait_for ctr version
    [ "$1" = 0 ] || import_images
    start kubelet --config "$KUBE/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$(address_of "$1")" --resolv-conf /dev/null
    # Without the zeros it would change settings of the whole machine.
    start kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr $PODS --conntrack-max-per-core 0 --oom-score-adj 0
    wait
}

start_node() {
    ip netns exec "node-$1" iptables -t raw -F
    NET=/run/netns/node-$1 "$here/confine.sh" "$KUBE/node-$1" "$here/kube.sh" --run-node "$1" >>"$KUBE/node-$1.log" 2>&1 </dev/null &
    echo $! >"$KUBE/node-$1.pid"
}

# Packets are dropped first, or the kernel would close the connections of the dying processes. ARP still answers, as a cloud's network does.
kill_node() {
    local chain
    for chain in PREROUTING OUTPUT; do ip netns exec "node-$1" iptables -t raw -A $chain -j DROP; done
    kill "$(cat "$KUBE/node-$1.pid")"
}

run_cluster() {
    local node
    hostname control
    echo "$HOST control" >>/etc/hosts
    make_pause_image
    write_credentials
    write_node_settings
    make_network
    start_control_plane
    start_dns
    make_volumes
    for node in $(nodes); do start_node "$node"; done
    for node in $(nodes); do wait_for kubectl wait --for condition=Ready "node/node-$node"; done
    kubectl taint node node-0 node-role.kubernetes.io/control-plane:NoSchedule >/dev/null
    wait_for kubectl get serviceaccount default
    "$@"
}

case ${1:?usage: kube.sh IMAGES COMMAND...} in
--run-cluster | --run-node | --start-node | --kill-node)
    : "${KUBE:?$1 works only inside of kube.sh}"
    action=${1#--}
    "${action/-/_}" "${@:2}"
    ;;
*)
    need_kubernetes
    folder=$(mktemp -d -p /tmp) # TMPDIR may be below /var or /run, which confine.sh hides
    trap 'rm -rf "$folder"' EXIT
    chmod 755 "$folder"
    # With a new environment and home, no tool finds the user's own cluster.
    env -i PATH="$PATH" HOME="$folder" KUBE="$folder" KUBECONFIG="$folder/kubeconfig" CROCKET_CONTAINER_TOOLS="$TOOLS" \
        IMAGES="$(realpath "$1")" WORKERS="${WORKERS:-3}" VOLUMES="${VOLUMES:-8}" \
        "$here/confine.sh" "$folder" "$here/kube.sh" --run-cluster "${@:2}" <&0 &
    trap 'kill $! 2>/dev/null || true; wait' TERM INT
    wait $!
    ;;
esac
