#!/bin/sh
# The packages of a release, by the tools that people install them with: tests/install/packages/run.sh FOLDER PYTHON
#
# FOLDER is what packaging/release has written, signed; PYTHON has cyclonedx-python-lib and auditwheel. Each package is installed in a system that has this machine's
# files, a network of its own and no other repositories. What changes there is kept in memory, and gone at the end. Needs root.
here=$(cd "$(dirname "$0")" && pwd)
[ $# -eq 2 ] || { sed -n '2s/^.*: //p' "$0" >&2; exit 2; }
folder=$(realpath "$1") python=$(cd "$(dirname "$2")" && pwd)/$(basename "$2")
if [ -z "${PACKAGES_INSIDE:-}" ]; then
    dir=$(mktemp -d)
    PACKAGES_INSIDE=$dir unshare -m -n -p -f --kill-child --mount-proc "$0" "$folder" "$python"
    code=$?
    rmdir "$dir"
    exit $code
fi

dir=$PACKAGES_INSIDE
unset TMPDIR # the systems lack that folder
system=$dir/system
passed=0
failed=0
check() {
    name=$1
    shift
    if "$@" >"$dir/log" 2>&1; then
        passed=$((passed + 1))
        echo "pass  $name"
    else
        failed=$((failed + 1))
        echo "FAIL  $name"
        tail -n 20 "$dir/log" | sed 's/^/      | /'
    fi
}

# Starts anew with this machine's files. /srv is the folder as a web server would show it.
new_system() {
    umount -R "$system" 2>/dev/null
    rm -rf "$dir/changes"
    mkdir -p "$system" "$dir/changes/upper" "$dir/changes/work"
    mount -t overlay -o "lowerdir=/,upperdir=$dir/changes/upper,workdir=$dir/changes/work" packages "$system" &&
        mount --bind /dev "$system/dev" && mount -t proc proc "$system/proc" && rm -rf "${system:?}/srv" && cp -R "$folder" "$system/srv"
}
inside() { chroot "$system" "$@"; }
fails_with() {
    text=$1
    shift
    ! "$@" >"$dir/refusal" 2>&1 && grep "$text" "$dir/refusal"
}

# As if the unit had been changed: there are messages in two folders, and a removal names both.
second_folder() {
    mkdir -p "$system/etc/systemd/system/crocket.service.d" "$system/mnt/fast/commitlog"
    printf '[Service]\nExecStart=\nExecStart=/usr/bin/crocket server --data /mnt/fast\n' >"$system/etc/systemd/system/crocket.service.d/override.conf"
}
names_the_messages() {
    "$@" >"$dir/removal" 2>&1 || { cat "$dir/removal" && return 1; }
    grep '^    rm -r /var/lib/crocket  ' "$dir/removal" && grep '^    rm -r /mnt/fast  ' "$dir/removal"
}
advice_removes_them() {
    [ -d "$system/var/lib/crocket/commitlog" ] && inside sh -ec "$(grep '^    rm -r ' "$dir/removal" | sort -u)" &&
        [ ! -e "$system/var/lib/crocket" ] && [ ! -e "$system/mnt/fast" ]
}

# The command of the service, with files as small as a test's; systemd would make the folder.
start_service() {
    command=$(sed -n 's/^ExecStart=//p' "$system/usr/lib/systemd/system/crocket.service")
    inside install -d -o crocket -g crocket /var/lib/crocket
    # shellcheck disable=SC2086
    exec chroot "$system" setpriv --reuid=crocket --regid=crocket --clear-groups $command --set mappedFileSizeCommitLog=16777216 >"$dir/service" 2>&1 &
    service=$!
    inside crocket health --wait -n localhost:9876 || { cat "$dir/service" && return 1; }
}
message_comes_back() {
    inside crocket send hello -m 'by a package' -n localhost:9876 &&
        inside crocket tail hello --from-beginning --raw --end -n localhost:9876 | grep -x 'by a package'
}
stop_service() { kill "$service" && wait "$service"; }
# use KIND [COMMAND]: more to try while the service runs, a function named after what it shows.
use() {
    check "$1: the service starts" start_service
    check "$1: a message comes back" message_comes_back
    [ $# -lt 2 ] || check "$1: $(echo "$2" | tr _ ' ')" "$2"
    check "$1: the service ends well" stop_service
}

# As examples/README.md says.
an_example_runs() {
    inside sh -ec 'cp -R /usr/share/doc/crocket/examples /tmp; cd /tmp/examples; sh topics.sh
        cd c; cc order.c $(pkg-config --cflags --libs crocket) -o order; ./order' | grep 'order-1 shipped'
}

configuration_is_private() { inside stat -c '%U %a' /etc/crocket/broker.conf | grep -x 'crocket 640'; }
# After an upgrade from a version whose file was edited.
edit_configuration() { echo brokerIP1=192.0.2.7 >>"$system/etc/crocket/broker.conf"; }
configuration_is_kept() { grep -x brokerIP1=192.0.2.7 "$system/etc/crocket/broker.conf" && configuration_is_private; }

apt() { inside env DEBIAN_FRONTEND=noninteractive apt-get -q -y "$@" </dev/null; }
apt_source() {
    rm -rf "$system"/etc/apt/sources.list*
    echo "deb [signed-by=/etc/apt/keyrings/crocket.asc] file:/srv stable main" >"$system/etc/apt/sources.list"
    mkdir -p "$system/etc/apt/keyrings" && cp "$folder/crocket.asc" "$system/etc/apt/keyrings/"
}

# A stand-in for the previous release, whose configuration files have another text than now.
old_deb() {
    old=$system/old
    mkdir -p "$old/DEBIAN" "$old/etc/crocket"
    for file in /etc/crocket/broker.conf /etc/crocket/namesrv.conf; do echo '# Keys' >"$old$file" && echo $file; done >"$old/DEBIAN/conffiles"
    printf 'Package: crocket\nVersion: 0.6.0\nArchitecture: %s\nMaintainer: Crocket\nDescription: Message broker\n' "$(dpkg --print-architecture)" >"$old/DEBIAN/control"
    printf '#!/bin/sh\nchown crocket: /etc/crocket /etc/crocket/*.conf\nchmod 640 /etc/crocket/*.conf\n' >"$old/DEBIAN/postinst"
    chmod 755 "$old/DEBIAN/postinst"
    inside dpkg-deb --build /old && inside dpkg -i /old.deb && edit_configuration && inside apt-mark hold crocket
}
deb_is() { inside dpkg-query -W -f '${Status} ${Version}\n' crocket | grep "^$1"; }

# A systemd that writes down what it is asked for, and cannot start a service again.
broken_systemd() {
    mkdir -p "$system/run/systemd/system"
    printf '#!/bin/sh\necho "$1" >>/asked\n[ "$1" != try-restart ]\n' >"$system/usr/sbin/systemctl"
    chmod 755 "$system/usr/sbin/systemctl"
}

# upgrade_one_machine TOOL [VERSION]: the command with that tool that the manual gives to rollingRestart, with its continued lines joined.
upgrade_one_machine() {
    command=$(sed ':more; /\\$/{N; s/\\\n *//; b more;}' "$here/../../../docs/upgrades.md" |
        sed -n "s/.*--restart 'ssh {} \"\(sudo $1 .*\)\"'\$/\1/p" | sed "s/sudo //g; s/VERSION/${2:-}/")
    [ -n "$command" ] && inside env DEBIAN_FRONTEND=noninteractive sh -c "$command" </dev/null
}

# by_file PACKAGE: without a repository, the same command upgrades, repeats an upgrade, and goes back.
by_file() {
    rm -f "$system/asked"
    cp "$1" "$system/crocket.deb" && upgrade_one_machine dpkg && deb_is ".* ok installed $(dpkg-deb -f "$1" Version)$"
}
restarts_by_file() { by_file "$folder"/crocket_*_"$(dpkg --print-architecture)".deb && grep -x try-restart "$system/asked"; }
upgrade_by_file() {
    check 'dpkg: goes back to an older file' by_file "$system/old.deb"
    check 'dpkg: upgrades from a file, and starts the services again' restarts_by_file
    check 'dpkg: does so again with the same file' restarts_by_file
}

upgrade_by_apt() {
    check 'apt: version 0.6.0 is installed, and held' old_deb
    broken_systemd
    check 'apt: an upgrade of the system leaves it alone' apt upgrade
    check 'apt: it is still there' deb_is 'hold ok installed 0.6.0$'
    new=$(dpkg-deb -f "$folder"/crocket_*_"$(dpkg --print-architecture)".deb Version)
    check 'apt: an upgrade fails if the repository lacks the version' fails_with 'not found' upgrade_one_machine apt-get 99
    echo 'deb file:/archived stable main' >>"$system/etc/apt/sources.list"
    check 'apt: an upgrade asks nothing, also if a source is gone and a service does not start again' upgrade_one_machine apt-get "$new"
    check 'apt: the new version is installed, and held' deb_is "hold ok installed $new$"
    check 'apt: the services were to start again' grep -x try-restart "$system/asked"
    check 'apt: the configuration is kept, and private' configuration_is_kept
}

with_apt() {
    new_system || return
    apt_source
    sed -i 's/^Version: .*/Version: 99/' "$system"/srv/dists/stable/main/*/Packages
    rm "$system"/srv/dists/stable/main/*/Packages.gz
    check 'apt: refuses lists that somebody has changed' fails_with 'Hash Sum mismatch\|unexpected size' apt update
    cp -R "$folder/dists" "$system/srv/"
    check 'apt: accepts the repository' apt -o APT::Update::Error-Mode=any update
    check 'apt: installs the package' apt install crocket
    check 'apt: all files are as packaged' inside dpkg --verify crocket
    check 'apt: the configuration is private' configuration_is_private
    use apt an_example_runs
    second_folder
    check 'apt: removes it, and says where the messages are' names_the_messages apt remove crocket
    rm -r "$system/etc/crocket"
    check 'apt: installs it again' apt install crocket
    check 'apt: a removed configuration is there again' configuration_is_private
    check 'apt: purges it, and says where the messages are' names_the_messages apt purge crocket
    check 'apt: the configuration is gone' test ! -e "$system/etc/crocket/broker.conf"
    check 'apt: the messages go as it said' advice_removes_them
    upgrade_by_apt
    upgrade_by_file
}

old_rpm() {
    cat >"$dir/old.spec" <<'END'
%global debug_package %{nil}
%global __os_install_post %{nil}
Name: crocket
Version: 0.6.0
Release: 1
Summary: Message broker
License: Apache-2.0
%description
Message broker
%install
mkdir -p %{buildroot}/etc/crocket
echo '# Keys' >%{buildroot}/etc/crocket/broker.conf
%files
%attr(640,crocket,crocket) %config(noreplace) /etc/crocket/broker.conf
END
    rpmbuild -bb --quiet --target "$(uname -m)-linux" --define "_topdir $dir/rpm" --define "_rpmdir $dir" --define '_build_name_fmt old.rpm' "$dir/old.spec" &&
        rpm --root "$system" -i --nodeps "$dir/old.rpm" && edit_configuration
}
rpm_is_new() { [ "$(rpm --root "$system" -q crocket)" = "$(rpm -qp "$package")" ]; }

upgrade_by_rpm() {
    check 'rpm: version 0.6.0-1 is installed' old_rpm
    check 'rpm: upgrades it' rpm --root "$system" -U --nodeps "$package"
    check 'rpm: only the new version is there' rpm_is_new
    check 'rpm: the configuration is kept, and private' configuration_is_kept
}

# An empty database, so rpm misses the C library's package; what the package needs is checked against this machine's files.
with_rpm() {
    package=$(ls "$folder"/*"$(uname -m)".rpm)
    new_system || return
    check 'rpm: reads the package' rpm --root "$system" -qpil "$package"
    check 'rpm: needs nothing but the C library, a shell and its tools' test -z "$(rpm --root "$system" -qp --requires "$package" | grep -v '^lib[cm]\.so\|^ld-linux\|^rtld\|^rpmlib\|^/bin/sh\|^/usr/sbin/useradd\|^/usr/bin/\(gzip\|sed\|grep\)$\|^config(')"
    check 'rpm: refuses the signature without its key' fails_with 'NOKEY\|NOT OK' inside rpmkeys --checksig -v "/srv/${package##*/}"
    check 'rpm: takes the key' inside rpmkeys --import /srv/crocket.asc
    check 'rpm: the signature is good' inside rpmkeys --checksig "/srv/${package##*/}"
    check 'rpm: installs the package' rpm --root "$system" -i --nodeps "$package"
    check 'rpm: all files are as packaged' rpm --root "$system" -V --nodeps crocket
    check 'rpm: the configuration is private' configuration_is_private
    use rpm
    second_folder
    check 'rpm: removes it, and says where the messages are' names_the_messages rpm --root "$system" -e crocket
    check 'rpm: the program is gone' test ! -e "$system/usr/bin/crocket"
    check 'rpm: the messages go as it said' advice_removes_them
    upgrade_by_rpm
}

# In an environment of its own. Nothing else of Crocket is installed. The end-to-end part "install" sends with it.
wheel_installs() { inside python3 -m venv /python && inside /python/bin/pip install --no-index "/srv/${wheel##*/}"; }
wheel_fits_its_name() {
    platform=${wheel##*-none-}
    "${python%/*}/auditwheel" show "$wheel" | tr '\n' ' ' | grep "following platform tag: \"${platform%.whl}\""
}
with_wheel() {
    wheel=$(ls "$folder"/*"$(uname -m)".whl)
    new_system || return
    check 'wheel: its name tells which C library it needs' wheel_fits_its_name
    check 'wheel: installs in a new environment' wheel_installs
    check 'wheel: its library loads' inside /python/bin/python -c 'import crocket; print(crocket.__version__)'
}

image_has() { skopeo inspect --override-arch "$1" --format '{{.Architecture}}' "oci-archive:$folder/$image:latest" | grep -x "$1"; }
with_image() {
    image=$(cd "$folder" && ls -- *-image.tar)
    for bill in "$folder"/*-image-*.cdx.json; do
        processor=${bill##*-image-}
        check "image: there is one for ${processor%.cdx.json}" image_has "${processor%.cdx.json}"
    done
    check 'image: a registry could take all of it' skopeo copy --all "oci-archive:$folder/$image:latest" "oci:$dir/copy:latest"
    # Unless it keeps its images in containerd.
    check 'image: Docker finds it by its own list' skopeo copy "docker-archive:$folder/$image:crocket:latest" "oci:$dir/docker:latest"
}

foreign_starts() {
    tar -xzf "$1" -C "$dir" && qemu-aarch64-static -L "$here/../../../build/arm64/system" "$dir"/crocket-*aarch64/bin/crocket --version
}

mount -t tmpfs -o mode=755 packages "$dir"
ip link set lo up
cd "$folder" || exit
check 'checksums' sha256sum --strict -c SHA256SUMS
check 'bills of materials' "$python" "$here/bills.py" "$folder"
with_apt
with_rpm
with_wheel
with_image
for tarball in "$folder"/*aarch64.tar.gz; do [ ! -e "$tarball" ] || check 'tarball: the executable for AArch64 starts' foreign_starts "$tarball"; done
cd / && umount -R "$system"
umount "$dir"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
