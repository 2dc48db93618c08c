# A part of Etcd.Tests.ps1: the exported cluster coordinates a rollout and a cutover of Redis while clients write. The other
# outcomes of a decision are in ProxyService.Tests/Coordination and in the simulation.

Context 'as the coordinator of its hosts' {
    BeforeAll {
        $port, $tls = 7478, $demo.Driver.Certificates
        $null = Invoke-Tool openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=vmproxy -keyout "$tls/vmproxy.key" `
            -out "$tls/vmproxy.crt" -CA "$tls/ca.crt" -CAkey "$tls/ca.key" -addext 'basicConstraints=CA:FALSE'
        'user add vmproxy:unused', 'role add vmproxy', 'role grant-permission vmproxy --prefix readwrite /vmproxy/',
        'user grant-role vmproxy vmproxy' | ForEach-Object { Send-Member $_ }
        $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
        $coordinator = $daemon + @{
            Coordinator = $machines.ForEach({ "https://$($_.Address):2379" }); CoordinatorCA = "$tls/ca.crt"
            CoordinatorCertificate = "$tls/vmproxy.crt"; CoordinatorKey = "$tls/vmproxy.key"
        }

        function New-Ledger([version] $Version) {
            $folder = New-Item "$TestDrive/ledger-$Version" -ItemType Directory
            Set-Content "$folder/redis.conf" "port $port", 'protected-mode no'
            New-AppRelease $folder ledger $Version -Recipe redis -Port "tcp/$port" -Clustered -MigrationStart Manual `
                -SigningKey $demo.SigningKey
        }

        # Waits for another acknowledged write on each node, then checks that the version has all of them.
        function Assert-Ledger([version] $Version, [int[]] $Member = 0..2) {
            foreach ($machine in $machines[$Member]) {
                $file = "$TestDrive/$($machine.Name).acknowledged"
                $before = @(Get-Content $file).Count
                Wait-Until { @(Get-Content $file).Count -gt $before + 1 } -Because "$($machine.Name) serves" -TimeoutSeconds 90
                $acknowledged = [Collections.Generic.HashSet[string]][string[]](Get-Content $file)
                $acknowledged.ExceptWith([string[]](& redis-cli -h $machine.Address -p $port smembers ledger))
                $acknowledged.Count | Should -Be 0 -Because 'no acknowledged write may be missing'
                (Get-AppTraffic ledger -Node $machine.Name).Active | Should -Be $Version
            }
        }
    }

    AfterAll { foreach ($process in $processes) { $process.Kill($true) } }

    It 'is refused with a forbidden prefix, and the daemon keeps running' {
        $failure = Assert-OneError InstallFailed Install-VmNode -PassThru {
            Install-VmNode $nodes[0] @coordinator -CoordinatorPrefix /other
        }

        "$failure" | Should -BeLike '*Permission denied*/other/*'
        (Get-VmNode $nodes[0]).Coordinator | Should -BeNullOrEmpty
    }

    It 'is installed once, with files that only root can read' {
        (Install-VmNode $nodes @coordinator).Action | Should -Be Configured, Configured, Configured

        (Install-VmNode $nodes[0] @coordinator).Action | Should -Be Unchanged
        (Test-VmNode $nodes[0] | Where-Object Check -EQ Coordinator).Passed | Should -Be $true, $true, $true
        Invoke-Host $machines[0] 'stat -c %a /etc/vmproxy/coordinator/*' | Should -Be 600, 600
    }

    It 'completes a rollout' {
        Publish-TestVersion -Path (New-Ledger 1.0).Path -Application ledger -Version 1.0 -Node $nodes
        foreach ($machine in $machines) {
            $file = New-Item "$TestDrive/$($machine.Name).acknowledged"
            [string[]] $arguments = "$PSScriptRoot/ledger-writer.sh", $machine.Address, $port, $file
            $processes.Add([Diagnostics.Process]::Start('bash', $arguments))
        }

        (Invoke-AppUpgrade (New-Ledger 2.0).Path -Node $nodes -MaxPause 30s -Confirm:$false).State | Should -Be Completed

        Assert-Ledger 2.0
    }

    It 'lets the others commit when the leading node dies, with its member, before it has saved or sent the decision' {
        Wait-Until -Because 'the fleet is idle' -TimeoutSeconds 90 {
            @(Get-AppVersion ledger -Node $nodes | Where-Object State -EQ Running).Count -eq 6 -and
            'Running' -notin (Get-AppTraffic ledger -Node $nodes).Cutover.State
        }
        $null = Invoke-Host $machines[0] "mkdir -p /run/systemd/system/vmproxy.service.d
            printf '%s\n' [Service] Restart=no >/run/systemd/system/vmproxy.service.d/stay-down.conf; systemctl daemon-reload"
        $state, $marker = "$($machines[0].Folder)/var/lib/vmproxy/state/versions.json", "$TestDrive/held"
        [string[]] $arguments = (Get-RepositoryFile 'tests/Faults/hold_write.py'), 'commit', $state, $marker
        $start = [Diagnostics.ProcessStartInfo]::new('python3', $arguments)
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $gate = [Diagnostics.Process]::Start($start)
        try {
            $gate.StandardOutput.ReadLine() | Should -Be armed
            $switch = Start-InSession -ArgumentList (, $nodes) { $args[0] | Switch-AppVersion ledger 1.0 -MaxPause 30s -Force }
            Wait-Until { Test-Path $marker } -Because 'the cutover reaches its commit' -TimeoutSeconds 90
            $null = Invoke-Host $machines[0] 'kill -KILL $(systemctl show --value -p MainPID etcd-2.0 vmproxy)
                systemctl stop etcd-2.0'
        }
        finally { $gate.Kill() }
        Assert-Ledger 1.0 -Member 1, 2

        $null = Invoke-Host $machines[0] 'systemctl start etcd-2.0 vmproxy'

        Assert-Ledger 1.0
        $switch.Result().Errors | Where-Object { $_.Exception.Kind -ne 'ClientsPaused' } | Should -BeNullOrEmpty
        (Send-Member 'get --prefix /vmproxy/ --keys-only') -like '/*' |
            Should -Be "/vmproxy/cutovers/ledger/$($machines[0].Address)", '/vmproxy/rollouts/ledger'
    }

    It 'is removed with its files' {
        $null = Install-VmNode $nodes[0] -NoCoordinator @daemon

        (Get-VmNode $nodes[0]).Coordinator | Should -BeNullOrEmpty
        Invoke-Host $machines[0] 'ls /etc/vmproxy/coordinator' | Should -BeNullOrEmpty
    }
}
