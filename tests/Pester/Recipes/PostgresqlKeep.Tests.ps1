# A kept version has no reverse replication, so its rollback must notice that it is stale.

Describe 'The postgresql recipe with -Keep' -Tag Recipes {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'postgresql/Helpers.ps1')
        $demo = New-PostgresqlDemo
        Start-CutoverFleet -Demo $demo
        $older, $newer = '1.0', '2.0' | ForEach-Object {
            $release = Initialize-CutoverRelease -Demo $demo -Version $_
            New-AppRelease @release
        }
        Start-CutoverService -Demo $demo -Release $older -Megabytes 1
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'rolls back with the writes that the kept version missed' {
        $with = @{ Node = $demo.VmNodes; MaxPause = 120; ErrorAction = 'Stop' }
        Invoke-Sql 'CREATE TABLE kept (n int PRIMARY KEY)', 'INSERT INTO kept VALUES (1), (2)'
        $null = $newer | Invoke-AppUpgrade @with -ObserveSec 0 -Keep 1
        (Get-AppVersion postgresql 1.0 -Node $demo.VmNodes).State | Should -Be Available
        Invoke-Sql 'DELETE FROM kept WHERE n = 1', 'INSERT INTO kept VALUES (3)'

        (Undo-AppUpgrade postgresql @with -Force).To | Should -Be '1.0'

        Invoke-Sql 'SELECT n FROM kept ORDER BY n' | Should -Be 2, 3
    }
}
