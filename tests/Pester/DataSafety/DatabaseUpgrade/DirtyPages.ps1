# A MariaDB with 300 MB of dirty pages, and a client that writes without a gap, is imported.

BeforeAll {
    $machine = New-VmTestbed "dirty-$PID" -Nodes 1 -Systemd -Temporary
    $node = $machine | Connect-VmNode
    $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    $null = Invoke-Host $machine @'
printf '%s\n' [mysqld] innodb_buffer_pool_size=1G innodb_log_file_size=1G >/etc/mysql/mariadb.conf.d/90-large.cnf
systemctl enable --quiet --now mariadb
mariadb -e "CREATE SCHEMA shop; USE shop; CREATE TABLE t (id int KEY, a char(255), b char(255)) CHARSET latin1;
    SET GLOBAL max_connections = 222; INSERT t VALUES (0, 0, 0); INSERT t SELECT seq, '', '' FROM seq_1_to_500000"
setsid --fork sh -c 'yes "UPDATE t SET a = RAND() WHERE id = 0;" | mariadb shop' >/dev/null 2>&1
echo "SHOW STATUS LIKE 'Innodb_buffer_pool_bytes_dirty'; DO SLEEP(0.1);" >/tmp/watch.sql
setsid --fork sh -c 'yes "$(cat /tmp/watch.sql)" | mariadb -Nn --skip-reconnect' >/tmp/dirty 2>/dev/null
'@
}

AfterAll { Remove-VmTestbed "dirty-$PID" }

It 'writes them before the stop, and keeps its settings' {
    $listSettings = "mariadb -Ne `"SHOW VARIABLES WHERE variable_name RLIKE 'io_capacity|dirty_pages|^max_connections'`""
    $settings = Invoke-Host $machine $listSettings

    $null = Import-AppVersion db 1.0 -Recipe mysql -Unit mariadb -Path "$TestDrive/db" -Node $node -Force 3>$null 6>$null

    [long[]] $dirty = Invoke-Host $machine 'cut -f2 /tmp/dirty'
    $dirty[0] | Should -BeGreaterThan 200MB
    $dirty[-1] | Should -BeLessThan 50MB
    Invoke-Host $machine $listSettings | Should -Be $settings
}
