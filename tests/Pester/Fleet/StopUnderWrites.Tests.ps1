# Debian's Redis is upgraded and its old version stopped while redis-cli keeps adding keys over one connection.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $root = Resolve-Path "$PSScriptRoot/../../.."
    $writers = [Collections.Generic.List[hashtable]]::new()

    # Adds a key every 10 ms. The reply is the key's name, so the output lists exactly the acknowledged writes.
    function Start-Writer([string] $Address) {
        $script = "local key = 'key:' .. table.concat(redis.call('TIME'), '.'); redis.call('SET', key, key); return key"
        $file = Join-Path $TestDrive ([guid]::NewGuid())
        $shell = 'exec redis-cli -h "$1" -r 30000 -i 0.01 EVAL "$2" 0 >"$3" 2>"$3.error"'
        $process = [Diagnostics.Process]::Start('sh', [string[]]('-c', $shell, 'sh', $Address, $script, $file))
        $writers.Add(@{ Process = $process; File = $file; Address = $Address })
        $null = Wait-Until { redis-cli -h $Address DBSIZE } -Is { [int]$_ -gt 10 } -Because 'the client writes'
    }

    function Assert-NoKeyLost([hashtable] $Writer) {
        $Writer.Process.WaitForExit(10000) | Should -BeTrue -Because 'the client notices that it was disconnected'
        $keys = @(Get-Content $Writer.File)
        $keys.Count | Should -BeGreaterThan 50
        $values = $keys | ForEach-Object { "GET $_" } | redis-cli -h $Writer.Address
        $lost = [Collections.Generic.HashSet[string]]::new([string[]]$keys)
        $lost.ExceptWith([string[]]$values)
        $lost.Count | Should -Be 0 -Because "all $($keys.Count) keys were acknowledged"
    }
}

Describe 'Stopping Redis under a long-lived connection' -Tag Integration {
    AfterEach {
        foreach ($writer in $writers) { $writer.Process.Kill() }
        $writers.Clear()
        # Other tests need the port.
        foreach ($version in '1.0', '2.0') {
            $null = Stop-AppVersion $application $version -Node $fleet.Nodes -SkipMigration -DrainSec 0 -Force `
                -Accept Access, Loss, WrongResult `
                -WarningAction Ignore
        }
    }

    It 'loses no key with a hook that copies missing keys' {
        $application = 'written'
        $files = @{
            'redis.conf' = "bind 0.0.0.0`nprotected-mode no`ndir /var/lib/cache`nappendonly yes`n"
            'migrate.sh' = Get-Content "$root/scripts/cutover/redis/copy-missing-keys.sh" -Raw
        }
        $with = @{
            Start = '/usr/bin/redis-server', 'redis.conf'; Port = 'tcp/6379'; State = '/var/lib/cache'
            MigrateHook = './migrate.sh'; Environment = @{ ACCEPT_FINDINGS = 'CopyMissesWrites' }
        }
        $address = $fleet.Hosts[0].Address
        Publish-TestVersion (New-TestRelease $application 1.0 $files $with) $application 1.0
        foreach ($each in $fleet.Hosts) { Start-Writer $each.Address }
        $null = 'RPUSH "a \"list\"\n\xff" one two', 'SET expiring soon EX 900' | redis-cli -h $address
        Publish-TestVersion (New-TestRelease $application 2.0 $files $with) $application 2.0
        $writers.Process.HasExited | Should -Not -Contain $true

        # The second node drains by itself, through a firewall flush and a crash of its daemon.
        $null = Stop-AppVersion $application 1.0 -Node $fleet.Nodes[1] -NoWait -Confirm:$false
        $null = Invoke-TestNode 1 'nft flush ruleset; kill -KILL $(pgrep -f "^/usr/local/bin/vmproxy serve")'
        Restore-TestNode 1
        $null = Stop-AppVersion $application 1.0 -Node $fleet.Nodes[0, 2] -Confirm:$false
        $null = Wait-Until { (Get-AppVersion $application 1.0 -Node $fleet.Nodes[1]).State } -Is { $_ -eq 'Obsolete' } `
            -Because 'the restarted daemon completes the stop'

        foreach ($writer in $writers) { Assert-NoKeyLost $writer }
        'LRANGE "a \"list\"\n\xff" 0 -1' | redis-cli -h $address | Should -Be one, two
        [int](redis-cli -h $address TTL expiring) | Should -BeGreaterThan 0
    }

    It 'loses no key with the Sentinel sample' {
        $application = 'watched'
        $with = Import-PowerShellDataFile "$root/samples/Programs/sentinel.psd1"
        $with.Environment = @{ ACCEPT_FINDINGS = 'CopyMissesWrites' }
        $files = @{ hosts = ($fleet.Hosts | ForEach-Object Address) -join "`n" }
        foreach ($file in Get-ChildItem "$root/samples/Programs/sentinel/*.sh") { $files[$file.Name] = Get-Content $file -Raw }
        Publish-TestVersion (New-TestRelease $application 1.0 $files $with) $application 1.0
        Start-Writer $fleet.Hosts[0].Address
        Publish-TestVersion (New-TestRelease $application 2.0 $files $with) $application 2.0
        $writers[0].Process.HasExited | Should -BeFalse

        $null = Stop-AppVersion $application 1.0 -Node $fleet.Nodes -DrainSec 2 -Confirm:$false

        Assert-NoKeyLost $writers[0]
    }
}
