#!/bin/sh
# Installs a conda-forge package for all users, once. Concurrent calls wait, and an interrupted installation is redone.
# usage: install-conda-package.sh PACKAGE PREFIX
set -eu
package=$1 prefix=$2
umask 022
[ ! -e "$prefix/.complete" ] || exit 0
# One package cache for all callers. The default depends on XDG_DATA_HOME, which each suite sets to a folder of its own.
cache=$(dirname "$prefix")/mamba
mkdir -p "$cache/pkgs"
exec 9>"$cache.lock"
flock 9
[ ! -e "$prefix/.complete" ] || exit 0
rm -rf "$prefix"
# PostgreSQL 12 needs tzdata without saying so.
micromamba create --yes --quiet --root-prefix "$cache" --prefix "$prefix" \
    --override-channels --channel conda-forge "$package" tzdata
chmod -R a+rX "$prefix"
touch "$prefix/.complete"
