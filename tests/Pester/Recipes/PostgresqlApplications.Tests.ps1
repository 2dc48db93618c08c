# Upgrades and rolls back databases that others wrote. Debian's packages are downloaded, not installed. Debian has no Pagila, so
# VM_PAGILA names a folder with pagila-schema.sql and pagila-data.sql of its version 3.1.

Describe 'The postgresql recipe with the databases of applications' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'postgresql/Helpers.ps1')
        $null = Invoke-Tool sh -ec 'cd "$0"; apt-get download mediawiki zabbix-server-pgsql 2>&1
            dpkg-deb --fsys-tarfile mediawiki_*.deb | tar -x ./usr/share/mediawiki/maintenance/postgres
            dpkg-deb -x zabbix*.deb . && gunzip usr/share/zabbix-server-pgsql/*.sql.gz' $TestDrive
        $wiki, $zabbix = "$TestDrive/usr/share/mediawiki/maintenance/postgres", "$TestDrive/usr/share/zabbix-server-pgsql"
        $applications = [ordered]@{
            mediawiki = @{
                Files = "$wiki/tables-generated.sql", "$wiki/tables.sql"
                Write = @'
INSERT INTO page (page_namespace, page_title, page_random, page_touched, page_latest, page_len)
SELECT 0, 'Page_' || md5(random()::text), random(), now(), 0, 0 FROM generate_series(1, 50);
INSERT INTO text (old_text, old_flags) SELECT repeat('Running words ', n * 100), 'utf-8' FROM generate_series(1, 50) n;
INSERT INTO querycache SELECT 'Longpages', page_id, 0, page_title FROM page; DELETE FROM querycache WHERE qc_value % 3 = 0
'@
                Read  = "SELECT old_id FROM text WHERE textvector @@ to_tsquery('english', 'run') ORDER BY 1"
            }
            zabbix    = @{
                Files = 'schema', 'images', 'data' | ForEach-Object { "$zabbix/$_.sql" }
                Write = @'
INSERT INTO history SELECT itemid, extract(epoch FROM now()), random(), 0 FROM items LIMIT 500;
UPDATE items SET delay = md5(delay) WHERE itemid % 50 = 0; DELETE FROM hosts WHERE hostid = (SELECT max(hostid) FROM hosts)
'@
                Read  = 'SELECT hostid, count(*), max(value) FROM items LEFT JOIN history USING (itemid) GROUP BY 1 ORDER BY 1'
            }
        }
        if ($env:VM_PAGILA) {
            $applications.pagila = @{
                Files = "$env:VM_PAGILA/pagila-schema.sql", "$env:VM_PAGILA/pagila-data.sql"
                Write = @'
INSERT INTO payment (customer_id, staff_id, rental_id, amount, payment_date) VALUES (1, 1, 1, 9.99, '2022-03-03');
UPDATE film SET title = title || 'S' WHERE film_id < 20;
DELETE FROM payment WHERE payment_id = (SELECT min(payment_id) FROM payment);
REFRESH MATERIALIZED VIEW rental_by_category
'@
                Read  = 'TABLE sales_by_store ORDER BY 1', 'TABLE customer_list ORDER BY 1',
                    'SELECT film_in_stock(1, 1) ORDER BY 1', "SELECT title FROM film WHERE fulltext @@ 'drama' ORDER BY film_id"
            }
        }

        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0)
        foreach ($name in $applications.Keys) {
            # MediaWiki's files leave a transaction open.
            $includes = @($applications[$name].Files -replace '^.*$', '\include ''$0''') + 'COMMIT'
            $null = Invoke-Sql (@("CREATE DATABASE $name", "\connect $name", 'SET synchronous_commit = off') + $includes) postgres
        }

        function Read-Application([string] $Name) {
            $dump = '--schema-only', '--exclude-schema=vmproxy_cutover*', '--no-publications'
            # 18 names NOT NULL constraints. The rest belongs to reverse replication, or differs in every dump.
            $ignored = '^(--|\\(un)?restrict |$)|vmproxy_cutover|REPLICA IDENTITY FULL|WHEN TAG IN|pg_attver='
            (Invoke-PostgresqlClient -Demo $demo -Database $Name -Program pg_dump -ArgumentList $dump) -notmatch $ignored -replace
                'CONSTRAINT \w+ NOT NULL', 'NOT NULL'
            Get-Contents $Name
            Invoke-Sql $applications[$Name].Read -Database $Name
        }

        # Each application's readings before and after each switch.
        $readings = [ordered]@{}
        foreach ($method in 'physical', 'logical') {
            $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD $method -Node $demo.VmNodes
            $follows = $method -eq 'physical' ? 'yes' : 'no'
            $null = Set-AppSetting postgresql POSTGRES_REVERSE_REPLICATION $follows -Node $demo.VmNodes
            Wait-Cleanup
            foreach ($version in '2.0', '1.0') {
                foreach ($name in $applications.Keys) {
                    Invoke-Sql $applications[$name].Write -Database $name
                    $readings["$name $method $version"] = @{ Before = Read-Application $name }
                }
                Switch-Postgresql $version
                foreach ($name in $applications.Keys) { $readings["$name $method $version"].After = Read-Application $name }
            }
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'keeps the definitions, rows and query results of <_>' -ForEach 'mediawiki', 'zabbix', 'pagila' {
        if (-not $applications[$_]) { Set-ItResult -Skipped -Because 'VM_PAGILA does not name a folder with its files' }
        $moments = $readings.Keys -like "$_ *"
        $moments.Count | Should -Be 4
        foreach ($moment in $moments) {
            $readings[$moment].Before.Count | Should -BeGreaterThan 500
            Compare-Object $readings[$moment].Before $readings[$moment].After -CaseSensitive | Out-String |
                Should -BeNullOrEmpty -Because $moment
        }
    }
}
