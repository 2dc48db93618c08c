<#
.SYNOPSIS
    Imports a service of each recipe with a build, and archives what that leaves on the host as a fixture for later builds.
.DESCRIPTION
    NAME-host/host.tar.xz has the host's units, the servers' configuration and data, and the daemon's state and releases, as
    they are after a shutdown. The recipes' program is left out. RECIPE.txt has what a client read after the import.
    Run it as root in a new pwsh, with Debian's servers and micromamba.
.EXAMPLE
    pwsh tests/StoredFiles/New-StoredHost.ps1 -Build ./out -Name (git rev-parse --short=7 HEAD)
#>
[CmdletBinding()]
param(
    # The out folder of the build.
    [Parameter(Mandatory)] [string] $Build,
    # The release's name.
    [Parameter(Mandatory)] [string] $Name
)

$ErrorActionPreference = 'Stop'
$scratch = [IO.Directory]::CreateTempSubdirectory('vm-stored-').FullName
$env:XDG_DATA_HOME = $scratch
$env:VM_FLEET_KEY = "$scratch/fleet.pem"
Import-Module "$Build/module/VersionManager/VersionManager.psd1"
Import-Module "$PSScriptRoot/../../module/testbed/VersionManager.Testbed.psd1"
. "$PSScriptRoot/RecipeData.ps1"
$target = (New-Item -ItemType Directory "$PSScriptRoot/$Name-host" -Force).FullName
$major = Get-DebianPostgresqlVersion
$units = @{ redis = 'redis-server'; postgresql = "postgresql@$major-main"; etcd = 'etcd'; mysql = 'mysql' }
$machine = New-VmTestbed "stored-$Name" -Nodes 1 -Systemd -Temporary
try {
    $node = $machine | Connect-VmNode
    $null = $node | Install-VmNode -DaemonPath "$Build/vmproxy/vmproxy"
    $null = Invoke-VmTestbedCommand $machine @"
set -e; cd /; export LC_ALL=C
rm -rf /etc/postgresql/* /var/lib/postgresql/* /var/lib/redis/* /var/lib/etcd/* /var/lib/mysql
printf '%s\n' 'bind 0.0.0.0' 'requirepass $password' '$($servers.redis.Files.Values)' >>/etc/redis/redis.conf
echo ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2379 | xargs -n 1 >/etc/default/etcd
pg_createcluster --quiet --locale C.UTF-8 --port 5432 -o listen_addresses='*' -o work_mem=8MB $major main -- --no-sync
echo 'host all all all scram-sha-256' >>/etc/postgresql/$major/main/pg_hba.conf
systemctl daemon-reload
systemctl enable --quiet --now redis-server etcd postgresql
systemctl start $($units.postgresql)
runuser -u postgres -- psql -Xqc "ALTER ROLE postgres PASSWORD '$password'"
$($servers.mysql.Prepare)
install -d -o mysql -g mysql /var/lib/mysql
"@
    $null = Invoke-HostScript -Node $machine -Path "$PSScriptRoot/../../scripts/cutover/mysql/start-host.sh" -Variable @{
        NUMBER = 1; LITERAL = "'$password'"; PROGRAMS = Get-ProgramFolder mysql 1.0; CONFIG = "$($servers.mysql.Files.Values)"
    }
    foreach ($recipe in $servers.Keys) {
        Invoke-StoredClient $recipe $machine.Address fill
        Import-AppVersion $recipe 1.0 -Recipe $recipe -Unit $units[$recipe] -Node $node -Path "$scratch/$recipe" -Force
        Invoke-StoredClient $recipe $machine.Address read | Set-Content "$target/$recipe.txt"
    }
    $null = Invoke-VmTestbedCommand $machine @'
set -e; cd /
systemctl stop vmproxy vmproxy-guests
tar --create --sparse --sort=name --file /tmp/host.tar --exclude vmrecipe --exclude 'vmproxy*.service' \
    --exclude var/lib/vmproxy/recipes \
    etc/systemd/system etc/redis etc/postgresql etc/default/etcd etc/mysql-demo.cnf \
    var/lib/redis var/lib/postgresql* var/lib/etcd var/lib/mysql var/lib/vmproxy
'@
    Invoke-Tool xz -9 "$($machine.Folder)/tmp/host.tar"
    Copy-Item "$($machine.Folder)/tmp/host.tar.xz" $target
}
finally {
    Remove-VmTestbed "stored-$Name"
    Remove-Item $scratch -Recurse -Force
}
