# shellcheck shell=bash disable=SC2034,SC2154
# Debian's etcd, for jobs.sh. It has no log file. Its clients verify it with whatever certificate it has.
unit=etcd awaited=etcd.service package=etcd-server process=etcd user=etcd rotation=
data=/var/lib/etcd/default tls=(-connect 127.0.0.1:2379 -servername localhost)
export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=$certificate ETCDCTL_COMMAND_TIMEOUT=10s
configuration=/etc/default/etcd edit='ETCD_QUOTA_BACKEND_BYTES=777000000'

start_server() {
    rm -rf /var/lib/etcd/*
    printf 'ETCD_%s\n' {LISTEN,ADVERTISE}_CLIENT_URLS=$ETCDCTL_ENDPOINTS "CERT_FILE=$certificate" "KEY_FILE=$key" \
        >/etc/default/etcd
    systemctl enable --now $unit
}

write_key() { etcdctl put "$1" 1 >/dev/null; }
read_keys() { etcdctl get --prefix '' --keys-only | grep .; }
delete_keys() { etcdctl del --prefix '' >/dev/null; }
flush_keys() { :; }

# etcd reads the files for each client that names the server, and otherwise only at its start.
reload_certificate() { systemctl restart $unit; }

has_edit() { curl -sk $ETCDCTL_ENDPOINTS/metrics | grep 'quota_backend_bytes 7.77' >/dev/null; }
admit() { etcdctl user add "$1:secret"; }
reject() { etcdctl user delete "$1"; }
log_in() { etcdctl user get "$1"; }
check_log() { admit "day$$" >/dev/null && await_log "day$$"; }
adapt_configuration() { :; }
