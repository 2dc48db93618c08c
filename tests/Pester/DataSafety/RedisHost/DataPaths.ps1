# Data folders that are not one server's alone, or on another file system. The last step uninstalls the daemon.

Context 'with a file system inside its data folder' {
    It 'is refused' {
        $server = Start-HostServer nested 6420
        $null = Invoke-Host $Machine "mkdir $($server.Data)/archive; mount -t tmpfs archive $($server.Data)/archive"

        { Import-Server $server } | Should -Throw '*is mounted at /var/lib/redis/nested/archive*'
    }
}

Context 'with a second instance in its data folder, which is stopped during the switch' {
    It 'leaves that instance its data' {
        $server = Start-HostServer shared 6421
        $second = Start-HostServer second 6422 "dir $($server.Data)", 'dbfilename second.rdb'
        $null = Send-Local $second 'SET key kept'
        $null = Invoke-Host $Machine "systemctl stop $($second.Unit)"

        $null = Import-Server $server
        Publish-Successor $server
        Switch-Server shared 2.0

        $null = Invoke-Host $Machine $second.Start
        Send-Local $second 'GET key' | Should -Be kept
    }
}

Context "with a later version on the daemon's own file system" {
    BeforeAll {
        $server = Start-HostServer mounted 6423
        $null = Import-Server $server
        Copy-Item "$TestDrive/mounted" "$TestDrive/mounted-2.0" -Recurse
        $null = New-RedisRelease mounted 2.0 6423 @{ User = 'redis'; MaxPause = '0:01:00' } | Publish-AppVersion -Node $Node |
            Wait-AppUpgrade -TimeoutSeconds 180 -ErrorAction Stop 3>$null 6>$null
        Switch-Server mounted 2.0
    }

    It "has that version's files in an archive of the data path" {
        $null = Send-Local $server 'SET key switched', SAVE

        Invoke-Host $Machine "tar -cP $($server.Data) 2>/dev/null | grep -ac switched" | Should -Be 1
    }

    It 'frees the path for a rollback' {
        Switch-Server mounted 1.0
        Invoke-Host $Machine "findmnt $($server.Data) || ls -d $($server.Data)*" | Should -Be $server.Data
        Switch-Server mounted 2.0
    }

    It 'serves its current data again after an uninstall and an install' {
        $null = Send-Local $server 'SET key kept'

        Uninstall-VmNode @On -WarningVariable warnings 6>$null

        "$warnings" | Should -BeLike '*mounted 2.0 is kept in*It is the current data. Install-VmNode serves it again*'
        Invoke-Host $Machine "systemctl start $($server.Unit); ss -Hltn sport = :$($server.Port)" | Should -BeNullOrEmpty
        $marker = "/etc/systemd/system/$($server.Unit -replace '\.service$').service.d/vmproxy.blocked"
        $install = @{ Node = $On.Node; DaemonPath = Get-BuiltFile 'vmproxy/vmproxy'; ErrorAction = 'Stop' }
        $null = Invoke-Host $Machine "mv $marker $marker.off"
        { Install-VmNode @install } | Should -Throw '*would start a second server*'
        $null = Invoke-Host $Machine "mv $marker.off $marker"

        $null = Install-VmNode @install

        $read = "redis-cli -p $($server.Port) GET key 2>&1 || :"
        Wait-Until { Invoke-Host $Machine $read } -Is { $_ -eq 'kept' } -TimeoutSeconds 120 -Because 'the server starts again'
    }

    It 'keeps the current data through -RemoveState, which says where' {
        $null = Send-Local $server 'SET key last'

        Uninstall-VmNode @On -RemoveState -WarningVariable warnings

        $current = @($warnings -like '*mounted 2.0*It is the current data*') -replace '.* is kept in (\S+)\. .*', '$1'
        Invoke-Host $Machine "grep -ac last $current/dump.rdb" | Should -Be 1
    }
}
