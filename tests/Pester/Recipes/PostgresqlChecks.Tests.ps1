# What the postgresql recipe warns of, refuses or blocks between 15 and 18. The tests build on each other.

Describe 'The postgresql recipe' -Tag Recipes {
    BeforeAll {
        $files = Convert-Path (Join-Path $PSScriptRoot 'postgresql')
        . (Join-Path $files 'Helpers.ps1')
        if (-not (Get-Command micromamba -ErrorAction Ignore)) { throw 'These tests need micromamba, for PostgreSQL 18.' }
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $node = @{ Node = $demo.VmNodes; ErrorAction = 'Stop' }
        $check = { Switch-AppVersion postgresql 2.0 @node -WhatIf 3>&1 | Out-String -Width 9999 }
        $restart = { $null = Restart-AppVersion postgresql $args[0] @node -ObserveSec 0 -Confirm:$false 6>$null }

        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0)
        Invoke-Sql 'CREATE DATABASE shop', "\include '$files/awkward.sql'", 'ALTER SYSTEM SET max_connections = 123' postgres
        & $restart 1.0
        $script = @{ 'blocked.sql' = Get-Content "$files/blocked.sql" }
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 $script -With @{ PauseHook = 'inject.sh' })
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'warns of what the newer PostgreSQL treats differently' {
        $output = & $check
        'computes public.articles.words again', 'can miss values of public.articles.kept',
            'refreshes public.counted without a search path, which fails if public.count_articles()' |
            ForEach-Object { $output | Should -BeLike "*$_*" }
    }

    It 'refuses a policy whose column has the name of a newer function' {
        Invoke-Sql 'CREATE TABLE notes ("system_user" text)', 'CREATE POLICY own ON notes USING ("system_user" IS NULL)'
        try { $check | Should -Throw '*public.notes.system_user*rename*' }
        finally { Invoke-Sql 'DROP TABLE notes' }
    }

    It 'blocks DDL during the copy, and no longer' {
        $null = Set-AppSetting postgresql POSTGRES_BLOCK_DDL yes @node
        Switch-Postgresql 2.0 -DuringCopy '\include blocked.sql'
        Invoke-Sql 'CREATE INDEX CONCURRENTLY blocked ON articles (body)'
    }

    It 'has the limits of ALTER SYSTEM after the switch' {
        Invoke-Sql 'SHOW max_connections' | Should -Be 123
    }
}
