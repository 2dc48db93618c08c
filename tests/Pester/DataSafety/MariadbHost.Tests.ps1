# Debian's MariaDB as apt installs it: the import, its package's scripts, and the export of a later version to the same unit.
# The tests continue each other.

Describe "Debian's mariadb.service" -Tag DataSafety {
    BeforeAll {
        . "$PSScriptRoot/../Recipes/SystemdHost.ps1"
        Start-SystemdHost
        # This machine's own databases are left out. The testbed lacks the package's aliases.
        $null = Invoke-Host 'rm -rf /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql /run/mysqld
            ln -s /lib/systemd/system/mariadb.service /etc/systemd/system/mysql.service; systemctl daemon-reload
            mariadb-install-db --user=mysql --skip-test-db; touch /var/lib/mysql/debian-10.11.flag; systemctl start mariadb'
        # A container image keeps packages from starting their services.
        $null = Invoke-Host '[ ! -e /usr/sbin/policy-rc.d ] || mount --bind /bin/true /usr/sbin/policy-rc.d'

        function Invoke-Sql([string] $Query, [string] $User = 'root') {
            "$(-split (Invoke-Host "runuser -u $User -- mariadb -Ne '$Query'"))"
        }

        function Invoke-PackageUpgrade {
            $null = Invoke-Host 'export DEBIAN_FRONTEND=noninteractive; scripts=/var/lib/dpkg/info/mariadb-server
                { $scripts.preinst upgrade 1:10.11.1; $scripts.postinst configure 1:10.11.1; } 2>&1'
        }

        $null = Invoke-Sql 'CREATE SCHEMA app; CREATE TABLE app.t (n int PRIMARY KEY); SET GLOBAL max_connections = 222;
            GRANT ALL ON app.* TO `www-data`@localhost IDENTIFIED VIA unix_socket'
        $settings = 'SELECT @@collation_server, @@max_connections, @@log_bin'
    }

    AfterAll { Stop-SystemdHost }

    It 'is imported by its alias, and its clients log in at the socket as before' {
        Import-Unit db -Recipe mysql -Unit mysql | Should -BeLike '*BinaryLogStarts*'

        Invoke-Sql "INSERT app.t VALUES (1); CREATE FUNCTION app.f () RETURNS int RETURN 1; $settings" www-data |
            Should -Be 'utf8mb4_general_ci 222 1'
    }

    It "keeps running through the package's scripts, which start no second server" {
        $servers = Invoke-Host 'pgrep -x mariadbd'

        Invoke-PackageUpgrade

        Invoke-Host 'pgrep -x mariadbd' | Should -Be $servers
        Invoke-Sql 'INSERT app.t VALUES (2); SELECT * FROM app.t' www-data | Should -Be '1 2'
    }

    It 'gets a later version back, with its data and settings, and keeps the old data aside' {
        $null = Invoke-Host 'mkdir /var/lib/disk'
        $null = Set-AppFolder db Disk /var/lib/disk -Node $Node
        Copy-Item "$TestDrive/db" "$TestDrive/db-2" -Recurse
        $null = New-AppRelease "$TestDrive/db-2" db 2.0 -Recipe mysql -MigrationStart Manual -Force |
            Publish-AppVersion -Node $Node
        $null = Wait-AppUpgrade db 2.0 -Node $Node -TimeoutSeconds 180 -ErrorAction Stop 6>$null
        $null = Invoke-Host 'systemd-run --quiet --uid www-data mariadb -e "SELECT SLEEP(20)"'
        Wait-Until { Invoke-Sql 'SELECT id FROM information_schema.processlist WHERE user = "www-data"' } -Because 'it sleeps'
        Get-SwitchPlan db 2.0 $Node | Should -Match 'will be closed:\s+1 from local \(mysql, user www-data\)'
        Switch-Version db 2.0
        # As Debian 13's file does.
        $null = Invoke-Host "sed -i '/^character-set-server\|^collation-server/d' /etc/mysql/mariadb.conf.d/50-server.cnf"
        $null = Invoke-Sql 'INSERT app.t VALUES (3)'

        $null = Export-AppVersion db @On -WarningVariable warnings 6>$null

        $warnings | Should -BeNullOrEmpty
        Invoke-Host 'systemctl is-active mariadb; systemctl is-enabled mariadb' | Should -Be 'active', 'enabled'
        Invoke-Sql "$settings, @@datadir; SELECT * FROM app.t" www-data |
            Should -Be 'utf8mb4_general_ci 222 0 /var/lib/mysql/ 1 2 3'
        Invoke-Sql 'SHOW DATABASES; SELECT user FROM mysql.user WHERE user = "vmproxy"' |
            Should -Be 'app information_schema mysql performance_schema sys'
        Invoke-Host 'cd /var/lib; ls mysql/debian-*.flag mysql.1.0/app/t.ibd' |
            Should -Be 'mysql.1.0/app/t.ibd', 'mysql/debian-10.11.flag'
    }

    It 'then belongs to its package again' {
        $servers = Invoke-Host 'systemctl show --property MainPID mariadb'

        Invoke-PackageUpgrade

        Invoke-Host 'systemctl show --property MainPID mariadb' | Should -Not -BeIn $servers, 'MainPID=0'
        Invoke-Sql 'SELECT * FROM app.t' www-data | Should -Be '1 2 3'
    }
}
