#!/bin/bash
# Builds Debian's source of PostgreSQL against musl, as Alpine's images have it, into ROOT/usr/local.
# usage: build-musl-postgresql.sh SUITE MAJOR ROOT
set -euo pipefail
suite=$1 major=$2 root=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
chmod 755 .
mkdir -p lists/partial include
# shellcheck disable=SC2016 # APT fills in the format.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
echo "deb-src [signed-by=$keyring] ${mirror:-http://deb.debian.org/debian} $suite main" >sources.list
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists")
apt+=(-o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o APT::Sandbox::User=root)
"${apt[@]}" update
"${apt[@]}" source --download-only "postgresql-$major"
tar -xf ./*.orig.tar.* --strip-components 1
# musl-gcc does not search the kernel's headers.
ln -s /usr/include/{linux,asm-generic} /usr/include/*-linux-gnu/asm include
./configure --quiet --prefix=/usr/local --without-{icu,readline,zlib} CC=musl-gcc CFLAGS='-O0 -w' CPPFLAGS="-I$work/include"
make -s -j"$(nproc)"
for part in . contrib/amcheck contrib/pg_stat_statements; do make -s -C "$part" install-strip "DESTDIR=$root"; done
