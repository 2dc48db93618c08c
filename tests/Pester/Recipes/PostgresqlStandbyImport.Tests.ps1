# Debian's PostgreSQL on three hosts, as a primary with two standbys, is imported and exported. The tests build on each other.

Describe 'A primary with a synchronous and an asynchronous standby' -Tag Recipes {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
        Import-TestedModule
        $major = Get-DebianPostgresqlVersion
        $hosts = @(New-VmTestbed -Name "standbys-$PID" -Nodes 3 -Systemd -Temporary)
        $nodes = @($hosts | Connect-VmNode)
        $null = $nodes | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        foreach ($number in 1..3) {
            $null = Invoke-HostScript $hosts[$number - 1] (Get-RepositoryScript 'cutover/postgresql/start-member.sh') @{
                NAME = "n$number"; PRIMARY = $hosts[0].Address; PASSWORD = 'secret'; PROGRAMS = "/usr/lib/postgresql/$major/bin"
            }
        }
        $quiet = @{ Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
        $import = $quiet + @{ Application = 'db'; Version = '1.0'; Recipe = 'postgresql'; Port = 5432; Path = "$TestDrive/db" }

        function Invoke-Sql([int] $Index, [string] $Sql) {
            $psql = "timeout 60 setpriv --reuid=postgres /usr/lib/postgresql/$major/bin/psql -XAtq -v ON_ERROR_STOP=1"
            Invoke-VmTestbedCommand $hosts[$Index] "cd /; $psql <<'SQL'`n$Sql`nSQL"
        }

        function Assert-Replicating([string] $Name) {
            $query = "SELECT application_name, sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY 1"
            Wait-Until { "$(Invoke-Sql 0 $query)" -eq 'n2|sync n3|async' } -TimeoutSeconds 60 -Because 'both standbys stream'
            Invoke-Sql 0 "CREATE TABLE $Name ()"
            foreach ($index in 1, 2) {
                Wait-Until { Invoke-Sql $index "SELECT to_regclass('$Name')" } -TimeoutSeconds 60 -Because "$Name is replayed"
            }
        }

        Assert-Replicating started
        # With so many databases, an upgrade needs higher limits, which the standbys must get first.
        Invoke-Sql 0 (1..4 -replace '.+', 'CREATE DATABASE db$0;' -join ' ')
    }

    AfterAll {
        $nodes | Disconnect-VmNode
        Remove-VmTestbed -Name "standbys-$PID"
    }

    It 'is refused without its primary, and without a standby that higher limits would stop' {
        { $nodes[1, 2] | Import-AppVersion @import } | Should -Throw '*it is a standby. Import it with its primary*'
        { $nodes[0, 1] | Import-AppVersion @import } | Should -Throw '*does not import (1)*max_worker_processes = 40*'
        "$TestDrive/db" | Should -Not -Exist
    }

    It 'keeps replicating when the import fails at the primary' {
        # The primary's preparation cannot create this folder.
        $null = Invoke-VmTestbedCommand $hosts[0] 'touch /var/lib/postgresql-db.sockets'

        { $nodes | Import-AppVersion @import 6>$null } | Should -Throw '*the import of db 1.0 failed*'

        (Get-AppVersion db -Node $nodes | Where-Object State -EQ Running).Node | Sort-Object | Should -Be $nodes[1, 2].Name
        Assert-Replicating halfway
        { $nodes[0] | Import-AppVersion @import } | Should -Throw '*release of a cluster*'
    }

    It 'becomes one cluster when the command is repeated' {
        $null = Invoke-VmTestbedCommand $hosts[0] 'rm -f /var/lib/postgresql-db.sockets'

        ($nodes | Import-AppVersion @import 6>$null).Node | Should -Be $nodes[0].Name

        Assert-Replicating imported
        foreach ($index in 0..2) {
            Invoke-Sql $index 'SHOW cluster_name; SHOW wal_level; SHOW max_worker_processes' |
                Should -Be "n$($index + 1)", logical, 40
        }
        Wait-Until -TimeoutSeconds 60 -Because 'each node knows all members' {
            "$(Get-AppTraffic db -Node $nodes | ForEach-Object { $_.Members.Count })" -eq '3 3 3'
        }
        Get-ChildItem "$TestDrive/db" -File | Select-String replicator-password | Should -BeNullOrEmpty
        { $nodes | Import-AppVersion @import } | Should -Throw "*runs 'db' already*"
    }

    It 'is restarted' {
        $null = $nodes | Restart-AppVersion db -ObserveSec 0 @quiet 6>$null
        Assert-Replicating restarted
    }

    It 'does not export a standby whose host has lower limits than the primary' {
        { $nodes[2] | Export-AppVersion db @quiet 6>$null } | Should -Throw '*Export the primary first*'
        Assert-Replicating refused
    }

    It 'returns to its units, the primary first' {
        ($nodes[2, 1, 0] | Export-AppVersion db @quiet 6>$null).Node | Should -Be $nodes[0, 2, 1].Name

        Assert-Replicating exported
        Invoke-VmTestbedCommand $hosts "systemctl is-active postgresql@$major-main" | Should -Be active, active, active
        0..2 | ForEach-Object { Invoke-Sql $_ 'SHOW max_worker_processes' } | Should -Be 8, 8, 8
    }
}
