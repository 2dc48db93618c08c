#!/bin/sh
# Shuts down the ext4 file system of a node's image, without writing its cached data or its journal.
# usage: shut-down-disk.sh FOLDER IMAGE
set -eu
folder=$1 image=$2

# The ioctl hits whichever file system has the folder, which without the mount is this machine's. The check and the ioctl use one
# descriptor, so that no mount or unmount can come between them.
exec <"$folder"
number=$(stat --dereference --format=%d /dev/stdin)
device=$((number >> 8 & 0xfff)):$((number & 0xff | number >> 12 & 0xfff00))
expected=$(realpath --canonicalize-existing "$image")
if [ "$(cat "/sys/dev/block/$device/loop/backing_file" 2>/dev/null)" != "$expected" ]; then
    echo "$folder is not the loop mount of $image, so it was not shut down. Remove the testbed and start it again." >&2
    exit 1
fi

# EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH.
exec perl -e 'my $flags = pack "L", 2; ioctl STDIN, 0x8004587D, $flags or die "The shutdown ioctl failed: $!\n"'
