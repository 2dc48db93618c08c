# The mysql recipe on data that we did not write: the schemas of Debian's MediaWiki and Zabbix, and Sakila. No package has Sakila,
# so VM_SAKILA names a folder with its *schema.sql and *data.sql. The tests continue each other.

BeforeDiscovery {
    $noMysql = -not (Get-Command micromamba -ErrorAction Ignore)
    if (-not $env:VM_SAKILA) { Write-Warning 'Sakila is left out, because VM_SAKILA is not set.' }
}

Describe 'The mysql recipe with other people''s schemas' -Tag Long -Skip:$noMysql {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryScript demo/VersionManager.Demo.psm1)
        Import-Module (Get-RepositoryScript cutover/VersionManager.Cutover.psm1)
        Import-TestedModule
        & env -C $TestDrive apt-get download -qq -o APT::Sandbox::User=root mediawiki zabbix-server-mysql
        $files = './usr/share/mediawiki/maintenance/tables-generated.sql', './usr/share/zabbix-server-mysql'
        $packages = Get-Item "$TestDrive/mediawiki_*.deb", "$TestDrive/zabbix-server-mysql_*.deb"
        0, 1 | ForEach-Object { sh -c 'dpkg-deb --fsys-tarfile "$0" | tar -x -C "$1" "$2"' $packages[$_] $TestDrive $files[$_] }
        $demo = New-Demo -Application mysql -Isolation namespace -TimeoutSeconds 300 -Artifacts (Get-RepositoryFile out) `
            -Testbed "mysql-$PID"
        $null = Start-CutoverFleet -Demo $demo
        $null = Publish-DemoRelease -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0)
        $null = Publish-StandbyRelease -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 2.0)
        $on = @{ Application = 'mysql'; Node = $demo.VmNodes; ErrorAction = 'Stop' }
        $switch = $on + @{ MaxPause = '0:01:00'; WarningAction = 'Ignore' }

        Invoke-MysqlQuery $demo "CREATE SCHEMA wiki CHARSET binary; USE wiki;`n$(Get-Content "$TestDrive/$($files[0])" -Raw)"
        # The recipe refuses MyISAM.
        Invoke-MysqlQuery $demo 'ALTER TABLE wiki.searchindex ENGINE = InnoDB'
        $zabbix = 'schema', 'images', 'data' | ForEach-Object { gzip -dc "$TestDrive/$($files[1])/$_.sql.gz" | Out-String }
        Invoke-MysqlQuery $demo "CREATE SCHEMA zabbix COLLATE utf8mb4_bin; USE zabbix;`n$zabbix"
        $schemas = 'wiki', 'zabbix'
        $queries = "SELECT * FROM wiki.searchindex WHERE MATCH (si_text) AGAINST ('upgrade') ORDER BY si_page;
            SELECT host, COUNT(*) FROM zabbix.hosts JOIN zabbix.items USING (hostid) GROUP BY hostid ORDER BY hostid;"
        $writes = "INSERT wiki.searchindex SELECT COUNT(*), 'title', 'an upgrade' FROM wiki.searchindex;
            INSERT wiki.text (old_text, old_flags) VALUES (RANDOM_BYTES(999), 'gzip');
            INSERT zabbix.history VALUES (1, UNIX_TIMESTAMP(), RAND(), FLOOR(RAND() * 1e9));
            DELETE FROM zabbix.graphs ORDER BY graphid DESC LIMIT 3;"
        if ($env:VM_SAKILA) {
            Get-Item "$env:VM_SAKILA/*schema.sql", "$env:VM_SAKILA/*data.sql" |
                ForEach-Object { Invoke-MysqlQuery $demo (Get-Content $_ -Raw) }
            $schemas += 'sakila'
            $queries += "USE sakila; TABLE sales_by_film_category ORDER BY 1; TABLE customer_list ORDER BY 1;
                SELECT inventory_in_stock(9); CALL film_in_stock(1, 1, @count);
                SELECT film_id FROM film_text WHERE MATCH (title, description) AGAINST ('crocodile') ORDER BY 1;"
            $writes += 'USE sakila; UPDATE film SET film_id = film_id + 2000 ORDER BY film_id LIMIT 2; DELETE FROM rental LIMIT 5'
        }

        # One client for both versions. A copy spells out a column's character set where its collation was explicit.
        function Get-Reading {
            $previous, $env:MYSQL_PWD = $env:MYSQL_PWD, $demo.Driver.Password
            $options = '--no-defaults', '-uroot', "-h$($demo.Hosts[0].Address)", '--skip-comments', '--set-gtid-purged=OFF',
                '--hex-blob', '--single-transaction', '--routines', '--events', "--result-file=$TestDrive/dump", '--databases'
            try { & "$(Get-ProgramFolder mysql 1.0)/mysqldump" @options @schemas }
            finally { $env:MYSQL_PWD = $previous }
            $LASTEXITCODE | Should -Be 0
            [IO.File]::ReadAllLines("$TestDrive/dump") -creplace '^(  `.*) CHARACTER SET \w+( COLLATE)', '$1$2'
            Invoke-MysqlQuery $demo $queries
        }

        function Assert-Switch([version] $Version) {
            Invoke-MysqlQuery $demo $writes
            $before = Get-Reading
            $before.Count | Should -BeGreaterThan 5000
            $result = Switch-AppVersion @switch -Version $Version
            Compare-Object $before (Get-Reading) -CaseSensitive -SyncWindow 0 | Select-Object -First 10 |
                ForEach-Object { $_.InputObject -replace '(?<=^.{200}).*' } | Should -BeNullOrEmpty
            $result.Verification.Coverage | Should -Be 1, 1
            $result.Verification.Repaired | Should -BeNullOrEmpty
            $result.Verification[0].Objects | Should -BeGreaterThan 200
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'reads the same after a physical upgrade' { Assert-Switch 2.0 }

    It 'reads the same after a rollback by replication' {
        Wait-Condition -Demo $demo -What 'a rollback is ready' -Condition { (Get-AppTraffic @on).RollbackReady }
        Assert-Switch 1.0
        Invoke-VmGuest mysql 1.0 -Node $demo.VmNodes -Command ls, /var/lib/mysql/.vmproxy/replaced | Should -BeNullOrEmpty
    }

    It 'reads the same after a rollback that copies everything' {
        $null = Switch-AppVersion @switch -Version 2.0
        $null = Set-AppSetting @on -Name MYSQL_FULL_COPY -Value yes
        Assert-Switch 1.0
    }
}
