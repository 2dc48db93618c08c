# The driver's functions for a server that starts as a service of the host (see ../README.md).

function Start-MysqlHost {
    param([pscustomobject] $Demo)
    foreach ($number in 1..$Demo.Nodes) {
        $null = Invoke-HostScript -Node $Demo.Hosts[$number - 1] -Path (Join-Path $PSScriptRoot 'start-host.sh') -Variable @{
            NUMBER = $number; LITERAL = $Demo.Driver.Literal; PROGRAMS = Get-DemoProgram -Demo $Demo -Version 1.0
            CONFIG = @(Get-Content (Join-Path $PSScriptRoot 'my.cnf')) + $Demo.Driver['Options'] -join "`n"
            GTIDS = $Demo.Driver['Topology'] ? '' : 'yes'
        }
        # Initializing a data directory takes seconds, so the next host gets this one's.
        $empty = Join-Path $Demo.Hosts[$number - 1].Folder 'tmp/mysql-empty.tar'
        if ($number -lt $Demo.Nodes) { Move-Item $empty (Join-Path $Demo.Hosts[$number].Folder 'tmp') }
        else { Remove-Item $empty }
    }
    Initialize-MysqlService -Demo $Demo
    'mysql'
}

# Logs in at the host's socket. One of the settings comes from my.cnf, and the other from SET GLOBAL.
function Assert-MysqlHost {
    param([pscustomobject] $Demo, [version] $Version, [pscustomobject[]] $Node = $Demo.Hosts)
    $client = "$($Demo.Driver.Client) --no-defaults --socket=/run/mysqld/mysqld.sock"
    $query = 'SELECT LEFT(@@version, 3), @@sort_buffer_size, @@max_connections, @@server_id'
    foreach ($at in $Node) {
        $found = -split (Invoke-VmTestbedCommand $at "$client -Ne '$query'")
        $wanted = "$($Version -eq '1.0' ? '8.0' : '8.4') 524288 222 $($Demo.Hosts.IndexOf($at) + 1)"
        if ("$found" -ne $wanted) { throw "$($at.Name) has the version and settings '$found' instead of '$wanted'." }
    }
}

function Get-MysqlInode {
    param([pscustomobject] $Demo)
    Invoke-VmTestbedCommand $Demo.Hosts "find /var/lib/mysql* /var/lib/disk -name samples.ibd -printf '%i\n' 2>/dev/null | sort"
}

function Invoke-MysqlHandover {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSReviewUnusedParameter', 'Demo', Justification = 'Every driver gets it.')]
    param([pscustomobject] $Demo, [scriptblock] $Command)
    & $Command
}
