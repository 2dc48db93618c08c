# The usual case, under clients of the port and of the socket.

BeforeAll {
    $machine = New-StockHost up
    $null = $machine | Connect-VmNode
    $shop = Get-Client $machine
    $original = Get-HostFact $machine
}

AfterAll { Remove-VmTestbed "up-$PID" }

It 'has a short plan, which changes nothing' {
    $run = Invoke-Upgrade 18 @{ WhatIf = $true }

    $run.Errors + $run.Warnings + $run.Output | Should -BeNullOrEmpty
    $plan = $run.Lines -split "`n"
    $plan.Count | Should -BeLessOrEqual 20
    "$plan" | Should -BeLike '*from 15.* to 18.*debug_parallel_query*vacuum_defer_cleanup_age is dropped*/postgresql/18/main*'
    Compare-HostFact $original (Get-HostFact $machine) | Should -BeNullOrEmpty
}

It 'refuses <Id> before any restart' -ForEach @(
    @{ Id = 'NoSuchPrograms'; To = '19'; Change = ':'; Undo = ':' }
    @{
        Id = 'ProtectiveSettingMissing'; To = '18'
        Change = 'echo db_user_namespace = off >15/main/conf.d/users.conf'; Undo = 'rm 15/main/conf.d/users.conf'
    }
    @{
        Id = 'ClosedDatabase'; To = '18'; Undo = 'runuser -u postgres -- psql -qc "DROP DATABASE closed"'
        Change = 'runuser -u postgres -- psql -qc "CREATE DATABASE closed ALLOW_CONNECTIONS false"'
    }
    # Only Debian's zone files have the folder posix.
    @{
        Id = 'MissingTimeZone'; To = '18'; Undo = 'runuser -u postgres -- psql -qc "DROP VIEW berlin" shop'
        Change = "runuser -u postgres -- psql shop -qc `"CREATE VIEW berlin AS SELECT timezone('posix/Europe/Berlin', now())`""
    }
    @{ Id = 'ClusterExists'; To = '18'; Change = 'mkdir -p 18/main; touch 18/main/postgresql.conf'; Undo = 'rm -r 18' }
) {
    $started = Invoke-Sql $shop 'SELECT pg_postmaster_start_time()'
    Invoke-Host $machine "cd /etc/postgresql; $Change"
    try { $run = Invoke-Upgrade $To }
    finally { Invoke-Host $machine "cd /etc/postgresql; $Undo" }

    $run.Errors.FullyQualifiedErrorId | Should -BeLike 'DatabaseUpgradeRefused,*'
    "$($run.Errors)" | Should -BeLike "*$Id*"
    Invoke-Sql $shop 'SELECT pg_postmaster_start_time()' | Should -Be $started
}

It 'ends as the cluster 18/main, with its settings and nothing of the daemon' {
    $run = Invoke-UnderClients { Assert-Upgrade 18 }

    $run.Warnings.Count | Should -BeLessOrEqual 2 -Because "$($run.Warnings)"
    $result = $run.Output[0]
    $result.Unit, $result.Data, $result.OldData |
        Should -Be 'postgresql@18-main.service', '/var/lib/postgresql/18/main', '/var/lib/postgresql/15/main'
    $result.Verification, $result.ImportPause, $result.SwitchPause, $result.ExportPause | Should -Not -Contain $null
    Get-Cluster | Should -Be '15/main 5433 down', '18/main 5432 online'
    { Invoke-Host $machine 'pg_ctlcluster --skip-systemctl-redirect 15 main start' } | Should -Throw '*disabled*'
    Invoke-Host $machine 'cat /etc/postgresql/18/main/conf.d/site.conf' | Should -Contain 'work_mem = 9MB # for reports'
    $expected = '/18\b|/15/main/|postgresql@1[58]-main|15.main|18.main|parallel_(mode|query)|vacuum_defer_cleanup_age'
    Compare-HostFact $original (Get-HostFact $machine) | Where-Object { $_ -notmatch $expected } | Should -BeNullOrEmpty
}

It 'has nothing to do in a second run' {
    $run = Assert-Upgrade 18

    "$($run.Output[0].From) $($run.Output[0].ImportPause)" | Should -Be "$($run.Output[0].To) "
}

It 'goes back and stays managed, under a daemon that opens no port' {
    $run = Invoke-UnderClients { Assert-Upgrade 15 @{ KeepRollback = $true } }

    $run.Output[0].IsManaged | Should -BeTrue
    Get-HostFact $machine | Select-String '^listener: .*:7077' | Should -BeNullOrEmpty
    { Install-VmNode -Node $machine.Name -ErrorAction Stop } | Should -Throw '*temporary daemon*'
}

It 'has connections of its own while it is managed' { Invoke-Sql $shop 'SHOW max_connections' | Should -Be 116 }

It 'finishes as 15/main with every write, and keeps the stale cluster under another name' {
    $null = Invoke-Sql $shop "DO 'BEGIN RAISE LOG ''before the export''; END'"

    $null = Invoke-UnderClients { Assert-Upgrade 15 }

    Get-Cluster | Should -Be '15/main 5432 online', '15/main_old 5433 down', '18/main 5434 down'
}

It 'has written its dirty buffers before the pause of that export' {
    Invoke-Host $machine "sed -sn '/LOG: *before the export/,/fast shutdown/p' /var/log/postgresql/*.log" |
        Select-String 'checkpoint starting: immediate force wait' | Should -Not -BeNullOrEmpty
}

It 'is the original host again once the stale clusters are dropped' {
    Remove-Cluster 15 main_old
    Remove-Cluster 18 main
    Invoke-Host $machine 'rmdir /etc/postgresql/18'

    Compare-HostFact $original (Get-HostFact $machine) | Should -Be '<= setting: vacuum_defer_cleanup_age|0|0'
}
