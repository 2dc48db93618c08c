# A host whose servers an earlier build has imported (tests/StoredFiles) gets this daemon, and this build exports them. The tests
# build on each other.

BeforeDiscovery {
    $hosts = Get-Item "$PSScriptRoot/../../StoredFiles/*-host" | ForEach-Object {
        @{ Release = $_.Name -replace '-host'; Folder = $_.FullName }
    }
    $recipes = 'etcd', 'mysql', 'postgresql', 'redis'
    $noMysql = -not (Get-Command micromamba -ErrorAction Ignore)
}

Describe 'The host that <Release> has imported' -Tag Recipes -ForEach $hosts -Skip:$noMysql {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        . "$PSScriptRoot/../../StoredFiles/RecipeData.ps1"
        $null = Get-ProgramFolder mysql 1.0
        $machine = New-VmTestbed "stored-$PID" -Nodes 1 -Systemd -Temporary
        Copy-Item "$Folder/host.tar.xz" "$($machine.Folder)/tmp"
        $null = Invoke-VmTestbedCommand $machine "set -e; $($servers.mysql.Prepare)
            rm -rf /etc/postgresql /var/lib/postgresql /var/lib/redis /var/lib/etcd /var/lib/mysql
            tar -xf /tmp/host.tar.xz -C / && systemctl daemon-reload"
        foreach ($each in Get-Item "$($machine.Folder)/var/lib/vmproxy/releases/*/1.0") {
            Restore-StoredProgram $Release "$each/release.json" "$each/tree"
        }
        $node = $machine | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')

        function Assert-Served([string] $Recipe, [string[]] $Marks) {
            $server = $servers[$Recipe]
            $null = & $server.Send $machine.Address ($server.Mark -f $Marks[-1])
            & $server.Send $machine.Address $server.Marks | Should -BeExactly $Marks
            & $server.Send $machine.Address $server.Read | Should -BeExactly (Get-Content "$Folder/$Recipe.txt")
        }
    }

    AfterAll {
        $node | Disconnect-VmNode
        Remove-VmTestbed "stored-$PID"
    }

    It 'runs <_> on this daemon' -ForEach $recipes {
        $recipe = $_
        $null = Wait-Until { (Get-AppVersion $recipe -Node $node).State } -Is { $_ -eq 'Running' } -TimeoutSeconds 180 `
            -Because "$recipe starts"

        Assert-Served $recipe started
    }

    It 'gets its service of <_> back, with the data' -ForEach $recipes {
        $unit = (Export-AppVersion $_ -Node $node -Force -ErrorAction Stop -WarningAction SilentlyContinue 6>$null).Unit

        $null = Invoke-VmTestbedCommand $machine "systemctl is-active $unit"
        Assert-Served $_ started, exported
    }

    It 'keeps nothing of the imports in its units and configuration' {
        Invoke-VmTestbedCommand $machine 'find /etc/systemd/system/*/ /var/lib -maxdepth 1 \
            -name zz-vmproxy.conf -o -name vmproxy.blocked -o -name "*.placeholder"
            grep -ril versionmanager /etc/redis /etc/postgresql || :' | Should -BeNullOrEmpty
    }
}
