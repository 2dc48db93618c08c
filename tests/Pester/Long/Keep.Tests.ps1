# Kept and pruned versions of an application without data. The tests build on each other.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $quick = @{ Node = $nodes; ObserveSec = 0; MinimumSample = 0; MaxLatencyRatio = 1000; InformationAction = 'Ignore' }

    # One line, if all nodes agree.
    function Get-Summary([string] $Name) {
        $nodes | ForEach-Object { (Get-AppVersion $Name -Node $_ | ForEach-Object { "$($_.Version) $($_.State)" }) -join ', ' } |
            Select-Object -Unique
    }

    function Remove-Application([string] $Name) {
        foreach ($version in Get-AppVersion $Name -Node $nodes[0] | Where-Object State -EQ Running | Sort-Object IsDefault) {
            $null = $nodes | Stop-AppVersion $Name $version.Version -Force `
                -Accept Access, Loss, WrongResult -DrainSec 0 -WarningAction Ignore
        }
    }
}

Describe 'A web server with -Keep' -Tag Long {
    BeforeAll {
        function New-Site([string] $Version) {
            $files = @{ 'run.sh' = "#!/bin/sh`n[ -z `"`$BROKEN`" ] && exec busybox httpd -f -p 7661`n"; 'index.html' = $Version }
            $with = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/7660'; upstream = 7661 } }
            New-TestRelease kept-site $Version $files $with
        }

        function Assert-Served([string] $Version, [scriptblock] $Action) {
            $get = { param($address) curl -fsS --noproxy '*' -m 30 "http://${address}:7660/" }
            $clients = Invoke-VmTestClient $fleet.Hosts $get -During $Action -IntervalMilliseconds 50
            Write-Information "Requests: $($clients.Succeeded)" -InformationAction Continue
            $clients.Errors | Should -BeNullOrEmpty
            $fleet.Hosts | ForEach-Object { & $get $_.Address | Should -Be $Version }
        }

        $null = Invoke-AppUpgrade (New-Site '1.0') @quick -Keep 2
    }

    AfterAll { Remove-Application kept-site }

    It 'keeps two versions, and prunes the others and one that was rolled back' {
        Assert-Served '6.0' {
            '2.0', '3.0', '4.0' | ForEach-Object { Invoke-AppUpgrade (New-Site $_) @quick -Keep 2 }
            { Invoke-AppUpgrade (New-Site '5.0') @quick -Keep 2 -Gate { $false } } | Should -Throw -ErrorId 'RolloutFailed,*'
            (Invoke-AppUpgrade (New-Site '6.0') @quick -Keep 2).Message | Should -BeLike '*Kept: 3.0, 4.0. Pruned: 2.0, 5.0.'
        }

        Get-Summary kept-site | Should -Be '3.0 Available, 4.0 Available, 5.0 Withdrawn, 6.0 Running'
        Invoke-TestNode 0 'cd /var/lib/vmproxy; echo $(ls releases/kept-site) $(ls guests/kept-site)' |
            Should -Be '3.0 4.0 6.0 3.0 4.0 6.0'
        $last = (Get-AppRollout kept-site -Node $nodes).Id
        (Invoke-AppUpgrade (New-Site '6.0') @quick -Keep 2).Id | Should -Be $last
    }

    It 'changes nothing if the kept version does not start on one node' {
        $null = Set-AppSetting kept-site BROKEN yes -Node $nodes[1] -WarningAction Ignore
        Assert-Served '6.0' {
            { $nodes | Undo-AppUpgrade kept-site -Force -ErrorAction Stop } | Should -Throw '*4.0 did not start*'
        }
        $null = Remove-AppSetting kept-site BROKEN -Node $nodes[1] -Confirm:$false -WarningAction Ignore

        Get-Summary kept-site | Should -Be '3.0 Available, 4.0 Available, 5.0 Withdrawn, 6.0 Running'
    }

    It 'stops nothing while a node is down, and finishes after its reboot' {
        $outage = { if ($_.Phase -eq 'Canary') { Stop-TestNode 2 } }
        try {
            $null = Invoke-AppUpgrade (New-Site '7.0') @quick -Gate $outage -FailureBudget 1 -Keep 2 -WarningVariable warned
            "$warned" | Should -BeLike '*Pruning waits for*'
        }
        finally { Restore-TestNode 2 }
        Wait-Until { (Get-AppVersion kept-site -Node $nodes[2] | Where-Object IsDefault).Version -eq '7.0' } -Because 'it follows'
        (Get-AppVersion kept-site 4.0 -Node $nodes[2]).State | Should -Be Available

        $null = $nodes | Resume-AppRollout kept-site

        Get-Summary kept-site | Should -Be '4.0 Available, 5.0 Withdrawn, 6.0 Available, 7.0 Running'
    }

    It 'goes back to each kept version, and then gives advice that works' {
        $null = curl -s --noproxy '*' -m 30 -d write "http://$($fleet.Hosts[0].Address):7660/"
        { $nodes[0] | Undo-AppUpgrade kept-site -Force -ErrorAction Stop } | Should -Throw '*must also be started on*'
        Assert-Served '6.0' { $nodes | Undo-AppUpgrade kept-site -Force -WarningAction Stop }
        Assert-Served '4.0' { $nodes | Undo-AppUpgrade kept-site 6.0 -Force }
        { $nodes | Undo-AppUpgrade kept-site 4.0 -Force -ErrorAction Stop } | Should -Throw '*beside it with Publish-AppVersion*'

        Assert-Served '1.0' {
            Publish-AppVersion (New-Site '1.0') -Node $nodes | Wait-AppUpgrade
            $nodes | Undo-AppUpgrade kept-site 4.0 -Force
        }
    }
}
