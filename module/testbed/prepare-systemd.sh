#!/bin/sh
# Prepares a node for systemd as its pid 1, so that nothing of a boot reaches this machine. Run by node-init.sh at each boot.
# usage: prepare-systemd.sh FOLDER
set -eu
folder=$1
if [ $PPID -ne 1 ] || [ ! -e "$folder/../systemd" ]; then
    echo 'Only the pid 1 of a testbed node may run this.' >&2
    exit 1
fi

# This machine's enabled and local units are not the node's.
if [ ! -e "$folder/booted" ]; then
    rm -rf /etc/systemd/system /etc/machine-id
    mkdir /etc/systemd/system
    tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
    touch "$folder/booted"
fi

# Units make folders here for PrivateTmp and CacheDirectory.
mkdir -p "$folder/var/tmp" "$folder/changes/var/cache" "$folder/work/var/cache"
chmod 1777 "$folder/var/tmp"
mount --bind "$folder/var/tmp" /var/tmp
layers=lowerdir=/var/cache,upperdir=$folder/changes/var/cache,workdir=$folder/work/var/cache
mount -t overlay -o "$layers,redirect_dir=on" overlay /var/cache

# No console, kernel log, watchdog or disk.
devices=/run/testbed/dev
mkdir -p $devices
mount -t tmpfs -o mode=755 tmpfs $devices
for device in null zero full random urandom tty ptmx fuse net/tun fd stdin stdout stderr; do
    if [ -e /dev/$device ]; then (cd /dev && cp --archive --parents $device $devices); fi
done
for path in pts shm; do
    mkdir $devices/$path
    mount --bind /dev/$path $devices/$path
done
mount --no-mtab --move $devices /dev

# Only the settings of the network are the node's own.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
mount -o remount,bind,ro /sys
# The journal tells boots apart by this.
cat /proc/sys/kernel/random/uuid >/run/testbed/boot_id
mount --bind /run/testbed/boot_id /proc/sys/kernel/random/boot_id

# The packages' services and sockets, without timers and without what sets up a machine, which has no default dependencies.
units=/run/testbed/units
mkdir $units /run/testbed/generators
cd /lib/systemd/system
grep -sLiE '^DefaultDependencies *= *(no|false)' -- *.service *.socket |
    grep -vE '^(systemd-|dbus-org\.|ssh\.|user@|rc-local|autovt)|getty' | xargs cp --archive -t $units
find $units -type l -delete
cp systemd-journald.service systemd-journald.socket systemd-journald-dev-log.socket $units
cd $units
for target in sysinit shutdown local-fs remote-fs sockets network-pre network network-online nss-lookup time-sync; do
    printf '[Unit]\nDefaultDependencies=no\n' >$target.target
done
cat >basic.target <<'UNIT'
[Unit]
DefaultDependencies=no
Wants=sysinit.target sockets.target systemd-journald.service systemd-journald-dev-log.socket
After=sysinit.target sockets.target
UNIT
printf '[Unit]\nWants=basic.target ssh.service\nAfter=basic.target\n' >multi-user.target
# Without default dependencies it outlasts a shutdown, which is requested through it.
cat >ssh.service <<'UNIT'
[Unit]
DefaultDependencies=no
After=basic.target

[Service]
ExecStart=/usr/sbin/sshd -D -E /run/sshd.log
KillMode=process
UNIT
cd /
mount --bind $units /lib/systemd/system
generator=/lib/systemd/system-generators/postgresql-generator
[ ! -e $generator ] || cp $generator /run/testbed/generators

# The journal is kept across boots, and leaves the kernel's log and audit settings alone.
mkdir -p /var/log/journal /run/systemd/journal /run/systemd/journald.conf.d
printf '[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=\nRateLimitBurst=0\n' >/run/systemd/journald.conf.d/testbed.conf
touch /run/systemd/journal/flushed
# A line that fails, as for a user that does not exist, stops no real boot either.
systemd-tmpfiles --create --prefix=/run --prefix=/var/log || :
