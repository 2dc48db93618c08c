# shellcheck shell=sh disable=SC2154
# Installs $packages from $sources into a new tree, and writes its usr and etc/alternatives as a tar archive to standard output.
# The arguments are folders of the node to add. $previous is a package of the node's own suite whose programs are added too.
exec 3>&1 1>&2
root=$work/root
command -v mmdebstrap >/dev/null || { apt-get -qq update && apt-get -qq install -y --no-install-recommends mmdebstrap; }
mkdir -p "$work/etc/apt/sources.list.d" "$work/etc/postgresql-common"
for file in $sources; do mv "$work/sources/$file" "$work/etc/apt/sources.list.d"; done
mv "$work/preferences" "$work/etc/apt/preferences.d"
[ ! -f /etc/locale.gen ] || cp /etc/locale.gen "$work/etc"
echo 'create_main_cluster = false' >"$work/etc/postgresql-common/createcluster.conf"
{
    apt-config dump Acquire
    echo 'Dir::Etc::netrc "/etc/apt/auth.conf"; Dir::Etc::netrcparts "/etc/apt/auth.conf.d"; Acquire::Languages "none";'
} | grep -v '^Acquire::\(IndexTargets\|CompressionTypes\)' >"$work/apt.conf"
# Packages' scripts look for running servers, to stop them. In these namespaces they find none of the node's.
export work
# shellcheck disable=SC2016
unshare --mount --pid --ipc --uts --fork --kill-child --mount-proc \
    mmdebstrap --quiet --mode=root --variant=essential --aptopt="$work/apt.conf" --dpkgopt=force-unsafe-io \
    --dpkgopt=force-confold --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --dpkgopt='path-exclude=/usr/share/man/*.gz' \
    --setup-hook='cp -R "$work/etc" "$1"' --include="$packages" "$suite" "$root" - </dev/null

programs=
for folder in "$@"; do
    [ -d "$folder" ] || continue
    copy_folder "$folder" postgres
    programs="$programs .$folder"
done
if [ -n "$previous" ]; then
    # The sources may no longer have the installed version.
    if dpkg-query --listfiles "$previous" 2>/dev/null | grep '^/usr/bin/.' >"$work/files"; then
        mkdir -p "$work/previous/usr/bin"
        xargs cp -P -t "$work/previous/usr/bin" <"$work/files"
    else
        (cd "$work" && { apt-get -qq download "$previous" || { apt-get -qq update && apt-get -qq download "$previous"; }; })
        dpkg-deb --extract "$work"/*.deb "$work/previous"
    fi
    mkdir -p "$root/usr/lib/vmproxy-previous"
    mv "$work/previous/usr/bin" "$root/usr/lib/vmproxy-previous"
    programs="$programs ./usr/lib/vmproxy-previous"
fi
# Those programs keep the libraries that the new suite has dropped, as they would after apt full-upgrade.
# shellcheck disable=SC2086
[ -z "$programs" ] || copy_libraries $programs

chroot "$root" locale -a >"$work/locales"
locale -a | grep -vxFf "$work/locales" | sed 's/^/missing locale /'
tar -C "$root" --numeric-owner --xattrs --sort=name -c usr etc/alternatives >&3
