# The commands of docs/guides/debian-upgrade.md on a stock Debian 12 virtual machine, while clients write to all three servers.
# Each test continues from the one before.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryScript clients/VersionManager.Clients.psm1)
    $page = "$PSScriptRoot/../../../docs/guides/debian-upgrade.md"
    $folder = (New-Item -ItemType Directory "/var/tmp/vm-stock-$PID/n1").FullName
    $at = [pscustomobject]@{
        Folder = $folder; Address = '127.0.0.1'; SshPort = Get-FreePort; KeyFile = "$folder/id_ed25519"
        KnownHostsPath = "$folder/known_hosts"; Name = 'n1'; UserName = 'root'
    }
    $ssh = '-F', "$TestDrive/home/.ssh/config", '-o', 'BatchMode=yes', '-o', 'ConnectTimeout=60', 'n1'
    $password, $ports = 'a-long-password', @{ 5432 = Get-FreePort; 3306 = Get-FreePort; 6379 = Get-FreePort; 80 = Get-FreePort }
    $login = @{ Node = $at; Environment = 'LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive' }

    # The servers listen only on loopback, so the clients come through SSH.
    function Connect-Host {
        Wait-Until -TimeoutSeconds 3000 -Because 'the host boots' {
            (ssh @ssh 'systemctl is-system-running --wait' 2>$null) -in 'running', 'degraded' -or (Start-Sleep 2)
        }
        $forwards = $ports.Keys | ForEach-Object { '-L', "127.0.0.1:$($ports[$_]):127.0.0.1:$_" }
        $script:tunnel = Start-Process ssh ('-qN', '-R', '1080' + $forwards + $ssh) -PassThru
        Wait-Until { ss -Hltn "sport = :$($ports[80])" } -TimeoutSeconds 120 -Because 'the tunnel is open'
    }

    function Restart-Host {
        $null = Invoke-Host @login 'systemd-run --on-active=1 systemctl reboot'
        # The shared connection may not notice the reboot.
        Get-Item "$folder.ssh-*" | ForEach-Object { ssh -F /dev/null -S $_ -O exit n1 2>$null }
        $script:tunnel.WaitForExit(1800000) | Should -BeTrue
        Connect-Host
    }

    # MediaWiki uses MariaDB's Unix socket, whose clients get an error in an export's pause.
    function Invoke-Stage([string] $Name, [scriptblock] $Action, [int] $Switches, [switch] $Faults) {
        foreach ($demo in $workloads) {
            Set-WorkloadStage $demo $Name -Switches $Switches -Faults:($Faults -or $demo.Application -eq 'mediawiki')
        }
        & $Action | Out-Host
        foreach ($demo in $workloads) { Wait-Workload $demo -Requests ($demo.Application -eq 'mediawiki' ? 1 : 3) }
        if (-not $Switches) { return }
        # Otherwise the checker could not tell this switch from the next.
        $stores = $workloads | Where-Object Application -NE mediawiki
        foreach ($demo in $stores) { Set-WorkloadStage $demo "after $Name" }
        foreach ($demo in $stores) { Wait-Workload $demo -Requests 11 }
    }

    function Get-ServerVersion {
        Invoke-Host @login 'runuser -u postgres -- psql -XAtc "SHOW server_version" | cut -d. -f1
            mariadb -Ne "SELECT @@version" | cut -d. -f1,2; redis-cli INFO | sed -n "s/^redis_version:\(.\..\).*/\1/p"'
    }

    function Get-Setting {
        Invoke-Host @login 'runuser -u postgres -- psql -XAt shop -c "SHOW ssl" -c "SHOW fsync" -c "SHOW TimeZone" \
                -c "SHOW listen_addresses" -c "SELECT datcollate FROM pg_database" \
                -c "SELECT md5(string_agg(name || ip, name ORDER BY ip)) FROM names"
            mariadb -Ne "SELECT @@collation_server, @@sql_mode, @@bind_address, @@innodb_flush_log_at_trx_commit, @@read_only"
            for name in save appendonly; do redis-cli CONFIG GET $name; done'
    }

    ssh-keygen -q -t ed25519 -N '' -f $at.KeyFile
    $packages = 'runc,nftables,rsync,mediawiki,apache2,libapache2-mod-php,php-mysql',
        '"postgresql postgresql-15-ip4r mariadb-server redis-server"'
    $machine = Start-Process ($env:VM_STOCK_HOST ?? "$PSScriptRoot/debian/stock-vm.sh") (@($folder, $at.SshPort) + $packages) `
        -PassThru
    # Emulation is slow. The tables are too small for a physical copy to be chosen.
    $guide = Start-TestGuide -Path $page -Hosts $at -Folder $TestDrive -Order 1, 2, 3, 4, 3, 5, 6 -Setup ($env:VM_STOCK_SETUP + '
        $ConfirmPreference = "None"; $ProgressPreference = "SilentlyContinue"
        $PSDefaultParameterValues = @{
            "*:MaxPause" = "0:02:00"; "*port-AppVersion:TimeoutSec" = 300
            "New-AppRelease:StartupTimeoutSec" = 900; "Wait-AppUpgrade:TimeoutSec" = 1800
        }
        $null = [Console]::In.ReadLine(); Install-VmNode -Node n1; Set-AppSetting db POSTGRES_COPY_METHOD physical -Node n1')
    Connect-Host
    foreach ($name in 'postgresql', 'mysql') {
        Get-Content (Get-RepositoryScript "cutover/$name/schema.sql") | ssh @ssh "cat >/tmp/$name.sql"
    }
    Get-Content "$PSScriptRoot/debian/applications.sh" | ssh @ssh 'cat >/tmp/applications.sh'
    $null = Invoke-Host @login "bash /tmp/applications.sh $password"
    $guide.Process.StandardInput.WriteLine()
    $settings = Get-Setting

    $workloads = foreach ($name in 'postgresql', 'mysql', 'redis', 'mediawiki') {
        $demo = [pscustomobject]@{
            Application = $name; Folder = (New-Item -ItemType Directory "$TestDrive/$name").FullName
            Client      = $null; TimeoutSeconds = 900
        }
        $endpoint = @{
            address = '127.0.0.1'; port = $ports[@{ postgresql = 5432; mysql = 3306; redis = 6379; mediawiki = 80 }[$name]]
            store   = $name; options = $name -eq 'redis' ? @{} : @{ password = $password }
        }
        $isWiki = $name -eq 'mediawiki'
        Start-Workload $demo $endpoint -Adapter ($isWiki ? 'mediawiki.Pages' : "$name.Store") -RequestTimeoutSeconds 400 `
            -IntervalMilliseconds ($isWiki ? 20000 : 2000)
        $demo
    }
    foreach ($demo in $workloads) { Wait-Workload $demo -Requests ($demo.Application -eq 'mediawiki' ? 1 : 11) }
}

AfterAll {
    foreach ($process in @($workloads | ForEach-Object { $_.Client.Process }) + $guide.Process, $script:tunnel, $machine) {
        if ($process) { $process.Kill($true) }
    }
    Remove-Item (Split-Path $folder) -Recurse -Force
}

Describe 'The guide to Debian 13' -Tag Long {
    It 'imports the servers as apt installed them' {
        Invoke-Stage import { Invoke-GuideBlock $guide } -Switches 1 -Faults

        Get-ServerVersion | Should -Be '15', '10.11', '7.0'
        Get-Setting | Should -Be $settings
    }

    It 'makes the releases, and switches to them with physical copies' {
        Invoke-Stage release { Invoke-GuideBlock $guide }
        Invoke-Stage switch { Invoke-GuideBlock $guide } -Switches 1

        Get-ServerVersion | Should -Be '17', '11.8', '8.0'
        Get-Setting | Should -Be $settings
    }

    It 'rolls back' {
        Invoke-Stage rollback { Invoke-GuideBlock $guide } -Switches 1

        Get-ServerVersion | Should -Be '15', '10.11', '7.0'
        Get-Setting | Should -Be $settings
    }

    It 'switches again, and serves without an error while the host is upgraded' {
        Invoke-Stage again { Invoke-GuideBlock $guide } -Switches 1
        Invoke-Stage upgrade {
            Invoke-GuideBlock $guide
            $null = Invoke-Host @login ([regex]::Match((Get-Content $page -Raw), '(?s)```sh\n(.*?)```').Groups[1].Value)
            # The extension's new package, and MediaWiki's own upgrade.
            $null = Invoke-Host @login 'apt-get install postgresql-17-ip4r
                a2dismod -q php8.2; a2enmod -q php8.4; systemctl restart apache2
                php /usr/share/mediawiki/maintenance/run.php update --quick'
        }

        Invoke-Host @login 'cut -d. -f1 /etc/debian_version; pgrep -cx mariadbd; pgrep -cx redis-server
            pgrep -cf "^postgres.*checkpointer"' | Should -Be 13, 1, 1, 1
        Get-ServerVersion | Should -Be '17', '11.8', '8.0'
    }

    It 'serves again after a reboot' {
        Invoke-Stage reboot { Restart-Host } -Faults

        Get-ServerVersion | Should -Be '17', '11.8', '8.0'
    }

    It "leaves Debian 13's own services, which start with the host" {
        Invoke-Stage export { Invoke-GuideBlock $guide } -Switches 1 -Faults
        Invoke-Stage plain { Restart-Host } -Faults

        Invoke-Host @login 'systemctl is-active postgresql@17-db mariadb redis-server; ! pgrep vmproxy; ! command -v vmproxy' |
            Should -Be active, active, active
        Get-ServerVersion | Should -Be '17', '11.8', '8.0'
        Get-Setting | Should -Be $settings
        Invoke-Host @login 'redis-cli CONFIG GET protected-mode; redis-cli CONFIG GET bind' |
            Should -Be protected-mode, yes, bind, '127.0.0.1 -::1'
        Invoke-Host @login 'runuser -u postgres -- /usr/lib/postgresql/17/bin/pg_amcheck --install-missing --heapallindexed shop
            mariadb-check --all-databases --silent' | Should -BeNullOrEmpty
    }

    It 'has every acknowledged write of <_>' -ForEach 'postgresql', 'mysql', 'redis', 'mediawiki' {
        $demo = $workloads | Where-Object Application -EQ $_
        $pages = {
            if ($demo.Application -ne 'mediawiki') { return }
            $titles = Invoke-Host @login 'mariadb wiki -Ne "SELECT page_title FROM page JOIN revision ON rev_id = page_latest"'
            @{ Store = 'mediawiki'; Items = @($titles -like 'Order_*' -replace '\D') }
        }
        $report = Complete-Workload $demo -Stored $pages
        $report.Stages | Format-Table | Out-Host
        Assert-History $report
    }
}
