# A fleet of a recent release gets this build's daemon, one node at a time and under load. './build.sh compat' repeats
# the steps on three nodes, with a native build of any commit and with its module.

Describe 'A fleet of <_>' -Tag DataSafety -ForEach abdca0c4, ccea9d24, b53150a4 {
    BeforeAll {
        $root = Convert-Path "$PSScriptRoot/../../.."
        Import-Module "$root/tests/Compat/VersionManager.Compat.psm1"
    }

    It 'keeps its guests, requests and writes while its daemons are replaced' {
        git -C $root cat-file -e $_ 2>$null
        if ($LASTEXITCODE -ne 0) { Set-ItResult -Skipped -Because "the git history of this checkout lacks $_" }
        $earlier = "$root/out/compat/$_-managed"
        $output = & "$root/tests/StoredFiles/build-release.sh" $_ $earlier 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
        $env:VM_TESTBED_PROGRAMS = "$earlier/vmproxy"

        Invoke-CompatibilityRun -Earlier $earlier -Artifacts "$root/out" -Nodes 2 -MixedSeconds 1 -TimeoutSeconds 240 |
            Select-Object -Last 1 | Should -BeLike 'Passed*'
    }
}

Describe 'A Redis that b53150a4 has imported, behind an input rule' -Tag DataSafety {
    BeforeAll {
        Import-Module "$PSScriptRoot/../VersionManager.Testing"
        Import-Module "$PSScriptRoot/../../../scripts/cutover/VersionManager.Cutover.psm1"
        Import-TestedModule
        . "$PSScriptRoot/RedisHost.ps1"
        function Test-Reachable { (timeout 60 redis-cli -h $Machine.Address -p 6401 PING 2>&1) -eq 'PONG' }
    }

    AfterAll { Stop-RedisHost }

    It 'is warned of, and gets its firewall back from a switch and from a restart' {
        $earlier = Get-Item "$PSScriptRoot/../../../out/compat/b53150a4-managed/vmproxy" -ErrorAction Ignore
        if (-not $earlier) { Set-ItResult -Skipped -Because 'the earlier daemon was not built' }
        $env:VM_TESTBED_PROGRAMS = $earlier.FullName
        Start-RedisHost "$earlier/vmproxy"
        $server = Start-HostServer old 6401 'bind *', 'protected-mode no'
        $null = Invoke-Host $Machine "nft 'add table inet wall; add chain inet wall input { type filter hook input priority 0; }
            add rule inet wall input iifname != lo tcp dport 6401 reject with tcp reset'"
        $null = Import-Server $server

        Invoke-UnderLocalWriter $server {
            $Node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -WarningAction Ignore
            Wait-Until { (Test-VmNode -Node $Node).Detail -like "*'old' bypass*Restart-AppVersion old 1.0*" } `
                -TimeoutSeconds 90 -Because 'the daemon reads the firewall'
            Test-Reachable | Should -BeTrue
            Publish-Successor $server
            Switch-Server old 2.0
            Test-Reachable | Should -BeFalse
            Switch-Server old 1.0
            Restart-AppVersion old 1.0 -ObserveSec 0 @On 6>$null
            Test-Reachable | Should -BeFalse
        }

        { $Node | Install-VmNode -DaemonPath "$earlier/vmproxy" -ErrorAction Stop } | Should -Throw '*guests.json*'
    }

    It 'stays forwarded while only a forward rule restricts it' {
        if (-not $script:Node) { Set-ItResult -Skipped -Because 'the earlier daemon was not built' }
        $null = Invoke-Host $Machine "nft 'flush table inet wall; add chain inet wall f { type filter hook forward priority 0; }
            add rule inet wall f tcp dport 6401 ct state new reject with tcp reset'"

        $null = Restart-AppVersion old 1.0 -ObserveSec 0 @On 6>$null

        Test-Reachable | Should -BeFalse
        Wait-Until { (Test-VmNode -Node $Node).Detail -like '*a forward rule restricts*' } -TimeoutSeconds 90 `
            -Because 'the daemon reads the firewall'
    }
}
