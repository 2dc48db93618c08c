# The jobs of a Debian host that use MariaDB's files. The functions use the caller's $machine and $node.

# Runs before the server starts. Only the unit names /var/lib/exports, and nothing names /var/lib/reports.
function Initialize-HostJob {
    $null = Invoke-Host $machine @'
install -d -o mysql -g adm -m 2750 /var/log/mysql /var/lib/exports /var/lib/reports
printf '%s\n' '[mysqld]' 'log_error = /var/log/mysql/error.log' slow_query_log 'slow_query_log_file = /var/log/mysql/slow.log' \
    >/etc/mysql/mariadb.conf.d/60-logs.cnf
mkdir -p /etc/systemd/system/mariadb.service.d
install -d -o mysql /var/lib/guarded /var/lib/guarded/in
printf '%s\n' '[Service]' 'ReadWriteDirectories=/var/lib/exports' 'ReadOnlyPaths=/var/lib/guarded/in' \
    'ReadWritePaths=/var/spool -/missing /var/lib/guarded /var/lib/guarded/in' >/etc/systemd/system/mariadb.service.d/files.conf
setfacl -m user:backup:rx,default:user:backup:rx,group::- /var/lib/mysql
'@
}

function Assert-FileExchange([string] $Folder) {
    Invoke-Host $machine @"
mariadb -e 'CREATE TABLE app.exchanged (n int KEY); INSERT app.exchanged VALUE (1)'
mariadb-dump --tab=$Folder app exchanged
sed -i s/1/2/ $Folder/exchanged.txt
mariadb -N app -e "LOAD DATA INFILE '$Folder/exchanged.txt' INTO TABLE exchanged; SELECT * FROM exchanged; DROP TABLE exchanged"
"@ | Should -Be 1, 2
}

function Invoke-LogRotation {
    Invoke-Host $machine 'logrotate --force --state /dev/null /etc/logrotate.d/mariadb 2>&1' | Should -BeNullOrEmpty
}

function Assert-SlowLog {
    $marker = New-Guid
    Invoke-Host $machine "mariadb -e `"SET long_query_time = 0; DO '$marker'; DO 0`"; grep -rl $marker /var/log/mysql || :" |
        Should -Be /var/log/mysql/slow.log
}

# Runs the cmdlet with which a finding ends.
function Invoke-Remedy([string[]] $Warnings, [string] $Id) {
    $command = @($Warnings -match "\[$Id\]$")[0] -replace '.*: (.*) \[\w+\]$', '$1'
    & ([scriptblock]::Create($command.Replace('NODE', $node.Name).Replace('FOLDER', '/var/lib/reports')))
}
