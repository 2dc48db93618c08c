# What the scenarios of vmcompose share. The functions use the caller's $machine, whose project is in /root/shop.

Import-Module (Join-Path $PSScriptRoot '../../VersionManager.Testing')
Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
Import-Module (Get-RepositoryScript 'compose/VersionManager.Compose.psm1')
Import-TestedModule
$password = 'se''cret $x "y'

function Invoke-Project([string] $Command) { Invoke-Host $machine "mkdir -p /root/shop; cd /root/shop; $Command" }

# Returns the output of a command that may fail, and last its exit status.
function Invoke-Failing([string] $Command) { (Invoke-Project "$Command 2>&1 && echo 0 || echo `$?") -join "`n" }

# Writes compose.yaml. The database has the volume at the place that its image expects, unless $Mount says otherwise.
function Write-Project([string] $Tag, [string] $Volume = 'pgdata', [string] $Mount, [string] $Database, [string] $Rest) {
    if (-not $Mount) { $Mount = $Tag -eq '18' ? '/var/lib/postgresql' : '/var/lib/postgresql/data' }
    $folder = New-Item "$($machine.Folder)/root/shop" -ItemType Directory -Force
    Set-Content "$folder/.env" "TAG=$Tag"
    Set-Content "$folder/db.env" 'POSTGRES_USER=shop'
    Set-Content "$folder/password" $password
    Set-Content "$folder/compose.yaml" @"
services:
  db:
    image: postgres:`${TAG}
    restart: unless-stopped
    env_file: db.env
    secrets: [password]
    volumes: ["${Volume}:$Mount"]
    healthcheck: { test: [CMD, pg_isready, -U, shop, -h, 127.0.0.1], interval: 1s, retries: 60 }
$($Database -replace '(?m)^', '    ')
$(if ($Database -notmatch 'environment') { '    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/password }' })
$Rest
volumes: { pgdata: {} }
secrets: { password: { file: password } }
"@
}

function Invoke-Query([string] $Sql) {
    Set-Content "$($machine.Folder)/tmp/query.sql" $Sql
    Invoke-Project 'docker exec -i shop-db-1 psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -U shop shop </tmp/query.sql' |
        Where-Object { $_ -notmatch '^(WARNING|DETAIL|HINT): ' }
}

function Get-Major { Invoke-Query "SELECT current_setting('server_version_num')::int / 10000" }

function Start-Database {
    Invoke-Project 'docker compose up --detach --wait db 2>&1' | Out-Null
    Invoke-Query @'
CREATE TABLE written (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY);
CREATE TABLE words (word text PRIMARY KEY);
INSERT INTO words SELECT (ARRAY['a', 'B', 'ä', '_z'])[i % 4 + 1] || i FROM generate_series(1, 2000) i;
CREATE UNLOGGED TABLE cache AS SELECT 7 AS value;
'@
}

function Remove-Project {
    # A failed test may have left one suspended. The host has its own process ids.
    Invoke-Project 'pkill -KILL -f ''vmcompose (upgrade|finish|_[r]ecover)'' || :'
    # Its containers with --rm now remove themselves, and docker rm fails for one that has begun to.
    Invoke-Project 'timeout 120 sh -c "until docker ps -aq | xargs -r docker rm -fv; do sleep 0.2; done"
        docker network prune -f' | Out-Null
    Invoke-Project 'docker volume ls -q | xargs -r docker volume rm' | Out-Null
    Invoke-Project 'rm -rf /root/shop /var/lib/vmcompose/*; nft flush ruleset bridge'
}

# Containers, rules, pinned names, files and objects of the database that an upgrade has left.
function Get-Remnant([string] $Volume = '/root/docker/volumes/shop_pgdata/_data') {
    Invoke-Project @"
docker ps -aq --filter label=versionmanager.compose.role; nft list tables | grep vmcompose || :
grep -l vmcompose /root/docker/containers/*/hosts || :; ls -d /var/lib/vmcompose/* 2>/dev/null || :
find $Volume -name '*vmcompose*' -o -name '.s.PGSQL*'; grep -rl vmcompose --include='*.conf' --include=PG_VERSION $Volume || :
"@
    Invoke-Query @'
SELECT name FROM (
    SELECT rolname FROM pg_roles UNION SELECT datname FROM pg_database UNION SELECT nspname FROM pg_namespace
    UNION SELECT slot_name FROM pg_replication_slots UNION SELECT pubname FROM pg_publication
    UNION SELECT subname FROM pg_subscription UNION SELECT evtname FROM pg_event_trigger
) names (name) WHERE name ~ 'vmproxy'
'@
}

function Wait-Follower {
    $null = Wait-Until -TimeoutSeconds 120 -Because 'the old version follows' {
        (Invoke-Project 'vmcompose status db') -match 'is quick'
    }
}

function Get-Container { Invoke-Project 'docker ps -q --filter status=running --filter label=versionmanager.compose.role' }

# Starts vmcompose, and returns when it has suspended itself at a point of the upgrade.
function Start-Suspended([string] $Point, [string] $Arguments, [string] $Variables) {
    Set-Content "$($machine.Folder)/tmp/suspended.sh" @"
env --default-signal $Variables VMCOMPOSE_SUSPEND_AT=$Point vmcompose $Arguments &
echo `$! >/tmp/vmcompose.pid
wait `$!
echo `$?
"@
    Invoke-Project @'
rm -f /tmp/vmcompose.pid; setsid --fork flock --close /tmp/vmcompose.lock sh /tmp/suspended.sh >/tmp/vmcompose.log 2>&1
until [ -s /tmp/vmcompose.pid ]; do sleep 0.1; done
end=$(($(date +%s) + 300))
until grep -q '^State:.T' /proc/$(cat /tmp/vmcompose.pid)/status; do
    [ "$(date +%s)" -lt $end ] || { echo 'vmcompose did not get there in 300 s.' >&2; kill -9 $(cat /tmp/vmcompose.pid); }
    [ -e /proc/$(cat /tmp/vmcompose.pid) ] || { cat /tmp/vmcompose.log >&2; exit 1; }; sleep 0.1
done
'@
}

# Returns its output, and last its exit status.
function Resume-Suspended {
    Invoke-Project 'kill -CONT $(cat /tmp/vmcompose.pid) 2>&- || :'
    (Invoke-Project 'flock -w 300 /tmp/vmcompose.lock cat /tmp/vmcompose.log') -join "`n"
}
