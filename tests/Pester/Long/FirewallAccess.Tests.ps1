# The access test behind each firewall, after the commands that Test-VmNode prints for it.

BeforeDiscovery {
    $ufw = @{
        Enable = 'ufw allow 22/tcp; ufw --force enable'
        Open   = 'ufw allow to ADDRESS port PORT proto tcp'; Close = 'ufw delete allow to ADDRESS port PORT proto tcp'
    }
    $hosts = @(
        @{
            Name   = 'nftables'
            Enable = "nft 'add table inet own; add set inet own open { type inet_service; elements = { 22 }; }
                add chain inet own forward { type filter hook forward priority 0; policy drop; }
                add chain inet own input { type filter hook input priority 0; policy drop; }
                add rule inet own input ct state established,related accept; add rule inet own input iif lo accept
                add rule inet own input tcp dport @open accept'"
            Open   = 'nft add element inet own open { PORT }'; Close = 'nft delete element inet own open { PORT }'
        }
        $ufw + @{ Name = 'ufw' }
        @{
            Name   = 'firewalld'
            Enable = 'systemctl start dbus.socket dbus firewalld'
            Open   = 'firewall-cmd --add-port PORT/tcp'; Close = 'firewall-cmd --remove-port PORT/tcp'
        }
        $ufw + @{ Name = 'ufw on a virtual machine'; IsVirtual = $true }
    )
    $servers = @(
        @{ Recipe = 'redis'; Port = 6379; Unit = 'redis-server'; Socket = '/run/redis/server.sock' }
        @{ Recipe = 'mysql'; Port = 3306; Unit = 'mariadb'; Socket = '/run/mysqld/mysqld.sock' }
        @{ Recipe = 'postgresql'; Port = 5432; Unit = 'postgresql@15-main'; Socket = '/run/postgresql' }
    )
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile module/testbed/VersionManager.Testbed.psd1)
    Import-TestedModule
    . "$PSScriptRoot/../DataSafety/Access.ps1"

    function Start-StockMachine {
        $folder = (New-Item -ItemType Directory "/var/tmp/vm-firewall-$PID").FullName
        $at = [pscustomobject]@{
            Name = 'stock'; Address = '127.0.0.1'; SshPort = Get-FreePort; UserName = 'root'; Folder = $folder
            KeyFile = "$folder/id_ed25519"; KnownHostsPath = "$folder/known_hosts"; Process = $null
            Route = @{ Own = '10.0.2.15'; Source = '10.0.2.2'; Target = '127.0.2.15' }
        }
        ssh-keygen -q -t ed25519 -N '' -f $at.KeyFile
        $at.Process = Start-Process ($env:VM_STOCK_HOST ?? "$PSScriptRoot/debian/stock-vm.sh") -PassThru -ArgumentList $folder,
            $at.SshPort, 'runc,nftables,rsync,ufw', '"postgresql mariadb-server redis-server"', 3306, 5432, 6379, 7077
        $at
    }
}

Describe 'A host with <Name>' -Tag Long -ForEach $hosts {
    BeforeAll {
        if ($IsVirtual) {
            $machine = Start-StockMachine
            Wait-Until -TimeoutSeconds 3000 -Because 'the host boots' {
                try { Invoke-Host $machine 'systemctl is-system-running --wait' } catch { Start-Sleep 5 }
            }
        }
        else {
            $machine = New-VmTestbed -Name "firewall-$PID" -Nodes 1 -Systemd -Temporary
            # ufw would change settings and load modules of the whole machine.
            $null = Invoke-Host $machine 'sed -i "s/^\(IPT_SYSCTL\|IPT_MODULES\)=.*/\1=/" /etc/default/ufw
                rm -rf /etc/postgresql/* /var/lib/postgresql/*; pg_createcluster 15 main --port 5432 --locale C.UTF-8'
        }
        $null = Invoke-Host $machine "$Enable
            printf '%s\n' 'bind *' 'protected-mode no' 'unixsocket /run/redis/server.sock' >>/etc/redis/redis.conf
            sed -i 's/^bind-address.*/skip-name-resolve/' /etc/mysql/mariadb.conf.d/50-server.cnf
            pg_conftool 15 main set listen_addresses '*'"
        $node, $route = ($machine | Connect-VmNode), (Get-AccessRoute $machine)
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') -WarningAction Ignore -ErrorAction Stop
        $on = @{ Node = $node; Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }

        function Get-Advice { @((Test-VmNode -Node $node).Detail) -match 'Let them pass' -replace '.*Let them pass: ' }

        function Set-Rule([string] $Command, [int] $Port) {
            $null = Invoke-Host $machine $Command.Replace('ADDRESS', $route.Own).Replace('PORT', "$Port")
        }

        # QEMU accepts every connection itself, so the host must say whether one has arrived.
        function Test-Reachable([int] $Port) {
            $client = [Net.Sockets.TcpClient]::new()
            try {
                $null = [Threading.Tasks.Task]::WaitAny(@($client.ConnectAsync($route.Target, $Port)), 1000)
                $IsVirtual ? [bool](Invoke-Host $machine "ss -Htn state established sport = :$Port") : $client.Connected
            }
            finally { $client.Dispose() }
        }
    }

    AfterAll {
        if ($node) { $node | Disconnect-VmNode }
        if ($IsVirtual) {
            $machine.Process.Kill($true)
            Remove-Item $machine.Folder -Recurse -Force
        }
        else { Remove-VmTestbed -Name "firewall-$PID" }
    }

    It "keeps the daemon's port closed to other hosts after the printed commands" {
        Wait-Until { Get-Advice } -TimeoutSeconds 90 -Because 'the daemon reads the rules'
        Get-Advice | ForEach-Object { $null = Invoke-Host $machine $_ }

        Wait-Until { -not (Get-Advice) } -TimeoutSeconds 90 -Because 'the daemon reads the rules again'
        Test-Reachable 7077 | Should -BeFalse
    }

    Context 'and <Recipe>' -ForEach $servers {
        BeforeAll {
            $null = Invoke-Host $machine "systemctl restart $Unit"
            Set-Rule $Open $Port
            $access = New-AccessTest $machine $Recipe $Port $Socket

            function Assert-Unchanged {
                Assert-Access $access
                Set-Rule $Close $Port
                try { Test-Reachable $Port | Should -BeFalse } finally { Set-Rule $Open $Port }
                Test-Reachable $Port | Should -BeTrue
            }
        }

        AfterAll { $null = Invoke-Host $machine "systemctl stop $Unit" }

        It 'admits the same clients after an import' {
            $null = Import-AppVersion $Recipe 1.0 -Recipe $Recipe -Unit $Unit -Path "$TestDrive/1.0" -TimeoutSec 300 @on 6>$null

            Assert-Unchanged
            (Test-VmNode -Node $node).Detail | Should -Not -Match 'bypass|firewall'
        }

        It 'admits the same clients after a switch' {
            Publish-CopiedRelease "$TestDrive/1.0" -Recipe $Recipe -Version 2.0 -Node $node
            $null = Switch-AppVersion $Recipe 2.0 @on 6>$null

            Assert-Unchanged
        }

        It 'admits the same clients after a rollback' {
            $null = Undo-AppUpgrade $Recipe 2.0 @on 6>$null

            Assert-Unchanged
        }

        It 'admits the same clients after an export' {
            $null = Export-AppVersion $Recipe -TimeoutSec 300 @on 6>$null

            Assert-Unchanged
        }
    }
}
