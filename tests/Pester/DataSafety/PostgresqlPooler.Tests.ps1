# The PgBouncer that the postgresql recipe runs. The tests build on each other. PostgresqlPools has more clients.

Describe 'POOLER_PORT' -Tag DataSafety {
    BeforeAll {
        Import-Module "$PSScriptRoot/../VersionManager.Testing"
        . "$PSScriptRoot/../Recipes/postgresql/Helpers.ps1"
        . "$PSScriptRoot/../Recipes/pools/Pools.ps1"
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet
        $demo.Driver.QuickLogins = $true
        $certificate = '/etc/ssl/certs/ssl-cert-snakeoil.pem'
        $files = @{
            'postgresql.conf' = 'ssl = on', "ssl_cert_file = '$certificate'",
            "ssl_key_file = '/etc/ssl/private/ssl-cert-snakeoil.key'"
            'pg_hba.conf'     = 'host all +blocked all reject', 'host all directory all ident',
            'host all all 127.0.0.1/32 scram-sha-256', 'host shop shop all md5', 'hostssl all all all scram-sha-256'
        }
        Start-CutoverService -Demo $demo -Release (New-PostgresqlRelease 1.0 $files) -Megabytes 1
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 $files)
        $password = "PASSWORD `$q`$$($demo.Driver.Password)`$q`$"
        $folder = "$($demo.Hosts[0].Folder)/run/vmproxy/poolers/postgresql"
        $on = @{ Application = 'postgresql'; Node = $demo.VmNodes }

        # Returns the user's name, or the error.
        function Test-Login([string] $User, [string] $More) {
            $login = "port=6432 user='$User' $More", '-XAtc', 'SELECT user'
            try { Invoke-PostgresqlClient -Demo $demo -Program psql -ArgumentList $login }
            catch { "$_" }
        }

        function Wait-Login([string] $User, [string] $Like = $User) {
            Wait-Condition -Demo $demo -What "the login of $User gives $Like" -Condition { (Test-Login $User) -like $Like }
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'refuses a bad port, reports a missing program, and starts without a restart' {
        { Set-AppSetting @on POOLER_PORT 5432 -ErrorAction Stop } | Should -Throw '*tcp/5432 belongs to*'
        { Set-AppSetting @on POOLER_PORT 70000 -ErrorAction Stop } | Should -Throw '*must be a port number*'
        $null = Set-AppSetting @on POOLER_PROGRAM /missing
        $null = Set-AppSetting @on POOLER_PORT 6432 -WarningVariable pending
        $pending | Should -BeNullOrEmpty
        Wait-Condition -Demo $demo -What 'the node reports it' -Condition {
            (Get-AppTraffic @on).Reason -like '*pooler does not run*/missing is not installed*'
        }
        Remove-AppSetting @on POOLER_PROGRAM -Confirm:$false
        Wait-Login shop
        "$((Get-VmLog postgresql.pooler -Node $demo.VmNodes).Text)" | Should -BeLike '*listening on*'
    }

    It "has the server's roles, rules and TLS" {
        Invoke-Sql "CREATE ROLE `"a `"`"b`" LOGIN $password", "CREATE ROLE directory LOGIN $password", 'CREATE ROLE blocked',
            "CREATE ROLE expired LOGIN $password VALID UNTIL '2001-01-01'", "CREATE ROLE member LOGIN $password"
        Wait-Login member
        Test-Login 'a "b' | Should -Be 'a "b'
        Test-Login shop "sslmode=verify-ca sslrootcert=$certificate" | Should -Be shop
        Test-Login member 'sslmode=disable' | Should -Match 'rejected|no authentication method'
        Test-Login shop 'password=wrong' | Should -BeLike '*authentication failed*'
        Test-Login expired | Should -BeLike '*authentication failed*'
        Test-Login directory | Should -BeLike '*rejected*'
        Test-Login postgres 'dbname=pgbouncer' | Should -BeLike '*not allowed*'
        Invoke-Sql 'ALTER ROLE "a ""b" NOLOGIN'
        Wait-Login 'a "b' '*authentication failed*'
        # Without its line, PgBouncer would accept an empty password.
        Get-Content "$folder/users" | Where-Object { $_ -like '"a ""b" "md5*' } | Should -HaveCount 1
        Invoke-Sql 'GRANT blocked TO member'
        Wait-Login member '*rejected*'
    }

    It 'does not keep a client from renaming the database of its own session' {
        Invoke-Sql 'BEGIN', 'ALTER DATABASE postgres RENAME TO other', "SELECT count(*) FROM pg_database WHERE datname = 'other'",
            'ROLLBACK' | Should -Be 1
    }

    It 'hides a switch, a rollback and a restart from Npgsql, and says so in the plan' {
        $plan = { Get-SwitchPlan postgresql 2.0 $demo.VmNodes | Set-Content "$TestDrive/plan" }
        $errors = Invoke-UnderPools npgsql (@($plan) + $poolSteps)

        $errors['npgsql-6432'] | Should -BeNullOrEmpty
        $errors['npgsql-5432'] | Should -Not -BeNullOrEmpty
        $text = Get-Content -Raw "$TestDrive/plan"
        $text | Should -Match 'will be closed:\s+\d from 10\.77\.\d+\.254 \(npgsql-5432, user shop\)\s+Connections that a pooler'
        $text | Should -Match 'keeps open:\s+\d from 10\.77\.\d+\.254 \(.*user shop\)'
        'SET, LISTEN', 'PoolerRejects' | ForEach-Object { $text | Should -BeLike "*$_*" }
    }

    It 'goes on updating the rules when a hostssl rule cannot match' {
        Invoke-Sql 'ALTER SYSTEM SET ssl = off', 'SELECT pg_reload_conf()'
        Wait-Condition -Demo $demo -What 'TLS is off' -Condition { (Test-Login shop sslmode=require) -match 'support SSL' }
        # The superuser's network rule needs TLS.
        Invoke-GuestSql 1.0 'GRANT blocked TO shop'
        Wait-Login shop '*rejected*'
        Invoke-GuestSql 1.0 'REVOKE blocked FROM shop'
        Wait-Login shop
        Test-Login shop sslmode=disable | Should -Be shop
    }

    It 'is started again after a crash, and leaves no secret when it is turned off' {
        Invoke-VmTestbedCommand $demo.Hosts[0] 'pkill -KILL -x pgbouncer'
        Wait-Login shop
        "$folder/users" | Should -Exist

        $null = Set-AppSetting @on POOLER_PORT 6432 -WarningVariable same
        $same | Should -BeNullOrEmpty
        Remove-AppSetting @on POOLER_PORT -Confirm:$false -WarningVariable removed -WarningAction SilentlyContinue
        "$removed" | Should -BeLike "*closes port 6432 and its clients' connections*"
        Wait-Condition -Demo $demo -What 'the files are gone' -Condition { -not (Get-ChildItem -Force $folder) }
        (Get-VmPort @on).Port | Should -Be 'tcp/5432'
        Test-Login shop | Should -BeLike '*refused*'
    }
}
