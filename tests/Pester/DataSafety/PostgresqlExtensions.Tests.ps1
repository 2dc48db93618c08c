# The tables of extensions keep their rows in logical copies, forward and back.

BeforeAll {
    $files = Convert-Path (Join-Path $PSScriptRoot '../Recipes/postgresql')
    . (Join-Path $files 'Helpers.ps1')

    function Start-Server([string] $Older, [string] $Newer, [string] $Script) {
        Start-PostgresqlFleet -Database postgres
        Publish-DemoRelease -Demo $demo -Release (New-PostgresqlRelease 1.0 @{} @{ POSTGRES_BIN = $Older })
        Publish-StandbyRelease -Demo $demo -Release (New-PostgresqlRelease 2.0 @{} @{ POSTGRES_BIN = $Newer })
        Set-QuickLogin
        $null = Invoke-Sql "\include '$files/$Script'"
    }

    function Assert-RoundTrip([string] $Method, [string] $Follows) {
        Wait-Cleanup
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD $Method -Node $demo.VmNodes
        $null = Set-AppSetting postgresql POSTGRES_REVERSE_REPLICATION $Follows -Node $demo.VmNodes
        foreach ($version in '2.0', '1.0') {
            Invoke-Sql 'CALL write()'
            $before = Get-Contents
            $before.Count | Should -BeGreaterThan 5
            Switch-Postgresql $version
            $after = Get-Contents
            $before | Where-Object { $_ -cnotin $after } | Should -BeNullOrEmpty -Because "version $version must have it"
        }
    }
}

Describe 'The postgresql recipe from PostGIS 3.4 to 3.6' -Tag Recipes {
    BeforeAll {
        if (-not (Get-Command micromamba -ErrorAction Ignore)) { throw 'These tests need micromamba, for PostGIS.' }
        $demo = New-PostgresqlDemo
        Start-Server (Install-CondaPackage 'postgis=3.4') (Install-CondaPackage 'postgis=3.6') postgis.sql
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'keeps edited, deleted and added reference systems, with reverse replication set to <_>' -ForEach 'yes', 'no' {
        Assert-RoundTrip logical $_
    }

    It 'names the topology, whose tables have changed, and copies it physically instead' {
        Wait-Cleanup
        $null = Invoke-Sql 'CREATE EXTENSION postgis_topology', "SELECT topology.CreateTopology('roads', 4326)",
            "SELECT topology.TopoGeo_AddLineString('roads', 'SRID=4326;LINESTRING(0 0, 1 1)')"
        { Test-PostgresqlSwitch 2.0 } | Should -Throw '*postgis_topology is 3.4*has other columns*POSTGRES_COPY_METHOD*'
        Assert-RoundTrip auto no
    }
}

Describe "The postgresql recipe with Debian's extensions" -Tag DataSafety {
    BeforeAll {
        $demo = New-PostgresqlDemo
        $programs = Get-ProgramFolder postgresql 1.0
        Start-Server $programs $programs extensions.sql
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'stops at values whose text loses digits' {
        $null = Set-AppSetting postgresql POSTGRES_COPY_METHOD logical -Node $demo.VmNodes
        { Switch-Postgresql 2.0 } | Should -Throw '*differs from the source in public.unit_units*'
        Wait-Cleanup
        Invoke-Sql 'SET extra_float_digits = 3',
            'DELETE FROM unit_units WHERE unit <> unit::text::unit OR unit::text <> unit::text::unit::text'
    }

    It 'keeps their rows and sequences, with reverse replication set to <_>' -ForEach 'yes', 'no' {
        Assert-RoundTrip logical $_
    }

    It 'names a table that would have other columns in the target' {
        Wait-Cleanup
        Invoke-Sql 'ALTER TABLE pgq.retry_queue ADD extra int'
        { Test-PostgresqlSwitch 2.0 } | Should -Throw '*pgq.retry_queue has other columns*POSTGRES_COPY_METHOD*'
    }

    It 'names a table that only the target would have' {
        Wait-Cleanup
        Invoke-Sql 'ALTER EXTENSION pgq DROP TABLE pgq.retry_queue', 'DROP TABLE pgq.retry_queue'
        { Test-PostgresqlSwitch 2.0 } | Should -Throw '*adds pgq.retry_queue, which would stop a rollback*'
    }
}
