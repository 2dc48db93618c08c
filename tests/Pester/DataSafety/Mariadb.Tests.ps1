# Debian 12's MariaDB as apt installs it, under clients: its import, a switch to Debian 13's and back, its package's scripts, and
# the export of a later version to the same unit. The host then serves for Test-VmCutover.

Describe "Debian's mariadb.service" -Tag DataSafety {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryFile module/testbed/VersionManager.Testbed.psd1)
        Import-Module (Get-RepositoryScript clients/VersionManager.Clients.psm1)
        Import-TestedModule
        $null = curl --silent --fail --head --max-time 20 http://deb.debian.org/debian/dists/trixie/InRelease
        $isOffline = $LASTEXITCODE -ne 0
        $machine = New-VmTestbed -Name "mariadb-$PID" -Nodes 1 -Systemd -Temporary
        $node = $machine | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $on = @{ Node = $node; Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
        # A testbed reaches no other host, so apt goes through SSH.
        $tunnel = Start-Process ssh -PassThru '-qN', '-R', 1080, '-i', $machine.KeyFile,
            '-o', "UserKnownHostsFile=$($machine.KnownHostsPath)", "root@$($machine.Address)"
        . "$PSScriptRoot/MariadbJobs.ps1"
        Initialize-HostJob
        # The testbed lacks the package's aliases, and a container image keeps packages from starting their services.
        $null = Invoke-Host $machine @'
rm -f /etc/apt/sources.list.d/*
echo 'deb http://deb.debian.org/debian bookworm main' >/etc/apt/sources.list
echo 'deb http://127.0.0.1:1/vendor bookworm main' >/etc/apt/sources.list.d/vendor.list
echo 'Acquire::Retries "0"; Acquire::http::Proxy::deb.debian.org "socks5h://127.0.0.1:1080";' >/etc/apt/apt.conf.d/proxy
ln -s /lib/systemd/system/mariadb.service /etc/systemd/system/mysql.service
[ ! -e /usr/sbin/policy-rc.d ] || mount --bind /bin/true /usr/sbin/policy-rc.d
sed -i 's/^bind-address.*/bind-address = 0.0.0.0/' /etc/mysql/mariadb.conf.d/50-server.cnf
mkdir /var/lib/disk /run/userdb
echo '{"userName": "roaming", "uid": 61234}' >/run/userdb/roaming.user
sed -i 's/^passwd:.*/passwd: files systemd/' /etc/nsswitch.conf
systemctl daemon-reload
systemctl enable --quiet --now mariadb
'@
        $root = @{ Node = $machine; Command = 'mariadb -N --default-character-set=utf8mb4' }
        $web = @{ Node = $machine; Command = 'runuser -u www-data -- mariadb -N' }
        $null = Invoke-Sql $root "CREATE USER shop IDENTIFIED BY 'secret'",
            (Get-Content (Get-RepositoryScript cutover/mysql/schema.sql) -Raw),
            "CREATE TABLE words (word text, FULLTEXT (word)) ENGINE MyISAM SELECT _utf8mb4 x'4772c3b6c39f65' AS word",
            "CREATE TABLE users (id int KEY, token binary(3) NOT NULL DEFAULT '', raw varbinary(9) DEFAULT x'ff00',
                kind enum('a') DEFAULT 'a') CHARSET binary",
            'CREATE SCHEMA app; CREATE TABLE app.t (n int PRIMARY KEY); SET GLOBAL max_connections = 222',
            "GRANT ALL ON app.* TO 'www-data'@localhost IDENTIFIED VIA unix_socket"
        . "$PSScriptRoot/Access.ps1"
        $access = New-AccessTest $machine mysql 3306 /run/mysqld/mysqld.sock
        $schemas = Invoke-Sql $root 'SHOW DATABASES'
        $settings = "SELECT CONCAT_WS(' ', @@collation_server, @@max_connections, @@log_bin + 0)"
        $demo = [pscustomobject]@{ Application = 'mysql'; Folder = "$TestDrive"; Client = $null; TimeoutSeconds = 120 }

        function Skip-Offline { if ($isOffline) { Set-ItResult -Skipped -Because "Debian 13's packages cannot be reached" } }

        # The first line is the server's series.
        function Get-Server {
            (Invoke-Sql $root "USE shop; SELECT SUBSTRING_INDEX(@@version, '.', 2); SELECT @@collation_server, @@sql_mode;
                SHOW CREATE TABLE lists; SELECT HEX(word) FROM words") -replace 'AUTO_INCREMENT=\d+ '
        }
        $before = Get-Server

        # Runs a command that replaces the server while the clients work. They are suspended between such stages.
        function Invoke-Stage([string] $Name, [scriptblock] $Command) {
            Set-WorkloadStage $demo "before $Name"
            Wait-Workload $demo
            Set-WorkloadStage $demo $Name -Switches 1
            & $Command
            Set-WorkloadStage $demo "after $Name"
            Wait-Workload $demo
            Suspend-Workload $demo
        }

        function Wait-Cleanup {
            Wait-Until { (Get-AppTraffic db -Node $node).Cutover.State -ne 'Running' } -TimeoutSeconds 120 `
                -Because 'the switch is cleaned up'
        }

        function Invoke-PackageUpgrade {
            $null = Invoke-Host $machine 'export DEBIAN_FRONTEND=noninteractive; scripts=/var/lib/dpkg/info/mariadb-server
                export DPKG_MAINTSCRIPT_NAME=postinst DPKG_MAINTSCRIPT_PACKAGE=mariadb-server DPKG_MAINTSCRIPT_ARCH=all
                { $scripts.preinst upgrade 1:10.11.1; $scripts.postinst configure 1:10.11.1; } 2>&1'
        }
    }

    AfterAll {
        $env:MYSQL_PWD = $null
        if ($demo.Client) { $demo.Client.Process.Kill() }
        if ($tunnel) { $tunnel.Kill() }
        $node | Disconnect-VmNode
        Remove-VmTestbed -Name "mariadb-$PID"
    }

    It 'runs none of the programs that its user owns as root' {
        $null = Invoke-Host $machine @'
mkdir -p /var/lib/own/bin /etc/systemd/system/mariadb.service.d; cd /var/lib/own/bin
cp /usr/sbin/mariadbd .
for name in mariadb my_print_defaults; do
    printf '#!/bin/sh\nid -un >>/var/lib/own/users\nexec /usr/bin/%s "$@"\n' $name | install /dev/stdin $name
done
chown -R mysql /var/lib/own
printf '[Service]\nExecStart=\nExecStart=/var/lib/own/bin/mariadbd\n' >/etc/systemd/system/mariadb.service.d/own.conf
systemctl daemon-reload; systemctl restart mariadb
mariadb -e "INSTALL SONAME 'auth_pam'; CREATE USER staff IDENTIFIED VIA unix_socket OR pam, roaming IDENTIFIED VIA unix_socket"
'@
        try {
            Import-AppVersion db 1.0 -Recipe mysql -Unit mysql -Path "$TestDrive/own" -WhatIf @on -WarningVariable said `
                -Accept Access, WrongResult 6>$null
            $script:planned = [string[]]$said
        }
        finally {
            $null = Invoke-Host $machine 'rm /etc/systemd/system/mariadb.service.d/own.conf; systemctl daemon-reload
                mariadb -e "DROP USER staff, roaming; UNINSTALL PLUGIN pam"
                systemctl restart mariadb; mariadb -e "SET GLOBAL max_connections = 222"'
        }

        Invoke-Host $machine 'sort -u /var/lib/own/users' | Should -Be mysql
    }

    It "has a plan that names the accounts that depend on the host's login services" {
        $planned -match 'ExternalLogin' | Should -BeLike '*: staff.*'
        $planned -match 'PeerUserUnknown' | Should -BeLike '*: roaming.*'
    }

    It 'has a plan that names the files and folders that it loses' {
        $planned -match 'UnitPathNotShared' -replace '.* access to (\S+)\. .*', '$1' |
            Should -Be /var/spool, /var/lib/guarded, /var/lib/guarded/in
        "$planned" | Should -Not -BeLike '*LogFileStops*'
        $null = Invoke-Remedy $planned FilesNeedSharedFolder
    }

    It 'is imported by its alias, and its clients log in at the socket as before' {
        $endpoint = @{ address = $machine.Address; port = 3306; store = 'n1'; options = @{ password = 'secret' } }
        Start-Workload $demo $endpoint -IdleMilliseconds 400
        Wait-Workload $demo
        $warnings = Invoke-Stage import {
            $null = Import-AppVersion db 1.0 -Recipe mysql -Unit mysql -Path "$TestDrive/db" @on -WarningVariable said `
                -Accept UnitPathNotShared 6>$null
            $said
        }

        "$warnings" | Should -BeLike '*BinaryLogStarts*'
        Invoke-Sql $web 'INSERT app.t VALUES (1); CREATE FUNCTION app.f () RETURNS int RETURN 1', $settings |
            Should -Be 'utf8mb4_general_ci 222 1'
        Assert-Access $access
    }

    It "exchanges files in its unit's folder and in the remedy's" {
        Assert-FileExchange /var/lib/exports
        Assert-FileExchange /var/lib/reports
    }

    It 'keeps its error log, and its slow log through logrotate' {
        $null = Wait-Until -Because 'the error log has the second start' {
            (Invoke-Host $machine 'grep "ready for connections" /var/log/mysql/error.log').Count -gt 1
        }
        Invoke-LogRotation

        Assert-SlowLog
    }

    It "keeps the recipe's login private, despite the data folder's default ACL" {
        Invoke-Host $machine 'cd /var/lib/mysql/.vmproxy; stat -c %a login tmp' | Should -Be 600, 700
    }

    It "is not exported while its guest has linked the recipe's login to another application's" {
        $null = Invoke-Host $machine 'install -d -o mysql /var/lib/other; cd /var/lib/mysql/.vmproxy; mv login /var/lib/other
            setpriv --reuid mysql ln -s /var/lib/other/login login'
        try { { Export-AppVersion db -WhatIf @on } | Should -Throw '*login is a symbolic link*UntrustedLink*' }
        finally { $null = Invoke-Host $machine 'mv /var/lib/other/login /var/lib/mysql/.vmproxy' }
    }

    It "is restarted by the package's scripts, which start no second server" {
        $servers = Invoke-Host $machine 'pgrep -x mariadbd'

        Invoke-PackageUpgrade

        # The suspended clients reconnect once.
        Set-WorkloadStage $demo 'package upgrade' -Switches 1
        Wait-Workload $demo
        Suspend-Workload $demo
        Invoke-Host $machine 'pgrep -x mariadbd' | Should -Not -Be $servers
        Invoke-Host $machine 'pgrep -cx mariadbd' | Should -Be 1
        Invoke-Sql $web 'INSERT app.t VALUES (2); SELECT * FROM app.t' | Should -Be 1, 2
    }

    It 'gets no release of a Debian suite that does not exist' {
        Assert-OneError DistributionFailed New-AppRelease {
            New-AppRelease "$TestDrive/db-2" db 2.0 -From "$TestDrive/db" -Distribution trixy -BuildNode $node
        }

        "$TestDrive/db-2" | Should -Not -Exist
    }

    It "gets a release of Debian 13's server, without being touched" {
        Skip-Offline
        $release = New-AppRelease "$TestDrive/db-2" db 2.0 -From "$TestDrive/db" -Distribution trixie -BuildNode $node `
            -MigrationStart Manual -ErrorAction Stop -WarningVariable warnings 3>$null

        "$warnings" | Should -BeLike '*left out: vendor.list*'
        Get-Content "$TestDrive/db-2/my.cnf" | Should -Be (Get-Content "$TestDrive/db/my.cnf")
        Invoke-Host $machine 'find /var/lib/vmproxy -maxdepth 1 -name "distribution.*"' | Should -BeNullOrEmpty
        Get-Server | Should -Be $before
        $null = $release | Publish-AppVersion -Node $node | Wait-AppUpgrade -ErrorAction Stop 6>$null
    }

    It "switches to Debian 13's server with a physical copy" {
        Skip-Offline
        $script:messages = Invoke-Stage switch { Switch-AppVersion db 2.0 -MaxPause 0:03:00 @on -WarningVariable all 6>&1; $all }

        # Only the plan of a physical copy says so.
        "$messages" | Should -BeLike '*At the end, commits wait briefly*'
        "$messages" | Should -Not -BeLike '*CopyIsLogical*'
        Get-Server | Should -Be (@('11.8') + ($before | Select-Object -Skip 1))
        Assert-Access $access
    }

    It "keeps running through the scripts of the older package" {
        Skip-Offline
        $servers = Invoke-Host $machine 'pgrep -x mariadbd'

        Invoke-PackageUpgrade

        Invoke-Host $machine 'pgrep -x mariadbd' | Should -Be $servers
    }

    It "is backed up by the plan's command" {
        Skip-Offline
        $command = "$messages" -replace '(?s).*run: (Invoke-VmGuest .*?) \[BackupNeedsNewProgram\].*', '$1'
        $command | Should -BeLike 'Invoke-VmGuest db 2.0 *'
        $null = Invoke-Sql $root 'CREATE TABLE app.after_switch (n int KEY)'

        $command = $command.Replace('NODE', $node.Name).Replace('backup.xb', "$TestDrive/backup.xb")
        & ([scriptblock]::Create($command)) 2>$null

        bash -c "cd '$TestDrive' && mkdir backup && mbstream -x -C backup <backup.xb"
        "$TestDrive/backup/app/after_switch.frm" | Should -Exist
        Get-Content "$TestDrive/backup/*backup_info" | Select-String '^tool_version = 11\.8\.' | Should -HaveCount 1
        $null = Invoke-Sql $root 'DROP TABLE app.after_switch'
    }

    It 'is not exported while the host has the older package' {
        Skip-Offline
        { Export-AppVersion db @on } | Should -Throw '*version 11.8*HostVersionDiffers*'
    }

    It 'goes back by replication, also after logrotate' {
        Skip-Offline
        Invoke-LogRotation
        Wait-Until { (Get-AppTraffic db -Node $node).RollbackReady } -TimeoutSeconds 180 -Because '10.11 follows'
        $messages = Invoke-Stage back { Switch-AppVersion db 1.0 -MaxPause 0:03:00 @on 6>&1 }

        "$messages" | Should -BeLike '*catches up by replication*'
        Assert-SlowLog
        Get-Server | Should -Be $before
        Assert-Access $access
    }

    It "is rolled back with a full copy into the package's own data directory" {
        Skip-Offline
        Wait-Cleanup
        $null = Invoke-Stage 'second switch' { Switch-AppVersion db 2.0 -MaxPause 0:03:00 @on 6>$null }
        Wait-Cleanup
        $null = Set-AppSetting db MYSQL_FULL_COPY yes -Node $node 3>$null
        try { $null = Invoke-Stage 'full rollback' { Undo-AppUpgrade db 2.0 -MaxPause 0:03:00 @on 6>$null } }
        finally { $null = Remove-AppSetting db MYSQL_FULL_COPY -Node $node -Force 3>$null }

        Get-Server | Should -Be $before
        # The package has made this folder. In a testbed, it is in the lower layer of an overlay.
        Invoke-Host $machine 'cd /var/lib/mysql; ls .vmproxy/replaced/mysql/global_priv.frm shop/lists.ibd' | Should -HaveCount 2
        Invoke-Sql $web 'SELECT * FROM app.t' | Should -Be 1, 2
    }

    It 'lists the sessions that a switch will close' {
        $null = Set-AppFolder db Disk /var/lib/disk -Node $node
        Copy-Item "$TestDrive/db" "$TestDrive/db-3" -Recurse
        $null = New-AppRelease "$TestDrive/db-3" db 3.0 -Recipe mysql -MigrationStart Manual -Force |
            Publish-AppVersion -Node $node | Wait-AppUpgrade -TimeoutSeconds 180 -ErrorAction Stop 6>$null
        $null = Invoke-Host $machine 'systemd-run --quiet --uid www-data mariadb -e "SELECT SLEEP(600)"'
        $sleepers = "SELECT id FROM information_schema.processlist WHERE user = 'www-data'"
        Wait-Until { Invoke-Sql $root $sleepers } -Because 'it sleeps'

        $plan = Get-SwitchPlan db 3.0 $node

        $plan | Should -Match 'will be closed:[\s\S]*\b1 from local \(mysql, user www-data\)'
        $plan | Should -Match 'will be closed:[\s\S]*\b\d from 10\.77\.\d+\.254 \((\w+, )?user shop\)'
    }

    It "shows a later version's files to the host's backup" {
        $null = Invoke-Stage 'third switch' { Switch-AppVersion db 3.0 -MaxPause 0:03:00 @on 6>$null }
        Wait-Cleanup
        $null = Invoke-Sql $root 'CREATE TABLE app.latest (n int KEY)'

        Invoke-Host $machine 'runuser -u mysql -- mariadb-backup --backup --user=mysql --target-dir=/tmp/backup 2>/tmp/log &&
            mariadb-backup --prepare --target-dir=/tmp/backup 2>/tmp/log &&
            ls /tmp/backup/app/latest.ibd || tail /tmp/log' | Should -Be /tmp/backup/app/latest.ibd

        Invoke-Sql $web 'DROP TABLE app.latest; SELECT * FROM app.t' | Should -Be 1, 2
    }

    It "gives a later version the imported folder's ACL, and its unit's folder" {
        Invoke-Host $machine 'getfacl -cp /var/lib/mysql/' | Should -Be (Invoke-Host $machine 'getfacl -cp /var/lib/mysql.1.0')
        Invoke-Host $machine 'getfacl -cp /var/lib/mysql/' | Should -Contain default:user:backup:r-x
        Assert-FileExchange /var/lib/exports
    }

    It 'is not exported while a MEMORY table has a row' {
        $null = Invoke-Sql $root 'CREATE TABLE app.cache (n int KEY) ENGINE MEMORY SELECT 1 AS n'

        try { { Export-AppVersion db -WhatIf @on } | Should -Throw '*ENGINE = InnoDB*MemoryTable*' }
        finally { $null = Invoke-Sql $root 'DROP TABLE app.cache' }
    }

    It 'gets a later version back, with its data and settings, and keeps the old data aside' {
        # As Debian 13's file does.
        $null = Invoke-Host $machine "sed -i '/^character-set-server\|^collation-server/d' /etc/mysql/*.conf.d/50-server.cnf"
        $null = Invoke-Sql $root 'INSERT app.t VALUES (3)'

        $warnings = Invoke-Stage export { $null = Export-AppVersion db @on -WarningVariable said 6>$null; $said }

        $warnings | Should -BeNullOrEmpty
        Invoke-Host $machine 'systemctl is-active mariadb; systemctl is-enabled mariadb' | Should -Be 'active', 'enabled'
        Invoke-Sql $web $settings, 'SELECT @@datadir; SELECT * FROM app.t' |
            Should -Be 'utf8mb4_general_ci 222 0', '/var/lib/mysql/', 1, 2, 3
        Invoke-Sql $root "SHOW DATABASES; SELECT user FROM mysql.user WHERE user = 'vmproxy'" | Should -Be $schemas
        Invoke-Host $machine 'cd /var/lib; ls mysql/debian-*.flag mysql.1.0/app/t.ibd' |
            Should -Be 'mysql.1.0/app/t.ibd', 'mysql/debian-10.11.flag'
        Assert-Access $access
    }

    It 'has kept every acknowledged write' {
        Assert-History (Complete-Workload $demo)
    }

    It 'then belongs to its package again' {
        $servers = Invoke-Host $machine 'systemctl show --property MainPID mariadb'

        Invoke-PackageUpgrade

        Invoke-Host $machine 'systemctl show --property MainPID mariadb' | Should -Not -BeIn $servers, 'MainPID=0'
        Invoke-Sql $web 'SELECT * FROM app.t' | Should -Be 1, 2, 3
    }

    It 'passes Test-VmCutover' {
        $null = Invoke-Host $machine 'systemctl stop mariadb'
        $env:MYSQL_PWD = "$(New-Guid)"
        $environment = @{ MYSQL_BIN = '/usr/bin'; MYSQL_ROOT_PASSWORD = $env:MYSQL_PWD; MYSQL_NODE_CONFIG = 'skip_name_resolve' }
        $environment.MYSQL_ROOT_HOST = '%'
        $folders = foreach ($version in '1.0', '2.0') {
            (New-AppRelease "$TestDrive/hooks-$version" hooks $version -Recipe mysql -Environment $environment).Path
        }
        $test = @{
            Initialize = { param($at) mariadb -h $at -u root -e 'CREATE SCHEMA app; CREATE TABLE app.written (n bigint)' }
            Write      = { param($at, $number) mariadb -h $at -u root -e "INSERT app.written VALUE ($number)"; Start-Sleep 0.2 }
            Read       = { param($at) mariadb -h $at -u root -NBe 'SELECT n FROM app.written' }
            Update     = { param($at, $old, $new) mariadb -h $at -u root -e "UPDATE app.written SET n = $new WHERE n = $old" }
            Delete     = { param($at, $number) mariadb -h $at -u root -e "DELETE FROM app.written WHERE n = $number" }
        }

        Assert-CutoverHook $machine $folders $test -Phase check, precopy, deactivate, final, verify, activate, cleanup
    }
}
