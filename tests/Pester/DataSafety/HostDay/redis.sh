# shellcheck shell=bash disable=SC2034,SC2154
# Debian's Redis, for jobs.sh.
unit=redis-server awaited=redis-server.service package=redis-server process=redis-server user=redis rotation=redis-server
data=/var/lib/redis socket=/run/redis/redis-server.sock tls=(-connect 127.0.0.1:6380)
configuration=/etc/redis/redis.conf edit='maxclients 777'

cli() { redis-cli -e -s $socket "$@"; }

start_server() {
    rm -rf $data
    install -d -o redis -g redis -m 750 $data /var/log/redis
    printf '%s\n' "unixsocket $socket" 'unixsocketperm 770' 'tls-port 6380' 'tls-auth-clients no' "tls-cert-file $certificate" \
        "tls-key-file $key" >>/etc/redis/redis.conf
    systemctl enable --now $unit
}

write_key() { cli SET "$1" 1 >/dev/null; }
read_keys() { cli KEYS '*' | sort; }
delete_keys() { cli FLUSHALL >/dev/null; }
flush_keys() { cli SAVE; }
reload_certificate() { cli CONFIG SET tls-cert-file "$certificate" tls-key-file "$key"; }
has_edit() { cli CONFIG GET maxclients | grep -x 777 >/dev/null; }
admit() { usermod -aG redis "$1"; }
reject() { gpasswd -d "$1" redis; }
log_in() { runuser -u "$1" -- redis-cli -e -s $socket PING; }

# The line has no text of the client's, so the lines are counted.
check_log() {
    local before
    before=$(count_saves)
    cli SAVE >/dev/null
    for _ in {1..50}; do
        (($(count_saves) == before)) || return 0
        sleep 0.1
    done
    return 1
}

count_saves() { cat /var/log/redis/redis-server.log /var/lib/vmproxy/guests/db/*/log 2>/dev/null | grep -ac 'DB saved' || :; }

adapt_configuration() { sed -i '/VersionManager/Id' /etc/redis/redis.conf; }
