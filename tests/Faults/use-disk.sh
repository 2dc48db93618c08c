#!/bin/sh
# Runs on a testbed node: puts /var/lib/$PROGRAM on the node's disk, which loses unflushed writes in a power cut.
set -eu
[ -d /run/testbed/units ] || { echo "This runs only on a testbed node with systemd." >&2; exit 1; }
program=${PROGRAM:?}
disk=/var/lib/vmproxy/host/$program
mkdir -p "$disk"
chown --reference "/var/lib/$program" "$disk"
cat >"/etc/systemd/system/var-lib-$program.mount" <<UNIT
[Unit]
DefaultDependencies=no
Before=basic.target

[Mount]
What=$disk
Where=/var/lib/$program
Options=bind

[Install]
WantedBy=basic.target
UNIT
systemctl enable --quiet --now "var-lib-$program.mount"
