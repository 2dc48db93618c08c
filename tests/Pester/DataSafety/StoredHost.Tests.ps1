# A host whose servers an earlier build has imported (tests/StoredFiles) gets this daemon, and this build restarts or switches
# them, and exports them. The tests build on each other.
#
# A native build of the earlier recipe program takes too long for CI, so there the guests run this build's. The units,
# configuration, data and import records are still the earlier build's. ServerCases.Tests/Compatibility runs the earlier program.

BeforeDiscovery {
    $hosts = Get-Item "$PSScriptRoot/../../StoredFiles/*-host" | ForEach-Object {
        @{ Release = $_.Name -replace '-host'; Folder = $_.FullName }
    }
    $newest = 'abdca0c4'
    $recipes = 'etcd', 'mysql', 'postgresql', 'redis'
}

$tests = {
    BeforeAll {
        $Switches = $_['Switches']
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
        Import-TestedModule
        . "$PSScriptRoot/../../StoredFiles/RecipeData.ps1"
        . "$PSScriptRoot/../../Compat/EarlierBuild.ps1"
        if (Get-Command micromamba -ErrorAction Ignore) { $null = Get-ProgramFolder mysql 1.0 }
        $program = $Guests -eq 'its own' ? (Get-ReleasedProgram $Release) : (Get-BuiltFile 'vmproxy/vmrecipe')
        $disk = $Switches ? @{ DiskMegabytes = 2048; DiskFileSystem = 'ext4' } : @{}
        $machine = New-VmTestbed "stored-$PID" -Nodes 1 -Systemd -Temporary @disk
        Copy-Item "$Folder/host.tar.xz" "$($machine.Folder)/tmp"
        $null = Invoke-VmTestbedCommand $machine "set -e; $($servers.mysql.Prepare)
            rm -rf /etc/postgresql /var/lib/postgresql /var/lib/redis /var/lib/etcd /var/lib/mysql
            tar -xf /tmp/host.tar.xz -C / && systemctl daemon-reload"
        foreach ($each in Get-Item "$($machine.Folder)/var/lib/vmproxy/releases/*/1.0") {
            Restore-StoredProgram $program "$each/release.json" "$each/tree"
        }
        $node = ($machine | Connect-VmNode).Name
        $testing = Convert-Path "$PSScriptRoot/../VersionManager.Testing"
        # This build's module refuses a daemon before 0.6.0, so the earlier release's module does the switch.
        $earlier = Join-Path (Get-RepositoryFile out) "compat/$Release-module"
        $operator = @{ HasModule = [bool]$Switches; Hosts = $machine; Earlier = $earlier }
        if ($Switches) {
            $null = Invoke-Tool "$PSScriptRoot/../../StoredFiles/build-release.sh" $Release $earlier `
                ProxyService GatewayService VersionManager.Cmdlets
            $null = Invoke-Tool install -D $program "$earlier/module/VersionManager/bin/linux-x64/vmrecipe"
        }
        $daemon = $Switches ? "$earlier/vmproxy/vmproxy" : (Get-BuiltFile 'vmproxy/vmproxy')
        Invoke-EarlierModule $operator { param($Node, $Daemon) Install-VmNode -Node $Node -DaemonPath $Daemon } $node, $daemon

        # Replaces the daemon's file, and freezes the new one once it has begun to move the first data folder.
        function Start-LayoutChange {
            # This Redis has no append-only file.
            redis-cli -h $machine.Address --no-auth-warning -a $password SAVE | Should -Be OK
            Copy-Item (Get-BuiltFile 'vmproxy/vmproxy') "$($machine.Folder)/tmp/vmproxy"
            $null = Invoke-Host $machine 'systemctl stop vmproxy; install /tmp/vmproxy /usr/local/bin/vmproxy; sync
                systemctl start vmproxy; daemon=$(systemctl show -P MainPID vmproxy)
                timeout 120 bash -c "until compgen -G \"/var/lib/vmproxy/guests/*/2.0/host.0\"; do :; done; kill -STOP $daemon"'
        }

        function Skip-Unavailable([string] $Recipe) {
            if ($Recipe -ne 'mysql' -or (Get-Command micromamba -ErrorAction Ignore)) { return }
            Set-ItResult -Skipped -Because 'MySQL needs micromamba'
        }

        function Assert-Served([string] $Recipe, [string[]] $Marks) {
            $null = Invoke-StoredClient $Recipe $machine.Address mark, $Marks[-1]
            Invoke-StoredClient $Recipe $machine.Address marks | Should -BeExactly $Marks
            Invoke-StoredClient $Recipe $machine.Address read | Should -BeExactly (Get-Content "$Folder/$Recipe.txt")
        }
    }

    AfterAll {
        $node | Disconnect-VmNode
        Remove-VmTestbed "stored-$PID"
    }

    It 'runs <_> on this daemon' -ForEach $recipes {
        Skip-Unavailable $_
        Invoke-EarlierModule $operator -ArgumentList $testing, $node, $_ -Script {
            param($Testing, $Node, $Recipe)
            Import-Module $Testing
            Wait-Until { (Get-AppVersion $Recipe -Node $Node).State } -Is { $_ -eq 'Running' } -TimeoutSeconds 180 `
                -Because "$Recipe starts"
        }

        Assert-Served $_ started
    }

    if ($Exported -eq '1.0') {
        It 'restarts <_>' -ForEach $recipes {
            Skip-Unavailable $_
            $null = Restart-AppVersion $_ -Node $node -ObserveSec 0 -ErrorAction Stop 3>$null

            Assert-Served $_ started, moved
        }
    }
    else {
        It 'switches <_> to a new release' -ForEach $recipes {
            Skip-Unavailable $_
            # A testbed's data folder is a file system of its own, out of which an export cannot rename.
            $null = Invoke-VmTestbedCommand $machine "mkdir -m 755 /var/lib/disk-$_"
            $stored = "$($machine.Folder)/var/lib/vmproxy/releases/$_/1.0"
            rsync -r --exclude /recipe "$stored/tree/" "$TestDrive/$_"
            # There is no way back to MySQL's recipe before 0.6.0.
            $isOneWay = $_ -eq 'mysql' -and $Guests -eq 'its own' -and -not $Switches -and
                $Release -in '2638c51', 'b53150a4', 'ccea9d24'
            $consent = $isOneWay ? @{ Accept = 'NoRollback' } : @{}

            Invoke-EarlierModule $operator -ArgumentList $testing, $node, $_, $stored, "$TestDrive/$_", $consent -Script {
                param($Testing, $Node, $Recipe, $Stored, $Path, $Consent)
                Import-Module $Testing
                $old = Get-Content "$Stored/release.json" | ConvertFrom-Json -AsHashtable
                Set-AppFolder $Recipe Disk "/var/lib/disk-$Recipe" -Node $Node -ErrorAction Stop 3>$null
                New-AppRelease $Path $Recipe 2.0 -Recipe $Recipe -User $old.user -Environment $old.environment `
                    -MigrationStart Manual 3>$null | Publish-AppVersion -Node $Node | Wait-AppUpgrade -ErrorAction Stop 6>$null
                Switch-AppVersion $Recipe 2.0 -Node $Node -MaxPause 0:03:00 -Force @Consent -ErrorAction Stop 3>$null 6>$null
                Wait-Until { (Get-AppTraffic $Recipe -Node $Node).Cutover.State -ne 'Running' } -TimeoutSeconds 120 `
                    -Because 'the switch is cleaned up'
            }

            Assert-Served $_ started, moved
        }

        Context 'after a reboot' {
            BeforeAll {
                $node | Disconnect-VmNode
                $about = @{ Testbed = "stored-$PID"; Node = 'n1' }
                if ($Switches) {
                    Start-LayoutChange
                    Stop-TestbedNode @about
                    Start-TestbedNode @about -Address $machine.Address
                    Wait-TestbedNode @about -Deadline (Get-Date).AddSeconds(120)
                }
                else { Restart-TestbedNode @about }
                $null = $machine | Connect-VmNode -TimeoutSec 60
            }

            It 'serves <_> from the switched version' -ForEach $recipes {
                Skip-Unavailable $_
                $recipe = $_
                $null = Wait-Until { Get-AppVersion $recipe -Node $node -ErrorAction Ignore 3>$null } -TimeoutSeconds 180 `
                    -Is { @($_ | Where-Object State -EQ Running).Count -eq 2 } -Because "both versions of $recipe start"

                Invoke-StoredClient $recipe $machine.Address marks | Should -BeExactly started, moved
                (Get-AppTraffic $recipe -Node $node 3>$null).Active | Should -Be '2.0'
                $path = @{ etcd = 'etcd/default'; postgresql = 'postgresql/15/main' }[$recipe] ?? $recipe
                $null = Wait-Until { (Get-AppFolder $recipe -Node $node | Where-Object Version -EQ '2.0').HostPath } `
                    -Is { $_ -eq "/var/lib/$path" } -Because 'its folder has the imported path'
            }
        }
    }

    It 'gets a service of <_> back, with the data' -ForEach $recipes {
        Skip-Unavailable $_
        $unit = (Export-AppVersion $_ -Node $node -Force -ErrorAction Stop -WarningAction SilentlyContinue 6>$null).Unit

        $null = Invoke-VmTestbedCommand $machine "systemctl is-active $unit"
        Invoke-Host $machine "grep -rlsF `"'$_'`" /etc/systemd/system --include zzz-vmproxy.conf || :" | Should -BeNullOrEmpty
        Assert-Served $_ started, moved, exported
    }

    # After a switch, the imported units have stale data and stay blocked.
    if ($Exported -ne '1.0') { return }
    It 'keeps nothing of the imports in its units and configuration' {
        Skip-Unavailable mysql
        Invoke-VmTestbedCommand $machine 'find /etc/systemd/system/*/ /var/lib -maxdepth 1 \
            -name zz-vmproxy.conf -o -name vmproxy.blocked -o -name "*.placeholder"
            grep -ril versionmanager /etc/redis /etc/postgresql || :' | Should -BeNullOrEmpty
    }
}

foreach ($each in $hosts) {
    $title = 'The host that <Release> has imported, with <Guests> recipe program and <Exported> to export'
    foreach ($version in '1.0', '2.0') {
        $current = $each + @{ Guests = 'the current'; Exported = $version }
        if ($each.Release -eq $newest -and $version -eq '2.0') {
            Describe $title -Tag DataSafety, CI -ForEach $current -Fixture $tests
        }
        elseif ($version -eq '1.0' -or $each.Release -ne '2638c51') {
            Describe $title -Tag DataSafety -ForEach $current -Fixture $tests
        }
        $own = $each + @{ Guests = 'its own'; Exported = $version }
        if ($version -eq '2.0' -and $each.Release -in 'b53150a4', 'ccea9d24') {
            Describe 'The host that <Release> has imported and switched, with a power cut while its folders move' -Tag Long `
                -ForEach ($own + @{ Switches = $true }) -Fixture $tests
        }
        Describe $title -Tag Long -ForEach $own -Fixture $tests
    }
}
