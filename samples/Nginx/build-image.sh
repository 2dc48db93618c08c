#!/bin/sh
# Builds an OCI image from this machine's nginx. It has no shell, and runs as the user nginx.
# usage: build-image.sh FOLDER VERSION
set -eu
umask 022
layout=$1 version=$2
image=$layout:$version
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/bundle/rootfs

umoci init --layout "$layout"
umoci new --image "$image"
umoci unpack --image "$image" "$work/bundle"

ldd /usr/sbin/nginx | grep -o '/[^ ]*' | xargs cp --dereference --parents --target-directory "$root" /usr/sbin/nginx
install -d "$root/etc/nginx" "$root/var/log/nginx"
install -d -o 101 -g 101 "$root/run/nginx" "$root/var/lib/nginx" "$root/data"
ln -s /dev/stdout "$root/var/log/nginx/access.log"
ln -s /dev/stderr "$root/var/log/nginx/error.log"
echo 'nginx:x:101:101::/nonexistent:/bin/false' >"$root/etc/passwd"
echo 'nginx:x:101:' >"$root/etc/group"
sed "s/@VERSION@/$version/" "$(dirname "$0")/nginx.conf" >"$root/etc/nginx/nginx.conf"

umoci repack --image "$image" "$work/bundle"
umoci config --image "$image" --config.user nginx --config.env PATH=/usr/sbin --config.cmd nginx \
    --config.exposedports 8000/tcp --config.volume /data --config.stopsignal SIGQUIT
