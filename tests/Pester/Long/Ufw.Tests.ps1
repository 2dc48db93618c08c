# Two hosts with Debian's ufw, and the commands that Test-VmNode prints for it.

Describe 'A host with ufw' -Tag Long {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryFile module/testbed/VersionManager.Testbed.psd1)
        Import-TestedModule
        $machines = New-VmTestbed -Name "ufw-$PID" -Nodes 2 -Temporary
        # These would change settings and load modules of the whole machine.
        $null = Invoke-Host $machines 'sed -i "s/^\(IPT_SYSCTL\|IPT_MODULES\)=.*/\1=/" /etc/default/ufw
            ufw allow 22/tcp; ufw --force enable'
        $nodes = $machines | Connect-VmNode
        $null = $nodes | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -WarningAction Ignore
        $n1, $n2 = $machines

        function Get-Advice([object] $Node) {
            @((Test-VmNode -Node $Node).Detail) -match 'Let them pass' -replace '.*Let them pass: '
        }

        function Test-Client { 'PONG' -eq (timeout 2 redis-cli -h $n1.Address PING) }
    }

    AfterAll {
        $nodes | Disconnect-VmNode
        Remove-VmTestbed -Name "ufw-$PID"
    }

    It 'names the remedy when a guest cannot boot without those commands' {
        $null = New-Item -ItemType Directory "$TestDrive/idle"
        $null = New-AppRelease "$TestDrive/idle" idle 1.0 '/usr/bin/sleep', '1000' | Publish-AppVersion -Node $nodes[0]

        Wait-Until -TimeoutSeconds 90 -Because 'the boot times out' {
            (Get-AppUpgrade idle -Node $nodes[0]).Reason -like '*did not boot*firewall*Test-VmNode*'
        }
    }

    It 'needs no further rule after the printed commands' {
        foreach ($index in 0, 1) { $null = Invoke-Host $machines[$index] (Get-Advice $nodes[$index]) }

        Wait-Until { -not ($nodes | ForEach-Object { Get-Advice $_ }) } -TimeoutSeconds 60 -Because 'the daemons read the rules'
    }

    It "lets ufw's own rules decide about a guest's clients" {
        $null = New-Item -ItemType Directory "$TestDrive/cache"
        $start = '/usr/bin/redis-server', '--protected-mode', 'no', '--save', '""'
        $null = New-AppRelease "$TestDrive/cache" cache 1.0 $start -Port tcp/6379 |
            Publish-AppVersion -Node $nodes | Wait-AppUpgrade -ErrorAction Stop 6>$null
        Test-Client | Should -BeFalse

        $null = Invoke-Host $n1 'ufw allow from 192.0.2.1 to any port 6379 proto tcp'
        Test-Client | Should -BeFalse

        $null = Invoke-Host $n1 'ufw allow 6379/tcp; ufw disable; ufw --force enable'
        Test-Client | Should -BeTrue
    }

    It 'carries the traffic between guests in the kernel' {
        $ping = @{ Application = 'cache'; Version = '1.0'; Node = $nodes[0]; Command = 'redis-cli', '-h', $n2.Address, 'PING' }

        Wait-Until -TimeoutSeconds 60 -Because 'a connection arrives at a version port' {
            Invoke-VmGuest @ping | Should -Be PONG
            (Invoke-Host $n2 'iptables-save -c | grep ctorigdstport') -notmatch '^\[0:'
        }
    }
}
