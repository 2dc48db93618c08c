# The recipe releases and data folders of earlier builds (tests/StoredFiles), as source and as rollback target of this build's
# recipes. The tests of each block build on each other. Releases since 0.3.0 need their own recipe program, whose build takes
# too long for CI.

BeforeDiscovery {
    $archives = Get-Item "$PSScriptRoot/../../StoredFiles/*-recipes/*.tar.xz" | ForEach-Object {
        @{ Release = $_.Directory.Name -replace '-recipes'; Recipe = $_.Name -replace '\..*'; Archive = $_.FullName }
    }
    $noMysql = -not (Get-Command micromamba -ErrorAction Ignore)
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    . "$PSScriptRoot/../../StoredFiles/RecipeData.ps1"

    function Send-Server([string[]] $Line) { & $server.Send $machine.Address $Line }

    # Writes a mark, then reads the stored data and every mark so far.
    function Assert-Served([string] $Version, [string] $Mark) {
        "$((Get-AppVersion $Recipe -Node $node | Where-Object Role -EQ Active).Version)" | Should -Be $Version
        $null = Send-Server ($server.Mark -f $Mark)
        $marks.Add($Mark)
        Send-Server $server.Marks | Should -BeExactly $marks
        Send-Server $server.Read | Should -BeExactly (Get-Content ($Archive -replace '\.tar\.xz$', '.txt'))
    }

    function Restart-Guest([string] $Version) {
        $killed = (Get-VmGuest $Recipe $Version -Node $node).Pid
        $null = Invoke-VmTestbedCommand $machine "kill -KILL $killed"
        $null = Wait-Until -Because "$Version runs again" -TimeoutSeconds 120 {
            (Get-VmGuest $Recipe $Version -Node $node | Where-Object { $_.Pid -ne $killed -and $_.State -eq 'Running' }) -and
            (Get-AppVersion $Recipe $Version -Node $node).State -eq 'Running'
        }
    }
}

$recipeTests = {
    BeforeAll {
        $server = $servers[$Recipe]
        $marks = [Collections.Generic.List[string]]::new()
        if ($server['Prepare']) { $null = Invoke-VmTestbedCommand $machine $server.Prepare }
        Set-StoredSetting $Recipe $node
    }

    It 'run on this daemon' {
        Copy-Item $Archive "$($machine.Folder)/tmp/stored.tar.xz"
        $folder = "/var/lib/vmproxy/guests/$Recipe/1.0"
        $null = Invoke-VmTestbedCommand $machine "mkdir -p $folder && tar -xf /tmp/stored.tar.xz -C $folder state"
        tar -xf $Archive -C $TestDrive release
        if ($Release -ne '5edadbf') {
            Restore-StoredProgram (Get-ReleasedProgram $Release) "$TestDrive/release/release.json" "$TestDrive/release"
        }

        ($node | Publish-AppVersion "$TestDrive/release" | Wait-AppUpgrade -TimeoutSec 180).State | Should -Be Succeeded
        if ($Recipe -eq 'etcd') {
            # The data has the address of another testbed.
            $member = (Send-Server 'member list') -replace ',.*'
            $null = Send-Server "member update $member --peer-urls http://$($machine.Address):2380"
        }
        Assert-Served 1.0 started
    }

    It 'are switched to this recipe' {
        $null = New-StoredRelease $Recipe 2.0 "$TestDrive/next" | Publish-AppVersion -Node $node |
            Wait-AppUpgrade -TimeoutSec 180
        $null = $node | Switch-AppVersion $Recipe 2.0 -MaxPause 0:01:00 -ErrorAction Stop
        Assert-Served 2.0 switched
    }

    It 'take the data back after a crash of the stale version' {
        Restart-Guest 1.0
        $null = $node | Undo-AppUpgrade $Recipe 2.0 -MaxPause 0:01:00 -Force -ErrorAction Stop
        Assert-Served 1.0 returned
    }

    It 'keep it and accept writes after another crash' {
        Restart-Guest 1.0
        Assert-Served 1.0 restarted
    }
}

$releaseTests = {
    BeforeAll {
        $machine = New-VmTestbed "stored-$PID" -Nodes 1 -Temporary
        $node = $machine | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    }

    AfterAll {
        $node | Disconnect-VmNode
        Remove-VmTestbed "stored-$PID"
    }

    foreach ($each in $archives | Where-Object Release -EQ $Release) {
        Context 'of <Recipe>' -ForEach @($each) -Skip:($each.Recipe -eq 'mysql' -and $noMysql) -Fixture $recipeTests
    }
}

foreach ($name in $archives.Release | Select-Object -Unique) {
    $block = @{ Name = "<Release>'s release and data"; ForEach = @{ Release = $name }; Fixture = $releaseTests }
    if ($name -eq '5edadbf') { Describe @block -Tag DataSafety } else { Describe @block -Tag Recipes }
}
