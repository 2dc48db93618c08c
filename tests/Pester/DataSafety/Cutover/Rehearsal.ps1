# Test-AppRelease -Rehearse with an application's own hooks, on a node with a small disk. A client writes during every test.

Describe 'A rehearsal' {
    BeforeAll {
        . "$PSScriptRoot/../Rehearsals.ps1"
        $machine, $node = $fleet.Hosts[2], (Get-VmNode $nodes[2])
        Stop-TestNode 2
        $null = Invoke-Host $machine 'mount -t tmpfs -o X-mount.mkdir,size=300m tmpfs /run/small
            cp -aT /var/lib/vmproxy /run/small; mount --bind /run/small /var/lib/vmproxy'
        Restore-TestNode 2
        $older, $newer = '1.0', '2.0' | ForEach-Object {
            Copy-Item "$PSScriptRoot/ledger" "$TestDrive/$_" -Recurse
            $hooks = @{ MigrateHook = 'ledger.py', 'migrate'; VerifyHook = 'ledger.py', 'verify' }
            (New-AppRelease "$TestDrive/$_" ledger $_ ledger.py, serve -Port tcp/7300 -State /var/lib/ledger -Strategy Cutover `
                -MigrationStart Manual @hooks).Path
        }
        Publish-TestVersion $older ledger 1.0 -Node $node.Name

        function Set-Fault([string] $Fault) { $null = Set-AppSetting ledger FAULT $Fault -Node $node 3>$null }

        function Get-RowCount([version] $Version) { [int](Invoke-VmGuest ledger $Version -Node $node ledger.py, count) }

        # Returns the result of a rehearsal that must fail with one error.
        function Get-Failure([hashtable] $With = @{}) {
            $result = Test-AppRelease $newer -Rehearse -Node $node @With -ErrorVariable errors -ErrorAction SilentlyContinue
            $errors.FullyQualifiedErrorId -like 'RehearsalFailed,*' | Should -HaveCount 1
            $result.Passed | Should -BeFalse
            $result
        }
    }

    BeforeEach {
        Set-Fault none
        $rows = Get-RowCount 1.0
        $guest = (Get-VmGuest -Node $node).Pid
        $start = [Diagnostics.ProcessStartInfo]::new("$PSScriptRoot/ledger/write.py", $machine.Address)
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $client = [Diagnostics.Process]::Start($start)
        $client.StandardOutput.ReadLine() | Should -Be started
    }

    AfterEach {
        $client.StandardInput.Close()
        $writes = [int]$client.StandardOutput.ReadToEnd()
        $client.WaitForExit()
        $client.ExitCode | Should -Be 0
        Get-RowCount 1.0 | Should -Be ($rows + $writes)
        (Get-VmGuest -Node $node).Pid | Should -Be $guest
        Get-ShadowLeftover $machine | Should -BeNullOrEmpty
    }

    It 'takes nodes from the pipeline, and runs checks against the copy' {
        $result = $node | Test-AppRelease $newer -Rehearse -ErrorAction Stop -Check {
            Get-RowCount $_.Version | Should -BeGreaterOrEqual ($rows + 100)
            Get-ShadowLeftover $machine | Should -Contain '/var/lib/vmproxy/guests/ledger.shadow'
        }

        $result.Passed, $result.Node, $result.From, $result.Phase | Should -Be $true, $node.Name, '1.0', 'Ready'
        $result.EstimatedPause | Should -BeGreaterThan ([timespan]::Zero)
        $result.DiskBytes | Should -BeGreaterThan 0
        $result.AvailableBytes | Should -BeLessThan 270MB
    }

    It 'catches a migration that drops rows' {
        Set-Fault drop

        $result = Get-Failure

        $result.Phase | Should -Be Verify
        $result.Reason | Should -Match 'The copy has \d+ of \d+ rows'
    }

    It 'catches a source that is too large for a copy' {
        Invoke-VmGuest ledger 1.0 -Node $node -Command sh, -c, 'fallocate -l 160M $VM_STATE/archive'
        try { $result = Get-Failure }
        finally { Invoke-VmGuest ledger 1.0 -Node $node -Command sh, -c, 'rm $VM_STATE/archive' }

        $result.Phase | Should -Be Check
        $result.Reason | Should -Match 'needs about 16\d MB'
    }

    It 'stops a migration that takes the space reserved for real versions' {
        Set-Fault inflate

        $result = Get-Failure @{ ShadowMemory = '1G' }

        $result.Reason | Should -BeLike '*does not fit on the disk*'
        $result.DiskBytes | Should -BeGreaterThan 200MB
    }

    It 'fails with a check that <Name>' -ForEach @(
        @{ Name = 'returns false'; Check = { $false }; Reason = 'Check 1 failed. It returned $false.' }
        @{ Name = 'fails in the guest'; Check = { Invoke-VmGuest ledger 2.0 -Node $_.Node /bin/false }; Reason = 'Check 1 *' }
    ) {
        (Get-Failure @{ Check = $Check }).Reason | Should -BeLike $Reason
    }

    It 'stops a check that takes too long' {
        $check = { Invoke-VmGuest ledger $_.Version -Node $_.Node /bin/sleep, 600 }

        (Get-Failure @{ Check = $check; CheckTimeoutSec = 1 }).Reason | Should -BeLike '*longer than 1 s*'
    }

    It 'ends at Ctrl-C during the copy' {
        Set-Fault hang
        $run = Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $newer, $node.Name
        Wait-ShadowPhase $node.Name Copy

        $run.Stop()

        $run.Result().Output | Should -BeNullOrEmpty
        Wait-Until { -not (Get-AppShadow -Node $node) } -Because 'the removal does not wait for the lease' -TimeoutSeconds 20
    }

    It 'ends at Ctrl-C during a check' {
        $run = Start-InSession -ArgumentList $newer, $node.Name, "$TestDrive/checking" {
            param($path, $node, $marker)
            Test-AppRelease $path -Rehearse -Node $node -Check { $null = New-Item $marker; Start-Sleep 600 }
        }
        Wait-Until { Test-Path "$TestDrive/checking" } -Because 'the check runs' -TimeoutSeconds 120

        $run.Stop()

        $run.Result().Output | Should -BeNullOrEmpty
        Wait-Until { -not (Get-AppShadow -Node $node) } -Because 'the removal does not wait for the lease' -TimeoutSeconds 20
    }

    It 'returns only <Expected> with -Quiet' -ForEach @(
        @{ Fault = 'none'; Expected = $true }
        @{ Fault = 'drop'; Expected = $false }
    ) {
        Set-Fault $Fault

        Test-AppRelease $newer -Rehearse -Node $node -Quiet -ErrorAction Stop | Should -BeExactly $Expected
    }

    It 'does nothing with -WhatIf' {
        $events = @(Get-AppEvent ledger -Node $node).Count

        $run = Invoke-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] -WhatIf } -ArgumentList $newer, $node.Name

        $run.Output + $run.Errors | Should -BeNullOrEmpty
        $run.Lines | Should -BeLike "What if: *a shadow of ledger 2.0*$($node.Name)*"
        Get-AppEvent ledger -Node $node | Should -HaveCount $events
    }
}
