#!/bin/bash
# docker.sh CROCKET COMMAND...: runs the command on a confined machine with a Docker engine of its own, and removes everything.
#
# The machine's address is $HOST_ADDRESS. The command starts in a folder with the image's archive, which is not loaded yet.
# With CROCKET_0_6_0, the folder also has old.tar, an image with that executable.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
. "$here/tools.sh"

start_engine() {
    local deadline=$((SECONDS + 120))
    ip link add lan type bridge
    ip addr add "$HOST_ADDRESS/24" dev lan
    ip link set lan up
    # These plugins would write to /opt, load a kernel module, and serve Kubernetes.
    cat >containerd.toml <<'END'
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.grpc.v1.cri"]
END
    echo '{}' >daemon.json
    containerd -c containerd.toml >containerd.log 2>&1 &
    dockerd --config-file daemon.json -H "$DOCKER_HOST" --containerd /run/containerd/containerd.sock --dns "$HOST_ADDRESS" \
        --bip 198.18.0.1/24 --default-address-pool base=198.19.0.0/16,size=24 >dockerd.log 2>&1 &
    until docker version >/dev/null 2>&1; do
        if [ $SECONDS -gt $deadline ] || ! kill -0 $! 2>/dev/null; then
            tail containerd.log dockerd.log
            echo "FAIL  Docker's engine does not start"
            exit 1
        fi
        sleep 0.5
    done
}

if [ "${1-}" = --inside ]; then
    cd "${ENGINE_FOLDER:?is set only on the confined machine}"
    start_engine
    "${@:2}"
    exit
fi

[ $# -ge 2 ] || { sed -n '2s/^# //p' "$0" >&2 && exit 2; }
need_tools
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
chmod 755 "$folder"
make_image "$1" "$folder/crocket-test-image.tar"
[ -z "${CROCKET_0_6_0:-}" ] || make_image "$CROCKET_0_6_0" "$folder/old.tar"
mkdir -p "$folder/.docker/cli-plugins"
ln -s "$(find "$TOOLS/conda" -name docker-compose -type f | head -n 1)" "$folder/.docker/cli-plugins/"
# A new environment and home, so that no context or variable of the user leads to another engine.
env -i PATH="$PATH" HOME="$folder" ENGINE_FOLDER="$folder" DOCKER_HOST="unix://$folder/docker.sock" HOST_ADDRESS=192.0.2.1 \
    CROCKET="$(realpath "$1")" PYTHONPATH="$here/../.." "$here/confine.sh" "$folder" "$here/docker.sh" --inside "${@:2}"
