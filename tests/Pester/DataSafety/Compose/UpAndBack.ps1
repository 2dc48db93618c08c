# Up, back, up and finish, under clients in another container and at a published port.

. "$PSScriptRoot/Clients.ps1"

It 'names the line of the file that must change, and changes nothing' {
    Write-Shop 18 -Mount /var/lib/postgresql/data
    $started = Invoke-Query 'SELECT pg_postmaster_start_time()'

    $plan = Invoke-Failing 'vmcompose upgrade --dry-run'

    $plan | Should -Match '(?s)from postgres:15 .* to postgres:18.*change /var/lib/postgresql/data to /var/lib/postgresql,.*1$'
    Invoke-Query 'SELECT pg_postmaster_start_time()' | Should -Be $started
    Get-Remnant | Should -BeNullOrEmpty
}

It 'refuses what the recipe refuses before it restarts the server' {
    Write-Shop 18
    $started = Invoke-Query 'CREATE DATABASE closed ALLOW_CONNECTIONS false; SELECT pg_postmaster_start_time()'

    Invoke-Failing 'vmcompose upgrade --yes' | Should -Match '(?s)ClosedDatabase.*1$'

    Invoke-Query 'DROP DATABASE closed; SELECT pg_postmaster_start_time()' | Should -Be $started
    Get-Remnant | Should -BeNullOrEmpty
}

It 'changes nothing without a confirmation' {
    Invoke-Failing 'vmcompose upgrade </dev/null' | Should -Match '(?s)pass --yes.*1$'
    Get-Remnant | Should -BeNullOrEmpty
}

It 'upgrades, and the old version follows' {
    Write-Shop 18

    $output = Assert-Step 'upgrade --yes' -Major 18 -Pauses 2

    "$output" | Should -Not -Match 'warning|cret'
    Wait-Follower
    Invoke-Project 'docker inspect $(docker ps -aq --filter name=db); cat /var/lib/vmcompose/*/journal.json' |
        Should -Not -Match 'cret \$x'
}

It 'lets clients create a table and a role while the old version follows' {
    Invoke-Query "CREATE ROLE later LOGIN PASSWORD 'x'; CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (5)"
    Wait-Follower
}

It 'refuses to finish with the old image in the file' {
    Write-Shop 15
    Invoke-Failing 'vmcompose finish --yes' | Should -Match '(?s)no longer describes.*1$'
}

It 'goes back in one pause, without a new copy' {
    Write-Shop 15

    $output = Assert-Step 'upgrade --yes' -Major 15 -Pauses 1

    "$output" | Should -Not -Match 'copies everything'
    Invoke-Query "SELECT id, to_regrole('later') FROM later" | Should -Be '5|later'
    Get-Remnant | Should -BeNullOrEmpty
}

It 'upgrades again with Invoke-DatabaseUpgrade' {
    Write-Shop 18
    $null = $machine | Connect-VmNode
    $run = Invoke-InSession {
        param($Name)
        Invoke-DatabaseUpgrade $Name -ComposeFile /root/shop/compose.yaml -KeepRollback -Force
    } -ArgumentList $machine.Name

    $run.Errors | Should -BeNullOrEmpty
    $run.Output[0] | ForEach-Object { "$($_.From) $($_.To) $($_.IsManaged) $($_.Port)" } | Should -Be '15.0 18.0 True 5432'
    $null = Assert-Step status -Major 18 -Pauses 0
}

It 'finishes without a pause, and leaves plain Compose' {
    $output = Assert-Step 'finish --yes' -Major 18 -Pauses 0
    Get-Remnant | Should -BeNullOrEmpty
    $container = Invoke-Project 'docker compose ps -q db'

    $null = Invoke-Project "$($output[-1]); docker compose up -d 2>&1"

    Invoke-Project 'docker compose ps -q db' | Should -Be $container
    Invoke-Project 'cd /root/docker/volumes/shop_pgdata/_data; find . -name PG_VERSION -maxdepth 4; ls -A' |
        Should -Be './18/docker/PG_VERSION', '18'
    $null = Invoke-Project 'docker compose restart db 2>&1; docker compose up -d --wait db 2>&1'
    Invoke-Query 'SHOW wal_level; SHOW max_worker_processes' | Should -Be 'replica', 8
}
