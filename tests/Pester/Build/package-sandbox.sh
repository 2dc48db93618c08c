#!/usr/bin/env bash
# Runs a bash script with private copies of /etc, /usr and /var, no network, and a package repository of its own:
#     package-sandbox.sh SCRIPT
# apt-get, dpkg and Debian's service helpers are the real ones. The script can use the functions below.
set -euo pipefail
if [ $$ -ne 1 ]; then exec unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$@"; fi
PATH=$PATH:/usr/sbin:/sbin
cd "$(dirname "$0")/../../.."

# Builds a package with a service, a socket, a timer and an init script. Its postinst makes the calls that debhelper 13 generates,
# after it has run /run/before-NAME if that exists.
make_package() {
    local name=$1 depends=$2 version=${3:-1} kind
    local tree=/run/trees/$name
    mkdir -p "$tree"/{DEBIAN,etc/init.d,usr/lib/systemd/system}
    printf '%s\n' "Package: $name" "Version: $version" 'Architecture: all' 'Maintainer: Test <test@example.org>' \
        ${depends:+"Depends: $depends"} 'Description: test' >"$tree/DEBIAN/control"
    name=${name//+/}
    for kind in service:multi-user socket:sockets timer:timers; do
        printf '[Install]\nWantedBy=%s.target\n' "${kind#*:}" >"$tree/usr/lib/systemd/system/$name.${kind%:*}"
    done
    echo "/etc/init.d/$name" >"$tree/DEBIAN/conffiles"
    cat >"$tree/etc/init.d/$name" <<END
#!/bin/sh
### BEGIN INIT INFO
# Provides: $name
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
echo "$name \$1" >>/run/invoked
END
    cat >"$tree/DEBIAN/postinst" <<END
#!/bin/sh
set -e
if [ -e /run/before-$name ]; then . /run/before-$name; fi
update-rc.d $name defaults >/dev/null
invoke-rc.d --skip-systemd-native $name start || exit 1
for unit in $name.service $name.socket $name.timer; do
    deb-systemd-helper unmask \$unit >/dev/null || true
    if deb-systemd-helper --quiet was-enabled \$unit; then
        deb-systemd-helper enable \$unit >/dev/null || true
    else
        deb-systemd-helper update-state \$unit >/dev/null || true
    fi
done
END
    chmod +x "$tree/DEBIAN/postinst" "$tree/etc/init.d/$name"
    local archive=/run/repository/$name-$version.deb
    dpkg-deb -Znone --build "$tree" "$archive" >&2
    {
        cat "$tree/DEBIAN/control"
        printf '%s\n' "Filename: ./${archive##*/}" "Size: $(stat -c %s "$archive")" \
            "SHA256: $(sha256sum "$archive" | cut -d' ' -f1)" ''
    } >>/run/repository/Packages
}

# Installs packages as an administrator would.
apt_install() {
    apt-get update -qq >&2
    apt-get install -y -qq "$@" >&2
}

# Runs a task that needs the package afl++, in a process group of its own, up to the point where PowerShell would take over.
build() {
    PWSH=/bin/true setsid --wait env --default-signal ./build.sh fuzz >&2
}

# Lists what would start at the next boot, and what was started.
services() {
    find /etc/systemd/system -type l -printf '%f\n' | sort
    find /etc/rc2.d -name 'S*' -printf '%f\n' | sort
    cat /run/invoked
}

# Fakes a node with data, whose service runs the given program. "vmproxy check" fails if /run/rejected exists.
fake_node() {
    mkdir -p /run/{fakes,systemd/system,vmproxy/guests} /{etc,var/lib}/vmproxy
    echo data >/var/lib/vmproxy/data
    echo key >/etc/vmproxy/key
    tee /run/fakes/{systemctl,deb-systemd-invoke,vmproxy} >/dev/null <<END
#!/bin/sh
case \$1 in
    show) echo 'ExecStart={ path=$1 ; }' ;;
    is-active | daemon-reload) ;;
    *) echo "\$*" >>/run/invoked ;;
esac
[ "\$1" != check ] || [ ! -e /run/rejected ]
END
    chmod +x /run/fakes/*
    PATH=/run/fakes:$PATH
}

# Runs a maintainer script of vmproxy's package, and lists its calls of the fakes and its failure.
maintain() {
    "scripts/build/debian/$1" "$2" >&2 || echo "$1 failed" >>/run/invoked
    cat /run/invoked
    : >/run/invoked
}

mount -t tmpfs -o mode=755 sandbox /run
for folder in /etc /usr /var /lib /sbin; do
    [ ! -L $folder ] || continue
    mkdir -p /run/{upper,work}$folder
    mount -t overlay -o "lowerdir=$folder,upperdir=/run/upper$folder,workdir=/run/work$folder" sandbox $folder
done
for folder in /etc/apt /etc/systemd/system /etc/rc2.d /var/lib/{apt,dpkg} /var/cache/apt; do
    mkdir -p "$folder"
    mount -t tmpfs -o mode=755 sandbox "$folder"
done
# Nothing else of the machine can be changed.
mount -o remount,bind,ro /
export TMPDIR=/run/tmp
mkdir -m 1777 $TMPDIR
mkdir -p /run/repository /etc/apt/{apt.conf,preferences}.d /var/lib/dpkg/{info,updates}
touch /var/lib/dpkg/status /run/invoked
echo 'deb [trusted=yes] file:/run/repository ./' >/etc/apt/sources.list

# A machine in runlevel 2 whose policy allows services to start.
rm -f /usr/bin/afl-fuzz /usr/local/bin/afl-fuzz /sbin/runlevel /usr/sbin/policy-rc.d
printf '#!/bin/sh\necho N 2\n' >/sbin/runlevel
cat >/usr/sbin/policy-rc.d <<'END'
#!/bin/sh
# invoke-rc.d puts an action in parentheses if the service is disabled.
case $* in *'(start)'*) exit 101 ;; esac
END
chmod +x /sbin/runlevel /usr/sbin/policy-rc.d

install -D /bin/true /run/trees/afl++/usr/bin/afl-fuzz
make_package dependency ''
make_package afl++ dependency
eval "$1"
