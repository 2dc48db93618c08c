# Debian's WordPress and MariaDB with their default settings. PHP takes 'localhost' for the Unix socket.

Describe 'WordPress' -Tag Long {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryFile module/testbed/VersionManager.Testbed.psd1)
        Import-TestedModule
        $machine = New-VmTestbed -Name "wordpress-$PID" -Nodes 1 -Systemd -Temporary
        $node = $machine | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        $on = @{ Node = $node; Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
        Copy-Item "$PSScriptRoot/debian/wordpress.sh" "$($machine.Folder)/tmp"
        $null = Invoke-Host $machine 'bash /tmp/wordpress.sh install; systemd-run --unit visitor bash /tmp/wordpress.sh comment'
        $log = "$($machine.Folder)/tmp/comments"

        function Assert-Comment {
            $count = @(Get-Content $log).Count
            Wait-Until { @(Get-Content $log).Count -gt $count + 3 } -TimeoutSeconds 120 -Because 'the visitor comments'
            $posted = Get-Content $log
            $stored = Invoke-Host $machine 'mariadb -Ne "SELECT comment_content FROM wordpress.wp_comments"'
            $posted -notmatch ' 302$' | Should -BeNullOrEmpty
            $posted -replace ' .*' | Where-Object { $_ -notin $stored } | Should -BeNullOrEmpty
        }
        Assert-Comment
    }

    AfterAll {
        $node | Disconnect-VmNode
        Remove-VmTestbed -Name "wordpress-$PID"
    }

    It 'stores every comment during an import' {
        $null = Import-AppVersion db 1.0 -Recipe mysql -Unit mariadb -Path "$TestDrive/db" @on 6>$null

        Assert-Comment
    }

    It 'stores every comment during a switch' {
        Publish-CopiedRelease "$TestDrive/db" -Recipe mysql -Version 2.0 -Node $node
        $null = Switch-AppVersion db 2.0 @on 6>$null

        Assert-Comment
    }

    It 'stores every comment during a rollback' {
        $null = Undo-AppUpgrade db 2.0 @on 6>$null

        Assert-Comment
    }
}
