# The recipe's hooks are killed and repeated, and the newer version is lost. Both releases run Debian's server, with little data.

BeforeAll {
    # Requests run without the test's variables.
    $path, $env:PATH = $env:PATH, "${older}:$env:PATH"
    $env:PGPORT, $env:PGUSER = '5450', 'postgres'
}

AfterAll {
    $env:PATH, $env:PGPORT, $env:PGUSER = $path, $null, $null
    $null = Stop-AppVersion conformance 1.0 -Force -Accept Access, Loss, WrongResult @on
}

It 'passes Test-VmCutover' {
    $environment = @{ POSTGRES_BIN = $older; POSTGRES_PORT = '5450'; POSTGRES_HOST_AUTH_METHOD = 'trust' }
    $environment.POSTGRES_NODE_CONFIG = "listen_addresses = '*'"
    $folders = foreach ($version in '1.0', '2.0') {
        $folder = (New-Item "$TestDrive/conformance-$version" -ItemType Directory).FullName
        (New-AppRelease $folder conformance $version -Recipe postgresql -Port tcp/5450 -Environment $environment).Path
    }
    $test = @{
        Initialize = { param($at) psql -Xq -h $at -c 'CREATE TABLE written (n bigint)' }
        Read       = { param($at) psql -XAt -h $at -c 'TABLE written' }
        # Without a pause, the client would cost more than the switches.
        Write      = { param($at, $number) psql -Xq -h $at -c "INSERT INTO written VALUES ($number)"; Start-Sleep 0.4 }
        Update     = { param($at, $old, $new) psql -Xq -h $at -c "UPDATE written SET n = $new WHERE n = $old" }
        Delete     = { param($at, $number) psql -Xq -h $at -c "DELETE FROM written WHERE n = $number" }
    }

    # The pre-copy has the hook of the final copy. Without a pooler, the hooks pause and resume exit at once.
    Assert-CutoverHook $machine $folders $test -Phase check, deactivate, final, activate, cleanup
}

It 'follows again after a change that replication does not carry, and a rebuild' {
    $client = @{ Command = "psql -XAtq -v ON_ERROR_STOP=1 -h $($machine.Address)" }
    Invoke-Sql $client 'CREATE TABLE numbered (id serial PRIMARY KEY)'
    $null = Switch-AppVersion conformance 2.0 -MaxPause 0:03:00 -Force @on
    $null = Wait-RollbackReady conformance
    Invoke-Sql $client 'CREATE TABLE derived AS SELECT 7 AS n'

    (Sync-AppVersion conformance 1.0 -Data @on).IsRebuilding | Should -BeTrue

    (Wait-RollbackReady conformance).RollbackWarning | Should -BeNullOrEmpty
    Invoke-Sql (Get-GuestClient conformance 1.0 5450) 'TABLE derived' | Should -Be 7
}

It 'is rolled back with the writes that have arrived when the newer version is down' {
    $client = @{ Command = "psql -XAtq -v ON_ERROR_STOP=1 -h $($machine.Address)" }
    $insert = 'INSERT INTO numbered DEFAULT VALUES RETURNING id'
    $last = [int](Invoke-Sql $client $insert, $insert)[-1]
    Wait-Until -TimeoutSeconds 120 -Because 'the last write arrives' {
        Invoke-Sql (Get-GuestClient conformance 1.0 5450) "SELECT id FROM numbered WHERE id = $last"
    }
    $write = { param($at) psql -Xq -h $at -c 'INSERT INTO written VALUES (0)' }

    $writer = Invoke-VmTestClient $machine $write -IntervalMilliseconds 300 -TimeoutSeconds 180 -During {
        Remove-VmGuest conformance 2.0 -Force @on
        Undo-AppUpgrade conformance 2.0 -AcceptDataLoss -Force @on
    }

    $writer.Acknowledged[-1] | Should -Be ($writer.Succeeded + $writer.Failed) -Because "$($writer.Errors)"
    [int](Invoke-Sql $client $insert) | Should -BeGreaterThan $last
    Invoke-Sql $client 'SELECT count(*) FROM numbered' | Should -Be 3
    $leftovers = 'TABLE pg_replication_slots', 'TABLE pg_subscription', "SELECT to_regnamespace('vmproxy_cutover')"
    Wait-Until { -not (Invoke-Sql $client $leftovers) } -TimeoutSeconds 120 -Because 'the older version no longer follows'
}
