# Releases with the recipe of 0.2.0 work as the source and as the target of a switch.

Describe 'The postgresql recipe beside that of 0.2.0' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/postgresql/Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-PostgresqlFleet -Database postgres

        $rules = @{ 'pg_hba.conf' = 'host all all 127.0.0.1/32 trust', 'host all all all scram-sha-256' }

        # Makes the release that -Recipe made in 0.2.0.
        function New-EarlierRelease([version] $Version) {
            $tree = Join-Path $demo.Folder "$Version"
            $parameters = (Expand-ReleasedRecipe postgresql $tree) + @{
                Environment = @{ POSTGRES_BIN = Get-DemoProgram -Demo $demo -Version ($Version.Major -eq 1 ? '1.0' : '2.0') }
            }
            Set-Content "$tree/pg_hba.conf" $rules['pg_hba.conf']
            New-AppRelease $tree postgresql $Version @parameters -MigrationStart Manual -SigningKey $demo.SigningKey
        }

        function Add-Version([version] $Version) { Invoke-Sql "INSERT INTO versions VALUES ('$Version')" }

        Publish-DemoRelease -Demo $demo -Release (New-EarlierRelease 1.0)
        Invoke-Sql 'CREATE TABLE versions (name text)'
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 -Files $rules)
        Set-QuickLogin
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'warns that the earlier release stays writable, and that the later one trusts the host''s users' {
        Switch-AppVersion postgresql 2.0 -Node $demo.VmNodes -WhatIf -WarningVariable warnings -WarningAction SilentlyContinue
        "$warnings" | Should -BeLike '*Version 1.0*can still write*'
        "$warnings" | Should -BeLike '*In version 2.0, rules for loopback apply to every user of the host*127.0.0.1*trust*'
    }

    It 'switches from it and back to it' {
        foreach ($version in '2.0', '1.0', '2.0') {
            Switch-Postgresql $version
            Add-Version $version
        }
        Invoke-Sql 'TABLE versions' | Should -Be '2.0', '1.0', '2.0'
    }

    It 'lets a newer release with the earlier recipe copy from it and back to it' {
        Publish-StandbyRelease -Demo $demo -Release (New-EarlierRelease 3.0)
        foreach ($version in '3.0', '2.0') {
            Switch-Postgresql $version
            Add-Version $version
        }
        Invoke-Sql 'TABLE versions' | Should -Be '2.0', '1.0', '2.0', '3.0', '2.0'
    }
}
