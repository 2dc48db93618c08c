#!/usr/bin/env bash
# Installs what a task of build.ps1 needs on Debian, restores PowerShell, and runs build.ps1 with it:
#     ./build.sh demo -Nodes 12 -Isolation uml
#     ./build.sh shell            builds, then opens an interactive pwsh with the module loaded
# PWSH=/path/to/pwsh chooses another PowerShell of 7.6 or newer than the one that .config/dotnet-tools.json pins.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
PATH=$PATH:/usr/sbin:/sbin
# Compilers and tests run too short to gain from what .NET learns of them: without that they need a tenth less of the processors.
export DOTNET_TieredPGO=0
# PowerShell's LTS release, CSharpier and the tools of earlier commits ask for .NET 10.
export DOTNET_ROLL_FORWARD=Major
export POWERSHELL_TELEMETRY_OPTOUT=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true
[[ -t 1 && -t 2 ]] || export NO_COLOR=1

task=${1:-build}
task=${task,,}
arguments=${*,,}
# The full tier has the needs of recipes, unless it is only listed.
if [ "$task" = full ]; then
    if [[ $arguments =~ \ -l(i|is|ist)?( |$) ]]; then task=build; else task=recipes; fi
fi
# A benchmark that is also a task has that task's needs. An unknown one has none, and build.ps1 rejects it.
if [ "$task" = bench ] && [ $# -gt 1 ]; then
    case ${2,,} in
        handovers | pauses | rollouts | scale | spread | status | paper | compose | service) task=${2,,} ;;
        upgrade) task=handovers ;;
        datapath | web | mirror | -*) ;;
        *) task=unknown ;;
    esac
fi

# Each line: the command or file to look for, and the package that has it.
build_needs='command clang = clang
file /usr/include/zlib.h = zlib1g-dev'
release_needs='command x86_64-linux-gnu-gcc = gcc-x86-64-linux-gnu
command aarch64-linux-gnu-gcc = gcc-aarch64-linux-gnu'
node_needs='command runc = runc
command nft = nftables
command rsync = rsync
command sshd = openssh-server
command ssh-keygen = openssh-client
command ip = iproute2
command linux.uml = user-mode-linux
command busybox = busybox-static
command mkfs.ext4 = e2fsprogs
command ps = procps'
systemd_needs='file /lib/systemd/systemd = systemd'
redis_needs='command redis-server = redis-server'
redis_client_needs='file /usr/lib/python3/dist-packages/redis = python3-redis
command redis-sentinel = redis-sentinel'
postgresql_needs='file /usr/lib/postgresql/*/bin/postgres = postgresql
command pgbouncer = pgbouncer
file /usr/share/i18n/locales/de_DE = locales
file /usr/lib/python3/dist-packages/psycopg2 = python3-psycopg2'
etcd_needs='command etcd = etcd-server
command etcdctl = etcd-client
file /usr/lib/python3/dist-packages/etcd3 = python3-etcd3'
mysql_needs='file /usr/sbin/mariadbd = mariadb-server
command mariadb-backup = mariadb-backup
file /usr/lib/python3/dist-packages/pymysql = python3-pymysql
file /usr/lib/python3/dist-packages/cryptography = python3-cryptography'
patroni_needs='command patroni = patroni
file /usr/lib/python3/dist-packages/etcd = python3-etcd
command haproxy = haproxy'
web_client_needs='file /usr/lib/python3/dist-packages/requests = python3-requests'
django_needs='file /usr/lib/python3/dist-packages/django = python3-django
file /usr/bin/gunicorn = gunicorn
file /usr/bin/curl = curl'
nodejs_needs='file /usr/bin/node = nodejs
command npm = npm
file /usr/lib/python3/dist-packages/websocket = python3-websocket'
grpc_needs='file /usr/lib/python3/dist-packages/grpc = python3-grpcio
command openssl = openssl'
nginx_needs='file /usr/sbin/nginx = nginx
command umoci = umoci'
rollout_needs='command curl = curl
file /usr/sbin/nginx = nginx
file /usr/lib/nginx/modules/ngx_http_echo_module.so = libnginx-mod-http-echo'
test_needs='command shellcheck = shellcheck
command git = git
file /usr/bin/flake8 = flake8
file /usr/bin/mypy = mypy
file /usr/lib/python3/dist-packages/redis-stubs = python3-typeshed
command umoci = umoci
command curl = curl
command openssl = openssl
command java = default-jre-headless'
integration_needs='file /usr/bin/rq = python3-rq
file /usr/bin/node = nodejs
command docker-registry = docker-registry
command skopeo = skopeo
command htpasswd = apache2-utils'
safety_needs='command git = git
command openssl = openssl
command pgbackrest = pgbackrest
command logrotate = logrotate
command setfacl = acl
file /usr/lib/*/libnss_systemd.so.2 = libnss-systemd
file /usr/share/postgresql/*/extension/pg_partman.control = postgresql-15-partman
file /usr/share/postgresql/*/extension/pg_cron.control = postgresql-15-cron
file /usr/share/postgresql/*/extension/pgq.control = postgresql-15-pgq3
file /usr/share/postgresql/*/extension/periods.control = postgresql-15-periods
file /usr/share/postgresql/*/extension/unit.control = postgresql-15-unit
file /usr/share/postgresql/*/extension/pointcloud.control = postgresql-15-pointcloud
file /usr/share/postgresql/*/extension/pg_track_settings.control = postgresql-15-pg-track-settings
command mmdebstrap = mmdebstrap
command curl = curl
command xz = xz-utils'
long_test_needs='command nats-server = nats-server
command serf = serf
command tmux = tmux
command ufw = ufw
command firewall-cmd = firewalld
command php = php-cli
file /usr/share/wordpress = wordpress
command ansible-inventory = ansible-core
command promtool = prometheus
command in.tftpd = tftpd-hpa
command tftp = tftp-hpa
command gmond = ganglia-monitor
command dnsmasq = dnsmasq-base
command gawk = gawk
command dhtnode = dhtnode
command rabbitmq-server = rabbitmq-server
command chromium = chromium
command lintian = lintian
command qemu-system-x86_64 = qemu-system-x86
command javac = default-jdk-headless
file /usr/share/java/HikariCP.jar = libhikaricp-java
file /usr/share/java/postgresql.jar = libpostgresql-jdbc-java
file /usr/lib/python3/dist-packages/psycopg_pool = python3-psycopg-pool
file /usr/lib/python3/dist-packages/psycopg = python3-psycopg
file /usr/share/java/zookeeper.jar = zookeeper'
compose_needs='command iptables = iptables
command musl-gcc = musl-tools
file /usr/sbin/dockerd = docker.io
command docker-registry = docker-registry
command bison = bison
command flex = flex
command make = make'
bench_needs='command haproxy = haproxy'
web_bench_needs='command nginx = nginx
command wrk = wrk'
vpn_needs='command wireguard-go = wireguard-go
command wg = wireguard-tools'
fuzz_needs='command afl-fuzz = afl++'

# Prints the needs of each recipe whose name occurs in the text.
recipe_needs() {
    [[ $1 != *redis* ]] || printf '%s\n' "$redis_needs" "$redis_client_needs"
    [[ $1 != *postgresql* ]] || printf '%s\n' "$postgresql_needs"
    [[ $1 != *etcd* ]] || printf '%s\n' "$etcd_needs"
    [[ ! $1 =~ mysql|mariadb ]] || printf '%s\n' "$mysql_needs"
    [[ $1 != *patroni* ]] || printf '%s\n' "$postgresql_needs" "$etcd_needs" "$patroni_needs"
}

# Prints the needs of each web demo whose name occurs in the text.
web_needs() {
    [[ $1 != *django* ]] || printf '%s\n' "$web_client_needs" "$postgresql_needs" "$django_needs"
    [[ $1 != *nodejs* ]] || printf '%s\n' "$web_client_needs" "$postgresql_needs" "$nodejs_needs"
    [[ $1 != *grpc* ]] || printf '%s\n' "$web_client_needs" "$postgresql_needs" "$grpc_needs"
    [[ $1 != *nginx* ]] || printf '%s\n' "$web_client_needs" "$nginx_needs"
}

needs() {
    case $task in
        build | install | package | shell | simulate) printf '%s\n' "$build_needs" ;;
        demo | faults | handovers | scale | spread | status) printf '%s\n' "$build_needs" "$node_needs" ;;
        compat | recipes) printf '%s\n' "$build_needs" "$node_needs" "$redis_needs" 'command curl = curl' ;;
        safety) printf '%s\n' "$build_needs" "$node_needs" "$safety_needs" 'file /usr/bin/node = nodejs' ;;
        pauses) printf '%s\n' "$build_needs" "$node_needs" 'command sysbench = sysbench' ;;
        rollouts) printf '%s\n' "$build_needs" "$node_needs" 'command ansible-playbook = ansible-core' ;;
        compose) printf '%s\n' "$build_needs" "$node_needs" "$systemd_needs" "$postgresql_needs" "$compose_needs" ;;
        service)
            printf '%s\n' "$build_needs" "$node_needs" "$systemd_needs" "$nodejs_needs" 'command nats-server = nats-server' \
                'command curl = curl' 'command xz = xz-utils'
            ;;
        paper) printf '%s\n' "$build_needs" "$node_needs" "$bench_needs" ;;
        test | coverage) printf '%s\n' "$build_needs" "$node_needs" "$test_needs" ;;
        fuzz) printf '%s\n' "$build_needs" "$fuzz_needs" ;;
        bench) printf '%s\n' "$build_needs" "$node_needs" "$bench_needs" "$web_bench_needs" "$vpn_needs" ;;
    esac
    case $task in
        demo | faults) recipe_needs "$arguments" ;;
        compat) recipe_needs 'redis etcd' && echo 'command git = git' ;;
        handovers) recipe_needs 'redis postgresql' ;;
        test | coverage | pauses) recipe_needs 'redis postgresql etcd mysql' ;;
        safety | recipes) recipe_needs 'redis postgresql etcd mysql patroni' ;;
    esac
    case $task in
        test | coverage | safety | recipes | rollouts) printf '%s\n' "$rollout_needs" ;;
        package) [[ $arguments == *-hostonly* ]] || printf '%s\n' "$release_needs" ;;
    esac
    case $task in
        faults | handovers | pauses | test | coverage | safety | recipes) printf '%s\n' "$systemd_needs" ;;
        demo) [[ ! $arguments =~ postgresql|mysql|mariadb|-topology ]] || printf '%s\n' "$systemd_needs" ;;
    esac
    case $task in
        demo) web_needs "$arguments" ;;
        safety) [[ $arguments == *\ -ci* ]] || echo "$compose_needs" ;;
        test) [[ $arguments != *integration* ]] || printf '%s\n' "$integration_needs" ;;
        recipes)
            web_needs 'django nodejs grpc nginx'
            printf '%s\n' "$test_needs" "$integration_needs" "$vpn_needs" "$safety_needs" "$long_test_needs"
            printf '%s\n' "$compose_needs"
            ;;
    esac
}

missing_packages() {
    local unfinished=
    # After an interrupted installation, a package may have its files without being configured.
    if command -v dpkg-query >/dev/null; then
        unfinished=$(dpkg-query --show --showformat '${db:Status-Status} ${Package}\n' | sed -En 's/^(unpacked|half-.*) //p')
    fi
    while read -r kind what _ package; do
        case $kind in
            command) command -v "$what" >/dev/null ;;
            file) compgen -G "$what" >/dev/null ;;
        esac && ! grep -qxF "$package" <<<"$unfinished" || printf '%s\n' "$package"
    done < <(needs)
}

require_dotnet() {
    if ! command -v dotnet >/dev/null || ! dotnet --list-sdks | grep -q '^11\.'; then
        cat >&2 <<'MESSAGE'
The .NET 11 SDK is missing. On Debian 12, with Microsoft's package feed set up
(https://learn.microsoft.com/dotnet/core/install/linux-debian): apt-get install dotnet-sdk-11.0
Or unpack the SDK anywhere and put its folder on PATH. Then run this again.
MESSAGE
        exit 1
    fi
}

# Finds the pwsh that the tool manifest pins, or PWSH. It goes first on PATH, so that scripts and tests start the same one.
# shellcheck disable=SC2016 # PowerShell expands the quoted variables.
find_powershell() {
    if [ -n "${PWSH:-}" ]; then
        pwsh=$(command -v "$PWSH") || { echo "PWSH names '$PWSH', which does not exist. Unset PWSH to use the pwsh of the tool manifest." >&2; exit 1; }
        if ! "$pwsh" -NoLogo -NoProfile -Command 'exit [int]($PSVersionTable.PSVersion -lt [version]"7.6")' </dev/null; then
            echo "'$PWSH' is not PowerShell 7.6 or newer. Unset PWSH to use the pwsh of the tool manifest." >&2
            exit 1
        fi
    else
        dotnet tool restore >&2
        pwsh=$(dotnet tool run pwsh -- -NoLogo -NoProfile -NonInteractive -Command '$PSHOME' </dev/null)/pwsh
        case $task in
            test | safety | recipes)
                # These start enough PowerShell processes to repay the compilation.
                if precompiled=$(scripts/build/pwsh/precompile.sh "${pwsh%/*}" </dev/null); then
                    pwsh=$precompiled
                else
                    echo 'PowerShell could not be precompiled, so the tests will take longer.' >&2
                fi
                ;;
        esac
    fi
    export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
    PATH=$(dirname "$pwsh"):$PATH
}

mapfile -t packages < <(missing_packages | sort --unique)
[ ${#packages[@]} -eq 0 ] || scripts/build/install-packages.sh "${packages[@]}"
require_dotnet
find_powershell
if [ "$task" = shell ]; then
    "$pwsh" -NoLogo -NoProfile -File ./build.ps1 Build "${@:2}"
    exec "$pwsh" -NoLogo -NoExit -Command 'Import-Module ./out/module/VersionManager'
fi
exec "$pwsh" -NoLogo -NoProfile -File ./build.ps1 "$@"
