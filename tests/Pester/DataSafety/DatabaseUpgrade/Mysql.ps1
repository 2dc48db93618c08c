# MySQL 8.0 with a password for root and options that 8.4 lacks goes to 8.4 and back.

BeforeAll {
    $machine = New-VmTestbed "mysql-$PID" -Nodes 1 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $older, $newer = '1.0', '2.0' | ForEach-Object { Get-ProgramFolder mysql $_ }
    $root = "MYSQL_PWD=secret $newer/mysql --no-defaults -S /run/mysqld/mysqld.sock -uroot -N"
    $null = Invoke-Host $machine "rm -rf /var/lib/mysql /etc/mysql/*; install -d -o mysql -g mysql /run/mysqld
        printf '%s\n' [mysqld] 'datadir = /var/lib/mysql' 'socket = /run/mysqld/mysqld.sock' 'bind-address = 127.0.0.1' \
            'expire_logs_days = 3' 'master-info-repository = TABLE' 'innodb_buffer_pool_size = 32M' 'mysqlx = OFF' \
            'innodb_log_writer_threads = OFF' 'max_connections = 222' >/etc/mysql/my.cnf
        printf '%s\n' [Service] User=mysql RuntimeDirectory=mysqld 'ExecStart=$older/mysqld' \
            [Install] WantedBy=multi-user.target \
            >/etc/systemd/system/mysql.service
        $older/mysqld --initialize-insecure --user=mysql 2>&1; systemctl enable --quiet --now mysql
        until $older/mysqladmin -S /run/mysqld/mysqld.sock ping 2>&1; do sleep 0.5; done
        $older/mysql -S /run/mysqld/mysqld.sock -e `"ALTER USER root@localhost IDENTIFIED BY 'secret'; CREATE SCHEMA shop;
            CREATE TABLE shop.written (name char(60) KEY); CREATE USER shop IDENTIFIED BY 'secret'; GRANT ALL ON shop.* TO shop`""
    $insert = "-e `"INSERT shop.written VALUE ('`$1')`""
    $writers = @{ tcp = "MYSQL_PWD=secret $newer/mysql --no-defaults -h 127.0.0.1 -ushop $insert"; socket = "$root $insert" }
    $reader = "$root -e 'TABLE shop.written'"
    $login = @{ Setting = @{ MYSQL_ROOT_PASSWORD = [Net.NetworkCredential]::new('', 'secret').SecurePassword } }
    $listForeign = Add-ForeignFile /var/lib/mysql
    $foreign = Invoke-Host $machine $listForeign
    $original = Get-HostFact $machine

    function Get-Server {
        Invoke-Host $machine "until $root -e 'DO 1' 2>/dev/null; do sleep 0.5; done
            $root -e 'SELECT LEFT(@@version, 3), @@datadir, @@max_connections, @@binlog_expire_logs_seconds, COUNT(*)
                FROM mysql.user'" | ForEach-Object { -split $_ }
    }
}

AfterAll { Remove-VmTestbed "mysql-$PID" }

It 'says how to give the password' {
    "$((Invoke-Upgrade $newer).Errors)" | Should -BeLike '*MYSQL_ROOT_PASSWORD*with Invoke-DatabaseUpgrade -Setting*'
}

It 'refuses a unit that would start the new version on the old data' {
    Invoke-Host $machine "sed -i 's|$older|$newer|' /etc/systemd/system/mysql.service; systemctl daemon-reload"
    try { "$((Invoke-Upgrade $newer $login).Errors)" | Should -BeLike '*UnitStartsOtherProgram*' }
    finally { Invoke-Host $machine "sed -i 's|$newer|$older|' /etc/systemd/system/mysql.service; systemctl daemon-reload" }
}

It 'serves 8.4 from the same unit, files and folder, also after a reboot' {
    $result = (Assert-Upgrade $newer $login).Output[0]
    Restart-Host "mysql-$PID"

    Get-Server | Should -Be 8.4, /var/lib/mysql/, 222, 259200, 5
    Invoke-Host $machine $listForeign | Should -Be $foreign
    "$($result.NextSteps)" |
        Should -BeLike '*gtid_mode*expire_logs_days becomes*master_info_repository is ignored*zz-program.conf*'
    Compare-HostFact $original (Get-HostFact $machine) | Where-Object { $_ -notmatch 'mysql.service.d|/var/lib/mysql\.8' } |
        Should -BeNullOrEmpty
}

It 'goes back to 8.0' {
    $null = Assert-Upgrade $older $login

    Get-Server | Should -Be 8.0, /var/lib/mysql/, 222, 259200, 5
    Invoke-Host $machine $listForeign | Should -Be $foreign
    Compare-HostFact $original (Get-HostFact $machine) | Where-Object { $_ -notmatch '/var/lib/mysql\.8' } | Should -BeNullOrEmpty
}

It 'restarts on a copy if it has a MyISAM table' {
    Invoke-Host $machine "$root -e 'CREATE TABLE shop.plain (n int) ENGINE MyISAM; INSERT shop.plain VALUE (7)'"
    # This method does not hold the socket.
    $writers = @{ tcp = $writers.tcp; socket = "until $($writers.socket) 2>/dev/null; do sleep 0.2; done" }

    $null = Assert-Upgrade $newer ($login + @{ MaxPause = '5m' })

    Invoke-Host $machine "$root -e 'SELECT LEFT(@@version, 3); TABLE shop.plain'" | Should -Be 8.4, 7
    "$((Invoke-Upgrade $older $login).Errors)" | Should -BeLike '*shop.plain*OtherEngine*'
}
