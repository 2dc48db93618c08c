# The topology 'standbys' (see ../README.md): the primary n1, the synchronous standby n2 and the asynchronous standby n3.

function Start-PostgresqlStandbysHost {
    param([pscustomobject] $Demo)
    $primary = $Demo.Driver.Primary = $Demo.Hosts[0]
    $units = foreach ($number in 1..3) {
        Invoke-HostScript -Node $Demo.Hosts[$number - 1] -Path (Join-Path $PSScriptRoot 'start-member.sh') -Variable @{
            NAME = "n$number"; PRIMARY = $primary.Address; PASSWORD = $Demo.Driver.Password
            PROGRAMS = Get-DemoProgram -Demo $Demo -Version 1.0
        }
    }
    Invoke-PostgresqlScript -Demo $Demo -Name 'schema.sql' -Database 'postgres'
    $units[-1]
}

function Get-PostgresqlStandbysRelease {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSReviewUnusedParameter', 'Tree', Justification = 'Every driver gets it.')]
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    $environment = @{ POSTGRES_BIN = Get-DemoProgram -Demo $Demo -Version $Version }
    @{ Recipe = 'postgresql'; Clustered = $true; Environment = $environment }
}

# libpq takes the first server that accepts writes. With n2 first, no client waits for n1 after the failover.
function Get-PostgresqlStandbysEndpoint {
    param([pscustomobject] $Demo)
    $options = @{ password = $Demo.Driver.Password; target_session_attrs = 'read-write' }
    @{ address = "$($Demo.Hosts[1].Address),$($Demo.Hosts[0].Address)"; port = 5432; store = 'cluster'; options = $options }
}

function Invoke-PostgresqlStandbysHandover {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSReviewUnusedParameter', 'Demo', Justification = 'Every driver gets it.')]
    param([pscustomobject] $Demo, [scriptblock] $Command)
    & $Command
}

# Does not wait: the new standbys must have been streaming before the pause.
function Assert-PostgresqlStandbysSwitch {
    param([pscustomobject] $Demo)
    $found = Get-PostgresqlReplication -Demo $Demo
    if ($found -ne (Get-ExpectedReplication -Demo $Demo)) { throw "Right after the switch, the standbys were: '$found'." }
    Write-Done -Demo $Demo "Right after the switch, the standbys are: $found"
}

function Assert-PostgresqlStandbysHost {
    param([pscustomobject] $Demo, [version] $Version)
    $expected = Get-ExpectedReplication -Demo $Demo
    Wait-Condition -Demo $Demo -What "the standbys are: $expected" -Condition {
        (Get-PostgresqlReplication -Demo $Demo) -eq $expected
    }
    $release = ((Invoke-Tool (Join-Path (Get-DemoProgram -Demo $Demo -Version $Version) 'postgres') --version) -split ' ')[2]
    $position = Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Driver.Primary -Query 'SELECT pg_current_wal_flush_lsn()'
    foreach ($node in $Demo.Hosts | Select-Object -Skip $Demo.Hosts.IndexOf($Demo.Driver.Primary)) {
        $on = @{ Demo = $Demo; Node = $node }
        $replayed = "SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '$position'"
        Wait-Condition -Demo $Demo -What "$($node.Name) has replayed $position" -Condition {
            # A new standby may not have replayed the creation of the demo's database yet.
            (Invoke-PostgresqlQuery @on -Query $replayed -Database postgres) -eq 't'
        }
        $queries = "SELECT split_part(current_setting('server_version'), ' ', 1)", 'SHOW work_mem',
            (Get-Content (Join-Path $PSScriptRoot 'digest.sql') -Raw)
        $found, $wanted = "$(Invoke-PostgresqlQuery @on -Query $queries)", "$release 9MB $($Demo.Driver.Digest)"
        if ($found -ne $wanted) { throw "$($node.Name) has the version, work_mem and data '$found' instead of '$wanted'." }
    }
}

# Cuts the primary's power, promotes n2 and lets n3 follow it, as an operator would.
function Invoke-PostgresqlStandbysFailover {
    param([pscustomobject] $Demo)
    $n2, $n3 = $Demo.Hosts[1, 2] | ForEach-Object { @{ Demo = $Demo; Node = $_ } }
    $follow = {
        param([hashtable] $Server)
        "ALTER SYSTEM SET primary_conninfo = 'host=$($Server.Node.Address) user=replicator'", 'SELECT pg_reload_conf()'
    }
    Stop-DemoNode -Demo $Demo -Index 0
    Write-Done -Demo $Demo 'The primary n1 has lost power'

    # n3 may have received more than n2, and could then not follow it.
    $null = Invoke-PostgresqlQuery @n2 -Query (@("ALTER SYSTEM SET primary_slot_name = ''") + (& $follow $n3))
    Wait-Condition -Demo $Demo -What 'n2 has all that n3 has' -Condition {
        $received = Invoke-PostgresqlQuery @n3 -Query 'SELECT pg_last_wal_receive_lsn()'
        (Invoke-PostgresqlQuery @n2 -Query "SELECT pg_last_wal_receive_lsn() >= '$received'") -eq 't'
    }
    $null = Invoke-PostgresqlQuery @n2 -Query "SELECT pg_create_physical_replication_slot('n3', true)",
        "ALTER SYSTEM SET synchronous_standby_names = 'n3'", 'SELECT pg_reload_conf()', 'SELECT pg_promote()'
    $null = Invoke-PostgresqlQuery @n3 -Query (& $follow $n2)
    $Demo.Driver.Primary, $Demo.Driver.Replication = $n2.Node, 'n3 streaming sync'
    Write-Done -Demo $Demo 'n2 is promoted, and n3 is its synchronous standby'
}

function Get-ExpectedReplication {
    param([pscustomobject] $Demo)
    $Demo.Driver['Replication'] ?? 'n2 streaming sync, n3 streaming async'
}

# Describes the standbys of the active version's primary.
function Get-PostgresqlReplication {
    param([pscustomobject] $Demo)
    $query = "SELECT concat_ws(' ', r.application_name, r.state, sync_state) FROM pg_stat_replication r
        JOIN pg_replication_slots ON active_pid = pid AND slot_type = 'physical' ORDER BY 1"
    (Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Driver.Primary -Query $query) -join ', '
}

function Invoke-PostgresqlQuery {
    param([pscustomobject] $Demo, [pscustomobject] $Node, [string[]] $Query, [string] $Database = 'shop')
    $arguments = @('-XAtq', '--set=ON_ERROR_STOP=1') + ($Query -replace '^', '--command=')
    Invoke-PostgresqlClient -Demo $Demo -Address $Node.Address -Database $Database -Program psql -ArgumentList $arguments
}
