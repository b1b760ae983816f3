#!/bin/sh
# Makes a new Debian, and follows the README there with the tracked files of this checkout. Needs root; "./dev check systems" runs it.
#
#   --suite NAME    trixie (Debian 13) unless named; bookworm is Debian 12
#   --root          as root, not as a user with sudo
#   --steps LIST    some of: advice,readme,single,pip,linters,package,test (steps.sh)
#   --keep FOLDER   makes the system there and keeps it, or goes on with the one that is there
#
# The system downloads through this machine's network, with its mirror, proxies and certificates.
set -u
checkout=$(cd "$(dirname "$0")/../../.." && pwd)
. "$checkout/tools/packages.sh"
suite=trixie user=user steps=advice,readme,single,pip,linters,package,test kept=
while [ $# -gt 0 ]; do
    case $1 in
    --suite) suite=${2:?--suite needs a name} && shift ;;
    --root) user=root ;;
    --steps) steps=${2:?--steps needs a list} && shift ;;
    --keep) kept=${2:?--keep needs a folder} && shift ;;
    -h | --help) exec sed -n '2,/^set /s/^# \{0,1\}//p' "$0" ;;
    *) die "systems: there is no option \"$1\"; --help lists them" ;;
    esac
    shift
done

# Only root may enter the folder around it: the system has a user who becomes root without a password.
if [ -n "$kept" ]; then
    mkdir -p "$kept/$suite" && folder=$(realpath "$kept/$suite") && chmod 700 "$folder" || exit 1
else
    folder=$(mktemp -d /var/tmp/crocket-system.XXXXXX) || exit 1
    trap 'rm -rf --one-file-system "$folder"' EXIT
    trap 'exit 130' INT TERM HUP
fi
system=$folder/root

# inside USER COMMAND: its mounts and processes end with it. Not chroot: the kernel refuses user namespaces there, and most tests would skip.
inside() {
    # shellcheck disable=SC2016,SC2046
    unshare -m -p -f --kill-child sh -ec '
        mount --bind "$0" "$0" && cd "$0"
        mount -t proc proc proc && mount --rbind /sys sys && mount --rbind /dev dev && mount -t tmpfs shm dev/shm
        pivot_root . mnt && umount -l /mnt
        "$@"; exit' "$system" env -i $(env | grep -iE '^(https?|no)_proxy=') LANG=C.UTF-8 PATH=/usr/local/bin:/usr/bin:/bin \
        NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt PIP_CERT=/etc/ssl/certs/ca-certificates.crt \
        /bin/su -c "$2" "$1"
}

make_system() {
    # shellcheck disable=SC2016
    mirror=$(apt-get indextargets --format '$(SITE)' 'Label: Debian' 2>/dev/null | grep '^http' | head -n 1)
    unshare -m debootstrap --variant=minbase --include=sudo,git,ca-certificates "$suite" "$system" ${mirror:+"$mirror"} || return
    cp /etc/hosts /etc/resolv.conf "$system/etc/" || return
    apt-config dump 2>/dev/null | grep -i '^Acquire::https*::Proxy ' >"$system/etc/apt/apt.conf.d/proxy"
    [ ! -d /usr/local/share/ca-certificates ] || cp -RL /usr/local/share/ca-certificates "$system/usr/local/share/" || return
    # Debian's Python is too old, so the system gets this machine's, as its user would install one.
    python=$(python3 -c 'import os, sys; print(os.path.realpath(sys.base_prefix))') && [ "$python" != /usr ] || return
    mkdir -p "$system$python" && cp -a "$python/." "$system$python" && ln -s "$python/bin/python3" "$system/usr/local/bin/" || return
    # Its packages must not start services in this machine's network.
    printf '#!/bin/sh\nexit 101\n' >"$system/usr/sbin/policy-rc.d" && chmod 755 "$system/usr/sbin/policy-rc.d" || return
    echo 'user ALL=(ALL) NOPASSWD: ALL' >"$system/etc/sudoers.d/user"
    inside root 'PATH=$PATH:/usr/sbin; update-ca-certificates && useradd -m -u 54711 user && useradd -m -u 54712 guest' && : >"$folder/made"
}

# copy_checkout USER: files keep their times, so a kept system compiles only what has changed.
copy_checkout() {
    git -c safe.directory="$checkout" -C "$checkout" ls-files -z | tar -C "$checkout" --null --ignore-failed-read -T - -cf - |
        inside "$1" 'mkdir -p ~/crocket && cd ~/crocket && rm -rf crocket-data && git init -q &&
            { git ls-files -z | xargs -0 rm -f; } && tar --no-same-owner -xf - && git add -A &&
            git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m "The checkout"'
}

if [ ! -e "$folder/made" ]; then
    say "making Debian $suite in $system"
    make_system >"$folder/log" 2>&1 || { tail -n 20 "$folder/log" && die "Debian $suite could not be made"; }
fi
passed=0 failed=0
for step in $(say "$steps" | tr , ' '); do
    who=$user began=$(date +%s)
    [ "$step" != advice ] || who=guest
    if copy_checkout $who && inside $who "cd ~/crocket && sh tests/install/systems/steps.sh $step" </dev/null >"$folder/$step.log" 2>&1; then
        passed=$((passed + 1))
        say "pass  $suite, as $who: $step  ($(($(date +%s) - began)) s)"
        grep -aE '^(skipped|retried|warning): |^[0-9]+ passed, .* skipped$' "$folder/$step.log" | sort -u | sed 's/^/      | /'
    else
        failed=$((failed + 1))
        say "FAIL  $suite, as $who: $step  ($(($(date +%s) - began)) s)"
        grep -avE '^(Get:|Selecting|Preparing|Unpacking|Setting up)' "$folder/$step.log" | tail -n 80 | sed 's/^/      | /'
    fi
done
say "$passed passed, $failed failed"
[ $failed -eq 0 ]
