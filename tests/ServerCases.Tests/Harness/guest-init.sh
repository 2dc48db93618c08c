#!/bin/bash
# Process 1 of a test's guest. It makes the mounts that a recipe finds in a real guest, and exits at the end of its input.
# usage: guest-init.sh NODE_FOLDER VERSION PROGRAM_FOLDER ro|rw [STATE_FOLDER...]
set -eu
node=$1 version=$2 programs=$3 access=$4
shift 4

mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/release /run/vm/{versions,pooler} /run/layers/{upper,work} /run/tests
mount --bind -o ro "$node/releases/$version" /run/release
mount --bind -o ro "$programs" "/run/release/recipe/bin/$HOSTTYPE"
mount --bind -o ro "$node/versions" /run/vm/versions
mount --bind "$node/pooler" /run/vm/pooler
mount --bind -o ro "${0%/*}/../.." /run/tests
# All versions on the node can write here, as in a shared folder.
install -d -m 1777 "$node/shared" /run/shared
mount --bind "$node/shared" /run/shared
# A test that creates this folder has an imported PostgreSQL.
ln -s shared/sockets /run/postgresql-versions

# The state folders' mount points must not appear on this machine.
mount -t overlay -o lowerdir=/var/lib,upperdir=/run/layers/upper,workdir=/run/layers/work overlay /var/lib
index=0
for state in "$@"; do
    mkdir -p "$state"
    mount --bind "$node/versions/$version/state/$((index++))" "$state"
done
mount -t tmpfs tmpfs /tmp
mount -t tmpfs tmpfs /dev/shm
mount -o "remount,bind,$access" /var/lib
mount -o "remount,bind,$access" /

echo ready
read -r || :
