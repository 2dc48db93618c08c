#!/bin/bash
# Runs one job of a host's day, and prints what a client sees. server.sh has what differs between the servers.
# usage: jobs.sh JOB [ARGUMENT...]
set -euo pipefail
[[ -d /run/testbed/units ]] || { echo 'This runs only on a testbed host with systemd.' >&2 && exit 1; }
day=/var/lib/day certificate=/etc/day/server.crt key=/etc/day/server.key
# shellcheck source=tests/Pester/DataSafety/HostDay/redis.sh
. $day/server.sh
cd /

# Shows a command's output only if it fails.
quietly() {
    "$@" >/tmp/job.log 2>&1 && return
    { tail -n 20 /tmp/job.log && journalctl -n 12 -o cat -u "$unit"; } >&2
    return 1
}

# Replaces the files by renaming, as certbot and most editors do.
make_certificate() {
    install -d /etc/day
    quietly openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$1" -addext subjectAltName=IP:127.0.0.1 \
        -keyout $key.new -out $certificate.new
    chown "$user" $key.new
    mv $key.new $key
    mv $certificate.new $certificate
}

prepare_host() {
    make_certificate first
    cat >/etc/systemd/system/application.service <<UNIT
[Unit]
After=$awaited

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=bash $day/jobs.sh write_key at_boot

[Install]
WantedBy=multi-user.target
UNIT
    quietly start_server
    systemctl enable --quiet application
}

reset_keys() {
    delete_keys
    write_key "$1"
}

# A client must be refused, and not left waiting.
is_down() {
    local status=0
    timeout 20 bash $day/jobs.sh read_keys >/dev/null 2>&1 || status=$?
    [[ $status = 0 || $status = 124 ]] || echo down
}

stop_and_start() {
    reset_keys before_stop
    systemctl stop "$awaited"
    # postgresql.service does not wait for its clusters.
    while [[ $(systemctl is-active "$unit") = deactivating ]]; do sleep 0.1; done
    is_down
    systemctl is-active "$unit" || :
    quietly systemctl start "$awaited"
    read_keys
    systemctl is-active "$unit"
}

stop_without_daemon() {
    reset_keys before_stop
    systemctl stop vmproxy
    systemctl stop "$unit"
    pgrep -x "$process" || echo down
    systemctl start vmproxy
    until vmproxy status 2>&1 | grep -q 'stopped with systemctl'; do sleep 0.2; done
    pgrep -x "$process" || echo down
    quietly systemctl start "$unit"
    read_keys
}

# The first attempt gives the server files that it cannot read.
repeat_restore() {
    reset_keys before_stop
    systemctl stop "$unit"
    chmod 0 "$data"
    systemctl start "$unit" 2>/dev/null || echo failed
    systemctl stop "$unit"
    chmod 700 "$data"
    vmproxy status 2>&1 | grep 'stopped with systemctl' >/dev/null
    pgrep -x "$process" || echo down
    quietly systemctl start "$unit"
    read_keys
}

# An operator's drop-in that sorts last must not start a second server on the data.
override_start() {
    local file=/etc/systemd/system/$unit.service.d/~~operator.conf
    reset_keys before_stop
    systemctl stop "$unit"
    printf '%s\n' '[Service]' ExecStart= ExecStart=/bin/true >"$file"
    systemctl daemon-reload
    systemctl start "$unit" 2>/dev/null || echo failed
    rm "$file"
    systemctl daemon-reload
    quietly systemctl start "$unit"
    read_keys
}

# Every restart must apply the edit, or fail and name the file. A stop right afterwards must work.
edit_configuration() {
    local advice=
    reset_keys before_edit
    echo "$edit" >>"$configuration"
    if systemctl restart "$unit" 2>/dev/null || systemctl restart "$unit" 2>/dev/null; then
        has_edit && echo 'applied or refused'
    else
        advice=$(vmproxy status 2>&1 | grep -F "without the edit of $configuration") && echo 'applied or refused'
    fi
    systemctl stop "$unit"
    is_down
    [[ ! $advice =~ \'touch\ ([^\']+) ]] || touch "${BASH_REMATCH[1]}"
    quietly systemctl start "$unit"
    read_keys
}

# Waits for a text in the server's log, wherever that is. The import's plan says that the file stops growing.
await_log() {
    for _ in {1..50}; do
        { cat "${@:2}" /var/lib/vmproxy/guests/db/*/log 2>/dev/null || : && journalctl -o cat -u "$unit"; } |
            grep -aF "$1" >/dev/null && return
        sleep 0.1
    done
    return 1
}

check_restore() {
    write_key after_restore
    read_keys | tac
}

restore_backup() {
    reset_keys before_backup
    rm -rf /var/lib/backup
    install -d -o "$user" /var/lib/backup
    quietly bash -e $day/backup.sh
    write_key after_backup
    quietly bash -e $day/restore.sh
    check_restore
}

restore_archive() {
    reset_keys before_archive
    systemctl stop "$unit"
    quietly tar -cf /tmp/archive.tar "$data"
    quietly systemctl start "$unit"
    write_key after_archive
    systemctl stop "$unit"
    rm -r "$data"
    tar -xf /tmp/archive.tar
    quietly systemctl start "$unit"
    check_restore
}

renew_certificate() {
    local name=renewed-$RANDOM
    make_certificate $name
    quietly reload_certificate
    for _ in {1..20}; do
        openssl s_client "${tls[@]}" </dev/null 2>/dev/null | grep -q "^subject=CN *= *$name" && echo renewed && return
        sleep 0.25
    done
}

change_access() {
    local name=user$RANDOM
    useradd $name
    quietly admit $name
    log_in $name >/dev/null && echo admitted
    quietly reject $name
    log_in $name >/dev/null 2>&1 || echo rejected
}

rotate_logs() {
    [[ -z $rotation ]] || quietly logrotate --force --state /dev/null "/etc/logrotate.d/$rotation"
    check_log && echo rotated
}

# Runs one of the package's own scripts, as dpkg does.
run_script() {
    [[ ! -e /var/lib/dpkg/info/$package.$1 ]] || DPKG_MAINTSCRIPT_NAME=$1 quietly "/var/lib/dpkg/info/$package.$1" "${@:2}"
}

update_package() {
    local before version
    reset_keys before_update
    before=$(pgrep -ox "$process")
    version=$(dpkg-query -Wf '${Version}' "$package")
    # A container image keeps packages from starting their services.
    [[ ! -e /usr/sbin/policy-rc.d ]] || mountpoint -q /usr/sbin/policy-rc.d || mount --bind /bin/true /usr/sbin/policy-rc.d
    export DEBIAN_FRONTEND=noninteractive DPKG_MAINTSCRIPT_PACKAGE=$package DPKG_MAINTSCRIPT_ARCH=all
    run_script prerm upgrade "$version"
    run_script preinst upgrade "$version" "$version"
    run_script postinst configure "$version"
    read_keys
    [[ -d /proc/$before ]] || echo restarted
    systemctl is-active "$unit"
}

prepare_reboot() {
    reset_keys before_reboot
    flush_keys
}

after_reboot() {
    systemctl is-system-running --wait >/dev/null || :
    systemctl is-active application
    read_keys
}

show_paths() {
    stat -c %F "$data"
    [[ -L ${socket:-/} ]] || echo no links
}

# Follows the advice of Uninstall-VmNode.
serve() {
    [[ $1 = "$data" ]]
    adapt_configuration
    rm "/etc/systemd/system/$unit.service.d/vmproxy.blocked"
    quietly systemctl start "$unit"
    read_keys
}

"$@"
