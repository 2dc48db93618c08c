# Four connection pools with their default settings, of which two prepare their statements. That needs Debian 13's PgBouncer.

Describe "Connection pools behind the recipe's PgBouncer" -Tag Long {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryScript 'demo/VersionManager.Demo.psm1')
        Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
        Import-TestedModule
        . "$PSScriptRoot/pools/Pools.ps1"
        # Guests see /opt.
        $tree = "/opt/vm-pgbouncer-$PID"
        mmdebstrap --quiet --variant=extract --include=pgbouncer trixie $tree http://deb.debian.org/debian
        $libraries = "$tree/usr/lib/$(uname -m)-linux-gnu"
        $loader = "$libraries/ld-linux-*.so.* --library-path $libraries"
        Set-Content "$tree/run" '#!/bin/sh', "exec $loader $tree/usr/sbin/pgbouncer `"`$@`""
        chmod 755 $tree "$tree/run"
        $null = npm install --silent --prefix $TestDrive pg@8
        $demo = New-Demo -Application postgresql -TimeoutSeconds 120 -Artifacts (Get-RepositoryFile out) -Testbed "pools-$PID"
        Start-CutoverFleet -Demo $demo -With @{ DiskMegabytes = 4096 }
        $null = Set-AppSetting postgresql POOLER_PROGRAM "$tree/run" -Node $demo.VmNodes
        Start-CutoverService -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 1.0) -Megabytes 1
        Publish-StandbyRelease -Demo $demo -Release (New-CutoverRelease -Demo $demo -Version 2.0)
    }

    AfterAll {
        Close-Demo -Demo $demo
        Remove-Item -LiteralPath $tree -Recurse -Force
    }

    It 'see no error in a switch, a rollback and a restart, and lose no write without it' {
        $on = @{ Application = 'postgresql'; Node = $demo.VmNodes; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }

        $errors = Invoke-UnderPools @(
            { Switch-AppVersion @on -Version 2.0 -MaxPause 0:03:00 }
            { Undo-AppUpgrade @on -Version 2.0 -MaxPause 0:03:00 }
            { Restart-AppVersion @on -ObserveSec 0 }
        )

        foreach ($name in $errors.Keys) { Write-Host "${name}: $($errors[$name].Count) errors" }
        $errors.Keys -like '*-6432' | ForEach-Object { $errors[$_] } | Should -BeNullOrEmpty
    }
}
