#!/bin/sh
# Extracts Debian 13's MariaDB 11.8 for all users, once. Its programs in PREFIX/usr/bin run with that release's libraries.
# usage: install-mariadb.sh PREFIX
set -eu
prefix=$1
umask 022
mkdir -p "$(dirname "$prefix")"
exec 9>"$prefix.lock"
flock 9
[ ! -e "$prefix/.complete" ] || exit 0
rm -rf "$prefix"
mmdebstrap --quiet --variant=extract --include=mariadb-server trixie "$prefix" http://deb.debian.org/debian
cd "$prefix/usr"
libraries=$PWD/lib/$(uname -m)-linux-gnu

wrap() {
    mv "$1" "$1.elf"
    cat >"$1" <<END
#!/bin/sh
exec $libraries/ld-linux-*.so.* --library-path $libraries --argv0 $PWD/$1 $PWD/$1.elf "\$@" ${2-}
END
    chmod 755 "$1"
}
wrap sbin/mariadbd "--basedir=$PWD --plugin-dir=$PWD/lib/mysql/plugin"
for program in mariadb mariadb-admin mariadb-check mariadb-dump mariadb-upgrade my_print_defaults resolveip; do
    wrap "bin/$program"
done
ln -sf mariadb bin/mysql
ln -sf mariadb-dump bin/mysqldump
# A physical copy needs the program of the source's series.
ln -sf /usr/bin/mariadb-backup bin/mariadb-backup
chmod 755 "$prefix"
touch "$prefix/.complete"
