# A machine of its own for one page of the manual: its network, processes, /etc, /var and home are gone when the shell ends.
# Run by pages.py in new namespaces: world.sh ROOT CHECKOUT PYTHON SCRIPT
set -eu
root=$1 checkout=$2 python=$3 script=$4
mount --make-rprivate /
mkdir -p "$root/proc" "$root/dev" "$root/tmp" "$root/run" "$root/root" "$root/backup" "$root/home/user" "$root/var/lib/crocket" "$root/var/log/nginx" \
    "$root/var/lib/nginx"
chmod 1777 "$root/tmp"
cp -a /etc "$root/" 2>/dev/null || :
for dir in /usr /bin /sbin /lib* /opt "$checkout" "$python" ${PYTHON_PACKAGES:+"$PYTHON_PACKAGES"}; do
    if [ -L "$dir" ]; then cp -P "$dir" "$root/"; else
        mkdir -p "$root$dir"
        mount --rbind "$dir" "$root$dir"
    fi
done
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"

ip link set lo up
for address in 10.0.0.5 192.0.2.10 192.0.2.11; do ip address add $address/32 dev lo; done
printf '127.0.0.1 localhost NAMESRV HOST BROKER mq.example.com broker-a.example.com\n' >"$root/etc/hosts"
mkdir -p "$root/etc/crocket"
# The namespace of a user who is not root has only one id.
id=$(awk 'NR == 1 { print ($3 > 980 ? 980 : 0) }' /proc/self/uid_map)
sed -i '/^crocket:/d' "$root/etc/passwd" "$root/etc/group"
echo "crocket:x:$id:$id::/var/lib/crocket:/usr/sbin/nologin" >>"$root/etc/passwd"
echo "crocket:x:$id:" >>"$root/etc/group"
ln -s "$checkout/packaging" "$root/home/user/packaging"
exec chroot "$root" env -i HOME=/home/user LANG=C.UTF-8 CROCKET="$CROCKET" PYTHONPATH=/home/user/python:"${PYTHON_PACKAGES:-}" \
    PATH="$checkout/tests/e2e/manual/bin:$python/bin:$checkout/bin:/usr/bin:/usr/sbin" bash "$script"
