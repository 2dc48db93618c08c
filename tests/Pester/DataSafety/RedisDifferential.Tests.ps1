# After a switch of the redis recipe, and after a restart, clients read what an unswitched server with the same writes returns.
# Ten seeds share each switch and its settings, and each has its own keys, user and function.

BeforeDiscovery {
    $first, $count = [int]($env:VM_SEED ?? 1), [int]($env:VM_SEED_COUNT ?? 20)
    $groups = $first..($first + $count - 1) | Group-Object { [int][math]::Floor(($_ - 1) / 10) } |
        ForEach-Object { @{ Group = $_.Values[0]; Seeds = @($_.Group) } }
}

BeforeAll {
    . "$PSScriptRoot/RedisNode.ps1"
    Start-RedisNode
    $app = New-RedisApplication
    $declared = 'user app on >first ~* +get'
    '1.0', '2.0' | ForEach-Object { Publish-Cache $app $_ $declared }
    $options = '--port', 0, '--unixsocket', "$TestDrive/reference", '--dir', "$TestDrive", '--logfile', 'log'
    $reference = [Diagnostics.Process]::Start('redis-server', [string[]]($options + -split "--$declared"))
    Wait-Until { Test-Path "$TestDrive/reference" } -Because 'the reference server starts'
    $url = "redis://$($Machine.Address):$($app.Port)"
    $client = Start-DemoPython 'tests.Differential.redis.differential', $url, "unix://$TestDrive/reference"

    function Send-Client([string] $Request) {
        $client.StandardInput.WriteLine($Request)
        $response = $client.StandardOutput.ReadLine() ?? $(throw "The client failed in '$Request'. Its error is above.")
        ConvertFrom-Json $response -AsHashtable
    }

    function Get-Difference([string] $Moment) {
        foreach ($entry in (Send-Client compare).GetEnumerator()) {
            $entry.Value | ForEach-Object { @{ Seed = [int]$entry.Key; Text = "${Moment}: $_" } }
        }
    }
}

AfterAll {
    foreach ($process in $client, $reference) { if ($process) { $process.Kill($true) } }
    Stop-RedisNode
}

Describe 'Redis, forward and back with the settings of group <Group>' -Tag DataSafety -ForEach $groups {
    BeforeAll {
        Send-Client "load $Group $Seeds"
        $differences = foreach ($version in '2.0', '1.0') {
            # Valkey's data returns to Redis by a logical copy in any case.
            Set-RedisCopy $app (($Group + ([version]$version).Major) % 2 ? 'logical' : 'auto')
            Send-Client write
            try { $null = Switch-Cache $app $version }
            finally { $transactions = Send-Client stop }
            Get-Difference "after the switch to $version"
            # Without an append-only file, a restart loses later writes by design.
            if ((Send-Cache $app 'CONFIG GET appendonly') -contains 'no') { $null = Send-Cache $app SAVE }
            Restart-Cache $app $version
            Get-Difference "after the restart of $version"
        }
    }

    It 'seed <_>' -ForEach $Seeds {
        $seed = $_
        $transactions | Should -BeGreaterThan $Seeds.Count -Because 'clients write during the copy'
        ($differences | Where-Object { $_ -and $_.Seed -eq $seed } | ForEach-Object Text) -join "`n" | Should -BeNullOrEmpty
    }
}
