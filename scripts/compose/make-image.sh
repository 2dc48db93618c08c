#!/bin/bash
# Makes the root archive of a stand-in for one of the official images, for `docker import`. No registry is needed.
# usage: make-image.sh ARCHIVE debian BIN            with the programs in BIN and this machine's glibc
#        make-image.sh ARCHIVE alpine SUITE MAJOR    with musl, and no glibc at all
set -euo pipefail
here=$(dirname "$(readlink -f "$0")") archive=$1 variant=$2
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
cd "$root"
mkdir -p etc run usr/{bin,lib,lib64,local/bin,share} var/lib
ln -s usr/bin usr/lib usr/lib64 .
ln -s /run var/run
install -d -m 1777 tmp
cp "$(command -v busybox)" usr/bin
for tool in $(busybox --list); do [ "$tool" = busybox ] || ln -s busybox "usr/bin/$tool"; done
musl-gcc -static -o usr/local/bin/gosu "$here/gosu.c"
install "$here/entrypoint.sh" usr/local/bin/docker-entrypoint.sh
install "$here/writer.sh" usr/local/bin/writer

if [ "$variant" = alpine ]; then
    id=70
    "$here/build-musl-postgresql.sh" "$3" "$4" "$root"
    cp -L /lib/ld-musl-*.so.1 usr/lib
else
    id=999 bin=$3 prefix=${3%/bin}
    # Debian keeps the shared files apart, and conda-forge in the prefix.
    cp -a --parents "$bin" "$prefix/lib" "$(compgen -G "/usr/share/postgresql/${prefix##*/}" || echo "$prefix/share")" .
    rm -rf ".$prefix"/lib/{llvmjit*,bitcode,*.a} ".$prefix"/share/{doc,man,terminfo}
    ldd "$bin"/{postgres,psql,initdb,pg_dump} | grep -oP '\s\K/(usr/)?lib\S+(?= \()' | sed -E 's,^/lib,/usr/lib,' | sort -u |
        xargs realpath -s | xargs cp -Ln --parents -t .
    cp -a --parents /usr/share/zoneinfo /usr/lib/locale/C.utf8 .
    localedef --no-archive -i en_US -f UTF-8 usr/lib/locale/en_US.utf8
    echo 'hosts: files dns' >etc/nsswitch.conf
    ln -s "$bin" usr/postgresql
    chmod -R a+rX .
fi
printf 'root:x:0:0::/root:/bin/sh\npostgres:x:%s:%s::/var/lib/postgresql:/bin/sh\n' $id $id >etc/passwd
printf 'root:x:0:\npostgres:x:%s:\n' $id >etc/group
install -d -m 1777 -o $id -g $id var/lib/postgresql
install -d -m 3777 -o $id -g $id run/postgresql
printf "listen_addresses = '*'\nunix_socket_directories = '/var/run/postgresql'\njit = off\n" \
    >>"$(find . -name postgresql.conf.sample)"
tar --numeric-owner -cf "$archive.partial" .
mv "$archive.partial" "$archive"
