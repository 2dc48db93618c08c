# Releases that name no user: what their guests can read and write, beside other applications and earlier versions.

BeforeDiscovery {
    # User-mode Linux before 6.13 cannot run processes on a processor with AMX (Guests/Uml/UmlHost.cs).
    $hasAmx = Select-String -Path /proc/cpuinfo -Pattern ' amx_tile' -Quiet
    $umlRuns = -not $hasAmx -or [version](& linux.uml --version) -ge [version]'6.13'
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')
    # A node of its own, because the tests grant its folders.
    $testbed = "users-$PID"
    $machine = New-VmTestbed -Name $testbed -Nodes 1 -Temporary
    $node = ($machine | Connect-VmNode).Name
    $null = Install-VmNode -Node $node -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    $null = Invoke-Host $machine 'mkdir -p /var/lib/own; mount -t tmpfs -o mode=755 none /var/lib/own
        mkdir /var/lib/mail; (umask 077; echo secret >/var/lib/mail/key)'

    # Like Rails, it refuses to start over a pid file.
    function Publish-Site([string] $Name, [string] $Version, [int] $Port, [hashtable] $With = @{}) {
        $folder = "$TestDrive/$Name-$Version"
        $null = New-Item "$folder/tmp/pids/server.pid" -Value 1 -Force
        Set-Content "$folder/run.sh" 'set -eC', 'touch tmp/started', 'echo $$ >tmp/pids/server.pid',
            "exec busybox httpd -f -p $Port -h /app"
        Set-Content "$folder/index.html" $Version
        if (-not $With.ContainsKey('User')) { chmod 600 "$folder/index.html" }
        $null = New-AppRelease $folder $Name $Version /bin/sh, run.sh -Port "tcp/$Port" -Strategy Single @With 6>$null
        $null = Publish-AppVersion $folder -Node $node -NoStart
        $null = New-VmGuest $Name $Version -Node $node -ErrorAction Stop
    }
    function Invoke-Guest([string] $Name, [string] $Version, [string] $Command) {
        Invoke-VmGuest $Name $Version -Node $node -Command sh, -c, "($Command) 2>&1 || true"
    }
    function Get-Page([int] $Port) { Invoke-Host $machine "busybox wget -qO- http://$((Get-VmNode $node).Address):$Port/" }
}

AfterAll {
    if ($node) { Disconnect-VmNode $node -ErrorAction Ignore }
    Remove-VmTestbed -Name $testbed
}

Describe 'A release without a user, with the isolation <Isolation>' -Tag Integration -ForEach @(
    @{ Isolation = 'Namespace'; Site = 'blog'; Port = 81; Earlier = 'nobody' }
    @{ Isolation = $umlRuns ? 'Uml' : 'Namespace'; Site = 'wiki'; Port = 82; Earlier = 'root' }
) {
    BeforeAll {
        $uploads = @{ State = 'uploads'; SharedState = $true }
        $null = Invoke-Host $machine "mkdir /var/lib/own/$Site; echo photo >/var/lib/own/$Site/a"
        Set-AppFolder $Site Shared "/var/lib/own/$Site" -GuestPath /srv/media -Node $node
        Publish-Site $Site 1.0 $Port ($uploads + @{ User = $Earlier })
        Invoke-Guest $Site 1.0 'umask 077; mkdir uploads/old; echo one >uploads/old/a' | Should -BeNullOrEmpty
        Publish-Site $Site 2.0 $Port ($uploads + @{ Isolation = $Isolation })
    }

    It 'serves its private file at a low port, as a user with a home' {
        Get-Page $Port | Should -Be '2.0'
        Invoke-Guest $Site 2.0 'id -un; id -gn; touch ~/a /run/a.pid' | Should -Be "vm-$Site", "vm-$Site"
    }

    It 'cannot read another service''s key' {
        Invoke-Guest $Site 2.0 'cat /var/lib/mail/key' | Should -BeLike '*Permission denied'
    }

    It 'writes to a granted folder of root' {
        Invoke-Guest $Site 2.0 'echo more >>/srv/media/a' | Should -BeNullOrEmpty
        Invoke-Host $machine "cat /var/lib/own/$Site/a" | Should -Be photo, more
    }

    It 'does not see a folder that another application gets later' {
        $null = Invoke-Host $machine "mkdir /var/lib/later-$Site; echo photo >/var/lib/later-$Site/a"
        Invoke-Guest $Site 2.0 "ls /var/lib/later-$Site" | Should -Be a

        Set-AppFolder other Shared "/var/lib/later-$Site" -Node $node

        Invoke-Guest $Site 2.0 "ls /var/lib/later-$Site" | Should -BeNullOrEmpty
    }

    It 'has an empty scratch folder after a restart, which is no loss' {
        Invoke-Guest $Site 2.0 'echo data >tmp/left' | Should -BeNullOrEmpty
        Get-AppHealth $Site -Node $node | ConvertTo-Json -Depth 3 -WarningAction Ignore | Should -Not -BeLike '*/app/tmp*'

        $null = Restart-AppVersion $Site 2.0 -Node $node -Confirm:$false -ErrorAction Stop 3>$null 6>$null

        Invoke-Guest $Site 2.0 'find tmp -type f -size +0' | Should -Be tmp/pids/server.pid
    }

    It 'shares its uploads with a version of <Earlier>, also after a rollback' {
        Invoke-Guest $Site 2.0 'umask 077; echo two >>uploads/old/a; mkdir uploads/new; echo two >uploads/new/a' |
            Should -BeNullOrEmpty

        $null = Undo-AppUpgrade $Site -Node $node -Confirm:$false -ErrorAction Stop 3>$null 6>$null

        Get-Page $Port | Should -Be '1.0'
        Invoke-Guest $Site 1.0 'echo one >>uploads/new/a; cat uploads/old/a uploads/new/a' | Should -Be one, two, two, one
    }
}

Describe 'Another application' -Tag Integration {
    It 'sees no granted folder of the others, even as root' {
        Publish-Site shop 1.0 83 @{ User = 'root' }

        Invoke-Guest shop 1.0 'id -un; find /var/lib/later-blog /var/lib/later-wiki -type f' | Should -Be root
    }

    It 'gets root''s files on a file system that cannot map owners' {
        $null = Invoke-Host $machine 'mkdir -p /var/lib/layered/a'
        Set-AppFolder forum Shared /var/lib/layered -Node $node
        Publish-Site forum 1.0 85

        Invoke-Guest forum 1.0 'touch /var/lib/layered/a/b' | Should -BeNullOrEmpty
    }

    It 'is told how to get a writable folder' {
        { Publish-Site stuck 1.0 84 @{ Scratch = @() } } | Should -Throw '*Read-only file system*-Scratch tmp*'
    }
}
