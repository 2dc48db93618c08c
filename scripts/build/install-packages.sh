#!/usr/bin/env bash
# Installs Debian packages without starting or enabling their services, or those of their dependencies:
#     scripts/build/install-packages.sh redis-server etcd-server
# The packages' maintainer scripts find the commands in no-services/ first on their PATH. A service is therefore never enabled,
# not even briefly, and no system setting such as policy-rc.d has to be changed and restored.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
wrappers=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/no-services

fail() {
    echo "$1" >&2
    exit 1
}

# Lists the packages whose dpkg status matches a regular expression.
packages_with_status() {
    dpkg-query --show --showformat '${db:Status-Status} ${binary:Package}\n' | sed -En "s/^($1) //p" | sort
}

# A failed or interrupted installation leaves packages that the next apt-get or dpkg run configures, without the wrappers.
# That run leaves services alone that are already recorded as disabled.
disable_unconfigured() {
    local package file
    for package in $(comm -23 <(packages_with_status 'unpacked|half-configured') <(echo "$installed")); do
        export DPKG_MAINTSCRIPT_PACKAGE=${package%:*}
        while read -r file; do
            if [[ $file =~ /lib/systemd/(system|user)/([^/]+)$ && -f $file && ! -L $file ]]; then
                "$wrappers/deb-systemd-helper" "--${BASH_REMATCH[1]}" enable "${BASH_REMATCH[2]}"
            elif [[ $file == /etc/init.d/* ]]; then
                disable_init_script "${file##*/}"
            fi
        done < <(dpkg-query --listfiles "$package")
    done
}

disable_init_script() {
    local level
    if [ -e "/etc/init.d/$1" ]; then
        "$wrappers/update-rc.d" "$1" defaults
    else
        # update-rc.d needs the script, which dpkg puts in place only when it configures the package.
        for level in 0 1 2 3 4 5 6; do
            mkdir -p "/etc/rc$level.d"
            ln -sf "../init.d/$1" "/etc/rc$level.d/K01$1"
        done
    fi
}

[ $# -gt 0 ] || fail "Usage: $0 PACKAGE..."
command -v apt-get >/dev/null || fail "This system has no apt-get. Install the equivalents of these Debian packages: $*"
[ "$(id -u)" -eq 0 ] || fail "Some packages are missing. Run as root: $0 $*"
[[ $wrappers != *:* ]] || fail "'$wrappers' cannot be put on PATH. Move the checkout to a path without a colon."
for wrapper in "$wrappers"/*; do
    [ -x "$wrapper" ] || fail "'$wrapper' is not executable, so services would be enabled. Run chmod +x on it."
done

echo "Installing $* (their services stay disabled)" >&2
installed=$(packages_with_status 'installed|triggers-.*')
# A package that was removed but not purged still has its links, which would take effect again.
VM_REMOVED_PACKAGES=" $(packages_with_status config-files | cut -d: -f1 | tr '\n' ' ')"
export VM_REMOVED_PACKAGES DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
dpkg_path=$wrappers:/usr/sbin:/usr/bin:/sbin:/bin

trap 'trap "" HUP INT TERM; set +e; disable_unconfigured' EXIT
# With a handler, bash waits for the running command before it exits.
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
exec </dev/null >&2
# After dpkg was killed, apt-get refuses to run until this has been tried. It then completes what is left, or reports why not.
PATH=$dpkg_path dpkg --force-confold --configure --pending || echo 'Trying to complete these packages with apt-get.'
apt-get update -qq
# Without a terminal of its own, dpkg gets the same signals as this script and cannot outlive it.
apt-get install -y -qq --no-install-recommends --no-remove \
    -o "DPkg::Path=$dpkg_path" -o DPkg::Use-Pty=false -o DPkg::Options::=--force-confold "$@"
