# What the tests on Kubernetes and Docker need of a machine, their programs, and their images. Sourced by bash.

TOOLS=${CROCKET_CONTAINER_TOOLS:-~/.cache/crocket-kubernetes}
CONDA_PACKAGES=(kubernetes-{server,node,client}'=1.34.3' kubernetes-helm=4.2.0 etcd=3.4.16 coredns=1.8.4 docker-compose=5.5.1)
# Those of Debian 12, which keeps only the latest revision of each.
DEBIAN_PACKAGES=('containerd=1.6.20*' 'runc=1.1.5*' 'containernetworking-plugins=1.1.1*' 'docker.io=20.10.24*')
HIERARCHIES='cpu cpuacct cpuset memory devices freezer blkio pids'

# cannot REASON: ends with the status of a skipped test.
cannot() {
    echo "skipped: containers cannot run here: $1" >&2
    exit 77
}

# need_programs PROGRAM:PACKAGE...
need_programs() {
    local pair
    for pair; do command -v "${pair%:*}" >/dev/null || cannot "${pair%:*} is missing (package ${pair#*:})"; done
}

need_confinement() {
    local name
    [ "$(id -u)" = 0 ] || cannot 'that takes root'
    [ ! -e /sys/fs/cgroup/cgroup.controllers ] || cannot 'this machine has control groups of version 2, and confine.sh knows only version 1'
    for name in $HIERARCHIES; do
        grep -q "^[0-9]*:$name:" /proc/self/cgroup && [ -w "/sys/fs/cgroup/$name" ] ||
            cannot "the control groups have no writable hierarchy for $name alone"
    done
    need_programs unshare:util-linux ip:iproute2
    unshare --net --mount --pid --cgroup --fork true 2>/dev/null || cannot 'making namespaces is not allowed'
    grep -qw overlay /proc/filesystems || cannot 'the kernel has no overlay file system'
}

has_conda_packages() {
    local package
    for package in "${CONDA_PACKAGES[@]}"; do compgen -G "$TOOLS/conda/conda-meta/${package/=/-}-*.json" >/dev/null || return; done
}

# They are only unpacked, so no service starts.
unpack_debian_packages() (
    mkdir -p "$TOOLS" && cd "$TOOLS" && apt-get download -q "${DEBIAN_PACKAGES[@]}" || exit
    for package in *.deb; do dpkg-deb -x "$package" . && rm "$package" || exit; done
    touch complete
)

# Puts kubectl, helm and Kubernetes' servers on the PATH. That takes no root.
need_conda_tools() {
    if ! has_conda_packages; then
        need_programs micromamba:micromamba
        micromamba create -q -y -p "$TOOLS/conda" --override-channels -c conda-forge "${CONDA_PACKAGES[@]}" >&2 ||
            { echo "${CONDA_PACKAGES[*]} cannot be installed" >&2 && exit 2; }
    fi
    PATH=$TOOLS/conda/bin:$PATH
}

# Puts all programs on the PATH, or says why this machine cannot run them. The first call installs 1.1 GB into TOOLS.
need_tools() {
    need_confinement
    [ "$(uname -m)" = x86_64 ] || cannot 'the programs are those for x86-64'
    need_programs iptables:iptables busybox:busybox-static cmake:cmake python3:python3
    if [ ! -e "$TOOLS/complete" ]; then
        grep -qx VERSION_CODENAME=bookworm /etc/os-release || cannot 'containerd and Docker are those of Debian 12, and this is another system'
        unpack_debian_packages >&2 || { echo "${DEBIAN_PACKAGES[*]} cannot be downloaded; try apt-get update" >&2 && exit 2; }
    fi
    PATH=$TOOLS/usr/bin:$TOOLS/usr/sbin:$PATH
    need_conda_tools
}

need_kubernetes() {
    need_tools
    need_programs mkfs.ext4:e2fsprogs openssl:openssl cc:gcc
    [ -w /dev/loop-control ] || cannot 'volumes need loop devices'
}

# make_image EXECUTABLE ARCHIVE [CHECKOUT]: crocket:latest, as "./dev image" makes it in this checkout or another.
make_image() {
    local checkout=${3:-$(dirname "${BASH_SOURCE[0]}")/../../..}
    "$checkout/packaging/image/tree" "$1" "$checkout/NOTICE" "$2.tree" && "$checkout/packaging/image/oci" "$2.tree" "$2" && rm -rf "$2.tree"
}
