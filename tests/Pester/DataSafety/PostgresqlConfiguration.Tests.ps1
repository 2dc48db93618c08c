# Configurations of the postgresql recipe that would lose data, or change who can connect and what the data means.

Describe 'The configuration of the postgresql recipe' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/postgresql/Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet -Database postgres

        # Returns the check's output for a switch to a version, and the refusal if there is one.
        function Get-CheckResult([version] $Version) {
            $plan = @{ Node = $demo.VmNodes; ErrorAction = 'SilentlyContinue'; WarningAction = 'SilentlyContinue' }
            Switch-AppVersion postgresql $Version @plan -WhatIf -ErrorVariable refusal -WarningVariable warnings
            [pscustomobject]@{ Refusal = "$refusal"; Warnings = "$warnings" }
        }
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'does not start with <Name>' -ForEach @(
        @{ Name = 'wal'; Reason = '*WAL folder (/tmp/wal) is*'; Environment = @{ POSTGRES_INITDB_ARGS = '-X /tmp/wal' } }
        @{ Name = 'directory'; Reason = '*data_directory (/var/tmp) is outside*'; Line = "data_directory = '/var/tmp'" }
        @{ Name = 'rules'; Reason = '*hba_file is*would ignore*'; Line = "hba_file = '/etc/postgresql/15/main/pg_hba.conf'" }
        @{
            Name = 'copied'; Reason = '*would ignore the rules in*'
            With = @{ Start = '/bin/sh', '-c', '$POSTGRES_BIN/initdb -N -A trust $VM_STATE/data; exec recipe/start.sh' }
        }
        @{
            Name = 'loopback'; Reason = '*reaches a guest*pg_hba.conf*'; Line = "listen_addresses = 'localhost'"
            With = @{ Start = '/bin/sh', '-c', 'exec recipe/start.sh' }
        }
    ) {
        $null = Set-AppSetting $Name POSTGRES_PASSWORD unused -Node $demo.VmNodes
        $files = @{ 'postgresql.conf' = "$($_['Line'])" }
        $null = New-PostgresqlRelease 1.0 $files ($_['Environment'] ?? @{}) (@{ Application = $Name } + ($_['With'] ?? @{})) |
            Publish-AppVersion -Node $demo.VmNodes
        try {
            Wait-Condition -Demo $demo -What "the upgrade reports $Reason" -Condition {
                (Get-AppUpgrade $Name 1.0 -Node $demo.VmNodes).Reason -like $Reason
            }
        }
        finally { $null = Stop-AppVersion $Name 1.0 -Node $demo.VmNodes -Force }
    }

    It 'admits the host''s clients by rules for 169.254.77.1, and starts without its log folder' {
        $null = Set-AppSetting earlier POSTGRES_PASSWORD secret -Node $demo.VmNodes
        $files = @{
            'pg_hba.conf'     = 'host all shop 169.254.77.1/32 trust # local', 'host all all all reject'
            'postgresql.conf' = 'logging_collector = on', "log_directory = '/var/log/postgresql'"
        }
        $null = New-PostgresqlRelease 1.0 $files -With @{ Application = 'earlier' } | Publish-AppVersion -Node $demo.VmNodes |
            Wait-AppUpgrade -TimeoutSec 120 -ErrorAction Stop
        try {
            $psql = 'psql -XAtqw -h 127.0.0.1 -d postgres'
            $create = "PGPASSWORD=secret $psql -U postgres -c 'CREATE USER shop; CREATE USER other'"
            Invoke-VmTestbedCommand $demo.Hosts "$create && $psql -U shop -c 'SELECT inet_client_addr()'" | Should -Be 127.0.0.1
            { Invoke-VmTestbedCommand $demo.Hosts "$psql -U other -c SELECT" } | Should -Throw '*pg_hba.conf rejects*'
        }
        finally { $null = Stop-AppVersion earlier 1.0 -Node $demo.VmNodes -Force }
    }

    Context 'of a configured server' {
        BeforeAll {
            $key, $certificate = 'key', 'crt' | ForEach-Object { Join-Path $TestDrive $_ }
            $null = & openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout $key `
                -out $certificate 2>&1
            $configured = @{
                'server.key'      = Get-Content $key
                'server.crt'      = Get-Content $certificate
                # PostgreSQL accepts only a key that others cannot read.
                'run.sh'          = 'install -m 600 server.key server.crt /tmp && exec recipe/start.sh'
                'pg_hba.conf'     = 'hostssl all all all scram-sha-256'
                'postgresql.conf' = 'ssl = on', "ssl_key_file = '/tmp/server.key'", "ssl_cert_file = '/tmp/server.crt'",
                    "datestyle = 'iso, dmy'", 'work_mem = 9MB', 'archive_mode = on', "app.token = 'hidden'",
                    "archive_command = 'cp %p /var/lib/postgresql/%f'"
            }
            $start = @{ Start = '/bin/sh', 'run.sh' }
            Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0 $configured -With $start)
            Set-QuickLogin 1.0
        }

        It 'archives into a state folder, and fails to archive elsewhere' {
            $archiver = 'SELECT archived_count, failed_count FROM pg_stat_archiver'
            $fill = "SELECT pg_logical_emit_message(true, 'a', 'b')", 'SELECT pg_switch_wal()'
            $null = Invoke-Sql $fill
            Wait-Condition -Demo $demo -What 'a file is archived' -Condition { (Invoke-Sql $archiver) -eq '1|0' }

            $null = Invoke-Sql "ALTER SYSTEM SET archive_command = 'cp %p /var/tmp/%f'", 'SELECT pg_reload_conf()'
            try {
                $null = Invoke-Sql $fill
                Wait-Condition -Demo $demo -What 'the archiver has run' -Condition { (Invoke-Sql $archiver) -ne '1|0' }
                Invoke-Sql $archiver | Should -Match '^1\|[1-9]'
            }
            finally { $null = Invoke-Sql 'ALTER SYSTEM RESET archive_command', 'SELECT pg_reload_conf()' }
        }

        It 'fails to create a tablespace outside the state folders' {
            Invoke-VmGuest postgresql 1.0 -Node $demo.VmNodes -Command mkdir, /var/tmp/space
            { Invoke-Sql "CREATE TABLESPACE lost LOCATION '/var/tmp/space'" } | Should -Throw '*Permission denied*'
        }

        It 'refuses a release without that configuration, and lists the differences' {
            Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0)
            $refusal = (Get-CheckResult 2.0).Refusal
            'no pg_hba.conf', "ssl changes from 'on' to 'off'", "archive_mode changes from 'on' to 'off'", 'app.token is removed',
                "DateStyle changes from 'ISO, DMY' to 'ISO, MDY'" | ForEach-Object { $refusal | Should -BeLike "*$_*" }
            $refusal | Should -Not -Match 'work_mem|hidden'

            $accepted = 'pg_hba.conf, ssl, archive_mode, archive_command, datestyle, app.token'
            $null = Set-AppSetting postgresql POSTGRES_ACCEPT_CHANGES $accepted -Node $demo.VmNodes
            try { $result = Get-CheckResult 2.0 }
            finally { $null = Remove-AppSetting postgresql POSTGRES_ACCEPT_CHANGES -Node $demo.VmNodes -Confirm:$false }
            $result.Refusal | Should -BeNullOrEmpty
            $result.Warnings | Should -BeLike "*pg_hba.conf differs*lacks `"hostssl all*work_mem changes from '9MB' to '4MB'*"
            $result.Warnings | Should -Not -Match 'hidden'
        }

        It 'refuses a difference that appears after a restart' {
            $null = Stop-AppVersion postgresql 2.0 -Node $demo.VmNodes -Force
            $stated = $configured.Clone()
            $stated['postgresql.conf'] += "datestyle = 'iso, mdy'", "ssl_min_protocol_version = 'TLSv1.3'"
            Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.1 $stated -With $start)
            $edit = { Invoke-VmGuest postgresql 2.1 -Node $demo.VmNodes -Command sed, -i, $args[0], $file }
            $file = '/var/lib/postgresql/data/postgresql.conf'
            # The deactivate hook may still reload the configuration, so the setting must need a restart.
            & $edit '$a data_sync_retry = on'
            try { (Get-CheckResult 2.1).Refusal | Should -BeLike "*data_sync_retry changes from 'off' to 'on' after a restart*" }
            finally { & $edit '$d' }
        }

        It 'switches to stated values, and warns that the way back is refused' {
            $result = Get-CheckResult 2.1
            $result.Warnings | Should -BeLike '*Going back will be refused*ssl_min_protocol_version*DateStyle changes*'
            Switch-Postgresql 2.1
            Invoke-Sql "SELECT '01.02.2026'::date" | Should -Be '2026-01-02'

            (Get-CheckResult 1.0).Refusal | Should -BeLike '*: ssl_min_protocol_version changes*weakens access; state*'
            $null = Set-AppSetting postgresql POSTGRES_ACCEPT_CHANGES ssl_min_protocol_version -Node $demo.VmNodes
            Switch-Postgresql 1.0
            Invoke-Sql "SELECT '01.02.2026'::date" | Should -Be '2026-02-01'
        }
    }
}
