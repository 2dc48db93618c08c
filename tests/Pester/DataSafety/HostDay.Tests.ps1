# An ordinary day's jobs run on a managed host and on an unmanaged one, and must have the same results. The jobs are in the
# folder HostDay. The backup and the restore are those of docs/reference/backups.md.

BeforeDiscovery {
    $servers = @(
        @{ Server = 'Redis'; Recipe = 'redis'; Unit = 'redis-server' }
        @{ Server = 'MariaDB'; Recipe = 'mysql'; Unit = 'mariadb' }
        @{ Server = 'etcd'; Recipe = 'etcd'; Unit = 'etcd' }
        @{ Server = 'PostgreSQL'; Recipe = 'postgresql'; Unit = 'postgresql@15-main' }
    )
    $jobs = @(
        @{ Job = 'stop_and_start'; Result = 'down', 'inactive', 'before_stop', 'active' }
        @{ Job = 'restore_backup'; Result = 'before_backup', 'after_restore' }
        @{ Job = 'restore_archive'; Result = 'before_archive', 'after_restore' }
        @{ Job = 'renew_certificate'; Result = , 'renewed' }
        @{ Job = 'change_access'; Result = 'admitted', 'rejected' }
        @{ Job = 'edit_configuration'; Result = 'applied or refused', 'down', 'before_edit' }
        @{ Job = 'rotate_logs'; Result = , 'rotated' }
        @{ Job = 'update_package'; Result = 'before_update', 'restarted', 'active' }
    )
}

BeforeAll {
    Import-Module "$PSScriptRoot/../VersionManager.Testing"
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule

    function Invoke-Job([psobject[]] $On, [string] $Name) { Invoke-Host $On "bash /var/lib/day/jobs.sh $Name" }

    function Assert-Job([string] $Name, [string[]] $Result) {
        Invoke-Job $control $Name | Should -BeExactly $Result -Because 'the unmanaged host shows what is right'
        Invoke-Job $managed $Name | Should -BeExactly $Result
    }

    function Assert-Reboot {
        $null = Invoke-Job $hosts prepare_reboot
        $node | Disconnect-VmNode
        'n1', 'n2' | ForEach-Object { Restart-TestbedNode -Testbed $testbed -Node $_ }
        Assert-Job after_reboot 'active', 'at_boot', 'before_reboot'
        $null = $managed | Connect-VmNode -TimeoutSec 60
    }
}

$day = {
    BeforeAll {
        $testbed = "day-$PID"
        $managed, $control = $hosts = New-VmTestbed $testbed -Nodes 2 -Systemd -Temporary
        $section = ((Get-Content (Get-RepositoryFile docs/reference/backups.md) -Raw) -split "\n### $Server\n")[1]
        $backup, $restore = [regex]::Matches($section, '(?s)```sh\n(.*?)```')[0, 1] |
            ForEach-Object { $_.Groups[1].Value.Replace('/srv/backup', '/var/lib/backup') }
        foreach ($each in $hosts) {
            $folder = New-Item "$($each.Folder)/tmp/day" -ItemType Directory
            Copy-Item "$PSScriptRoot/HostDay/jobs.sh" $folder
            Copy-Item "$PSScriptRoot/HostDay/$Recipe.sh" "$folder/server.sh"
            Set-Content "$folder/backup.sh" $backup
            Set-Content "$folder/restore.sh" $restore
        }
        $null = Invoke-Host $hosts 'cp -r /tmp/day /var/lib; bash /var/lib/day/jobs.sh prepare_host'
        $node = $managed | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $on = @{ Node = $node.Name; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
        $null = Import-AppVersion db 1.0 -Recipe $Recipe -Unit $Unit -Path "$TestDrive/1.0" -Force @on 6>$null
    }

    AfterAll {
        Get-VmNode 3>$null | Disconnect-VmNode
        Remove-VmTestbed $testbed
    }

    Context 'after its import' {
        It 'does <Job>' -ForEach $jobs { Assert-Job $Job $Result }

        It 'is ready for a later unit at boot' { Assert-Reboot }
    }

    Context 'after a switch' {
        BeforeAll {
            # A testbed's data folder is a file system of its own, out of which no folder can be renamed.
            $null = Invoke-Host $managed 'mkdir /var/lib/disk'
            $null = Set-AppFolder db Disk /var/lib/disk @on
            cp -a "$TestDrive/1.0" "$TestDrive/2.0"
            $old = Get-Content "$TestDrive/1.0/release.json" | ConvertFrom-Json -AsHashtable
            $variables = $old['environment'] ?? @{}
            $variables.Remove('PGDATA')
            $state = $Recipe -eq 'mysql' ? @{ State = $old.state } : @{}
            $null = New-AppRelease "$TestDrive/2.0" db 2.0 -Recipe $Recipe -User $old.user -Port $old.ports -Force 3>$null `
                -Environment $variables -MigrationStart Manual @state | Publish-AppVersion @on |
                Wait-AppUpgrade -TimeoutSeconds 300 -ErrorAction Stop 6>$null
            $null = Switch-AppVersion db 2.0 -MaxPause 0:03:00 -Force @on 6>$null
            Wait-Until { (Get-AppTraffic db @on).Cutover.State -ne 'Running' } -TimeoutSeconds 120 -Because 'it is cleaned up'
        }

        It 'has a folder at its data path, and a socket at that of its socket' { Assert-Job show_paths 'directory', 'no links' }

        It 'does <Job>' -ForEach $jobs { Assert-Job $Job $Result }

        It 'is ready for a later unit at boot' { Assert-Reboot }

        It 'is stopped while the daemon is down, and stays so when that returns' {
            Invoke-Job $managed stop_without_daemon | Should -BeExactly down, down, before_stop
        }

        It 'could be exported' { { Export-AppVersion db -WhatIf @on } | Should -Not -Throw }

        It 'stays down after a start that has failed' {
            Invoke-Job $managed repeat_restore | Should -BeExactly failed, down, before_stop
        }

        It 'runs no program that a later drop-in names' {
            Invoke-Job $managed override_start | Should -BeExactly failed, before_stop
        }

        It 'goes back with the restored data, and not with what the older version has followed' {
            $null = Invoke-Job $managed restore_backup

            $null = Switch-AppVersion db 1.0 -MaxPause 0:03:00 -Force @on 6>$null

            Invoke-Job $managed read_keys | Should -BeExactly after_restore, before_backup
            Wait-Until { (Get-AppTraffic db @on).Cutover.State -ne 'Running' } -TimeoutSeconds 120 -Because 'it is cleaned up'
            Assert-Job restore_archive before_archive, after_restore
        }

        It 'keeps its current data through an uninstall, which says where' {
            $null = Switch-AppVersion db 2.0 -MaxPause 0:03:00 -Force @on 6>$null
            Wait-Until { (Get-AppTraffic db @on).Cutover.State -ne 'Running' } -TimeoutSeconds 120 -Because 'it is cleaned up'
            $null = Invoke-Job $managed 'reset_keys before_uninstall'

            Uninstall-VmNode -Force -RemoveState @on -WarningVariable warnings

            $current = @($warnings -like '*It is the current data*')[0] -replace '.* is kept in (\S+)\. .*', '$1'
            Invoke-Job $managed "serve $current" | Should -BeExactly before_uninstall
        }
    }
}

foreach ($each in $servers) { Describe $each.Server -Tag DataSafety -ForEach $each -Fixture $day }
