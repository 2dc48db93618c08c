# Debian's RQ as the worker of a release. Each job records the version that ran it. The later tests build on the first.

Describe 'An RQ worker <Shape>' -Tag Long -ForEach @(
    @{ Shape = 'alone'; App = 'rq-alone'; Port = 7665; With = @{} }
    @{
        Shape = 'beside a web server'; App = 'rq-web'; Port = 7666
        With = @{ Start = '/bin/busybox', 'httpd', '-f', '-p', '7667'; Port = 'tcp/7667'; Strategy = 'Single' }
    }
) {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $fleet = Get-TestFleet
        $node = $fleet.Nodes[0]
        $queue = $fleet.Hosts[1].Address
        $url = "redis://${queue}:$Port"
        $quick = @{ Node = $node; ObserveSec = 0; InformationAction = 'Ignore' }
        $null = Invoke-TestNode 1 "redis-server --port $Port --protected-mode no --save '' --daemonize yes"

        function New-Worker([string] $Version, [string[]] $Command = ('/usr/bin/rq', 'worker', '--url', $url)) {
            $jobs = @"
import rq
def record(key, waits):
    redis = rq.get_current_job().connection
    if waits:
        redis.set("began", 1)
        redis.blpop("finish", 120)
    redis.rpush(key, "$Version")
"@
            New-TestRelease $App $Version @{ 'jobs.py' = $jobs } ($With + @{ Worker = $Command; StopTimeoutSec = 120 })
        }

        function Invoke-Store { redis-cli -h $queue -p $Port @args }

        function Add-Job([string] $Key, [int] $Count, [bool] $Waits) {
            /usr/bin/python3 -c "import redis, rq
queue = rq.Queue(connection=redis.from_url('$url'))
for _ in range($Count): queue.enqueue('jobs.record', '$Key', $Waits)"
        }

        function Assert-Worker([string] $Version) {
            $key = "$(New-Guid)"
            Add-Job $key 20
            Wait-Until { (Invoke-Store LLEN $key) -eq 20 } -Because 'a worker takes the jobs'
            Invoke-Store LRANGE $key 0 -1 | Should -Be (, $Version * 20)
        }

        $null = Invoke-AppUpgrade (New-Worker '1.0') @quick
    }

    AfterAll {
        Get-AppVersion $App -Node $node | Where-Object State -EQ Running | Sort-Object IsDefault |
            Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0
        Invoke-Store SHUTDOWN
    }

    It 'finishes its job when it is replaced, and takes no other' -Tag Integration {
        Add-Job long 1 $true
        Wait-Until { Invoke-Store GET began } -Because 'the job starts'

        $null = Invoke-AppUpgrade (New-Worker '2.0') @quick -WarningAction Stop

        Assert-Worker '2.0'
        $null = Invoke-Store RPUSH finish now
        Invoke-Store BLPOP long 30 | Should -Be long, '1.0'
        Assert-Worker '2.0'
    }

    It 'returns when a gate fails' {
        { Invoke-AppUpgrade (New-Worker '3.0') @quick -Gate { Assert-Worker '3.0'; $false } } | Should -Throw '*$false*'
        Assert-Worker '2.0'
    }

    It 'returns when the new worker crashes' {
        { Invoke-AppUpgrade (New-Worker '3.0' '/usr/bin/rq', 'misspelt') @quick -BakeSec 60 } | Should -Throw '*crashed*'
        Assert-Worker '2.0'
    }

    It 'runs only in the active version after a daemon restart and a reboot' {
        $null = Install-VmNode $node -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -Force
        Assert-Worker '2.0'
        Stop-TestNode 0
        # Redis would give a job to the dead worker's connection.
        $null = Invoke-Store CLIENT KILL TYPE normal
        Restore-TestNode 0
        Assert-Worker '2.0'
    }

    It 'runs after a restart of its version' {
        $null = Restart-AppVersion $App -Node $node -Confirm:$false
        Assert-Worker '2.0'
    }

    It 'starts in a kept version on rollback' {
        $null = Invoke-AppUpgrade (New-Worker '4.0') @quick -Keep 1
        Assert-Worker '4.0'
        $null = Undo-AppUpgrade $App -Node $node -Force
        Assert-Worker '2.0'
        Invoke-Store ZCARD rq:failed:default | Should -Be 0
    }
}
