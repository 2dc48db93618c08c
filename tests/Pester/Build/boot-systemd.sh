#!/bin/sh
# Runs on a testbed node, as process 1 of new mount and PID namespaces, and becomes systemd with an sshd on port 2222.
# /usr is an overlay there, so that dpkg installs nothing on the machine that runs the tests.
set -eu
for path in usr var/cache; do
    mkdir -p "/tmp/overlay/upper/$path" "/tmp/overlay/work/$path"
    mount -t overlay -o "lowerdir=/$path,upperdir=/tmp/overlay/upper/$path,workdir=/tmp/overlay/work/$path" overlay "/$path"
done
[ "$(readlink -f /lib)" = /usr/lib ] || { echo 'This test needs a merged /usr.' >&2; exit 1; }
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/sshd /run/lock

# Nothing may reach the machine's console, or its kernel settings other than the node's network.
for device in console kmsg; do [ ! -e /dev/$device ] || mount --bind /dev/null /dev/$device; done
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys

# None of the machine's own services starts. A container image may forbid restarts by maintainer scripts.
rm -rf /etc/systemd/system/* /usr/lib/systemd/system/*.wants /usr/lib/systemd/system-generators /usr/sbin/policy-rc.d
cat >/etc/systemd/system/test-sshd.service <<UNIT
[Unit]
Wants=systemd-journald.service

[Service]
ExecStart=/usr/sbin/sshd -D -p 2222 -o PidFile=none
UNIT
exec env -i container=other /lib/systemd/systemd --unit=test-sshd.service
