# Every example of the help, and of the topic about the module, is run unchanged, against fake nodes of the names in it, with Yes
# to every question. First with $WhatIfPreference, which must change nothing.

BeforeDiscovery {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $examples = foreach ($command in Get-Command -Module VersionManager -CommandType Cmdlet) {
        foreach ($example in (Get-Help $command.Name -Full).examples.example) { @{ Name = $command.Name; Code = $example.code } }
    }
    # The lines of a block of the topic are run together.
    $topic = [regex]::Matches((Get-Help about_VersionManager), '(?m)(^ {8}\S.*\n?)+') | ForEach-Object {
        @{ Name = 'about_VersionManager'; Code = $_.Value -replace '(?m)^ +|\s+$' }
    }
    if (-not $topic) { throw 'The topic about_VersionManager shows no command.' }
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    . (Join-Path $PSScriptRoot '../Contract/World.ps1')
    $names = 'n1', 'n2', 'n3', 'web1'
    $nodes = Start-FakeNode -Name $names -NotConnected
    $folder = "$TestDrive/world"
    New-World $folder $nodes
    $daemon = New-FakeDaemonFile "$TestDrive/daemon"
    function Get-FileState {
        Get-ChildItem $folder -Recurse -File -Force | Get-FileHash | ForEach-Object { "$($_.Path) $($_.Hash)" }
    }
    $nodes | ForEach-Object { ln "$($_.root)/run/vmproxy/vmproxy.sock" "$($_.root)/run/canned" }
    $before = $env:HOME
    $env:HOME = "$folder/home"
}

AfterAll {
    $env:HOME = $before
    Stop-FakeNode $nodes
}

Describe '<Name>: <Code>' -Tag Long -ForEach ($examples + $topic) {
    BeforeAll {
        $releases = 'build/1.0', 'build/2.0', 'store/2.0' | ForEach-Object { "$folder/$_" }
        Remove-Item ($releases | ForEach-Object { "$_/release.json" }) -ErrorAction Ignore
        # Publishing needs a release.
        if ($Name -notin 'New-AppRelease', 'about_VersionManager') {
            $state = $Name -eq 'Import-AppVersion' ? @{ State = '/var/lib/sourcerouter' } : @{}
            foreach ($release in $releases) {
                $null = New-AppRelease $release sourcerouter (Split-Path $release -Leaf) ./sourcerouter @state -ErrorAction Stop
            }
        }
    }

    AfterAll {
        # Installing and uninstalling replace or remove the daemon and its socket. Open channels would hide that for a while.
        if ($Code -match '(Uni|I)nstall-VmNode') {
            Disconnect-VmNode $names -ErrorAction Ignore
            foreach ($root in $nodes.root) {
                $null = New-Item -ItemType Directory "$root/run/vmproxy" -Force
                ln -f "$root/run/canned" "$root/run/vmproxy/vmproxy.sock"
                $null = New-FakeDaemonFile "$root/usr/local/bin/vmproxy"
            }
        }
    }

    BeforeEach {
        # A fake node runs shell commands on this machine, so these would use its Docker, its apt and its units.
        if ($Code -match ' -(ComposeFile|BuildNode|Program) ') {
            Set-ItResult -Skipped -Because 'it needs a real host, which the scenarios Compose, Mariadb and ServiceUpgrade provide'
        }
        Set-World $nodes
        if ($Code -match '-AppFolder|-AppSetting|-AppGateway') { Set-FakeAnswer $nodes 'GET /v1/node' (New-FakeNodeInfo) }
        if ($Code -match 'Switch-AppVersion|Get-AppTraffic|-AcceptDataLoss') {
            $direction = $Code -match 'shop 1.0|Undo-' ? @{ From = '2.0'; To = '1.0' } : @{}
            Set-FakeCutover $nodes -Application shop -Clustered:($Code -match '-Exclude') @direction
        }
        $null = Connect-VmNode $names -ErrorAction Stop
        if ($Name -match '^(Import|Restart|Export)-AppVersion') { Set-FakeHandover $nodes db, shop, sourcerouter }
        if ($Name -eq 'Invoke-DatabaseUpgrade') { Set-FakeDatabaseUpgrade $nodes }
        if ($Name -like '*-AppWrite') { Set-FakeJournal $nodes shop }
        if ($Code -match '-AppShadow') { Set-FakeShadow $nodes shop }
        if ($Code -match ' -Shadow| -Rehearse') { Set-FakeShadow $nodes sourcerouter }
        if ($Name -eq 'Invoke-AppUpgrade' -or $Code -match '(?m)^Invoke-AppUpgrade') { Set-FakeRollout $nodes }
        if ($Code -match '-PerHop|shop -Data') { Set-FakeCutover $nodes -Application shop }
        if ($Code -match 'Sync-AppVersion db .*-Data') {
            Set-FakeCutover $nodes -Application db
            $traffic = (New-FakeList traffic @{ application = 'db'; isRebuilding = $true } | ConvertFrom-Json).items[0]
            Set-FakeAnswer $nodes 'POST /v1/traffic/db/rebuild' (ConvertTo-Json $traffic)
        }
        if ($Name -eq 'Compare-AppVersion') { Set-FakeComparison $nodes }
        if ($Name -like '*-AppRollout') { Set-FakeRollout $nodes -Paused shop }
        # Resuming grants no approval, and would wait for one.
        if ($Name -eq 'Resume-AppRollout') { $null = Approve-AppRollout shop 6>$null }
        if ($Code -match 'Get-AppEvent|Get-AppHealth|Export-VmReport') { Set-FakeHistory $nodes }
        $asked = @(Get-FakeRequest $nodes -Changing).Count
        $files = Get-FileState
    }

    # In the topic, a later line needs the result of an earlier one.
    if ($Name -ne 'about_VersionManager') {
        It 'changes nothing with $WhatIfPreference' {
            $result = Invoke-Example $Code $folder $daemon $true

            $result.Errors | ForEach-Object { "$($_.FullyQualifiedErrorId): $_" } | Should -BeNullOrEmpty
            @(Get-FakeRequest $nodes -Changing).Count | Should -Be $asked
            Get-FileState | Should -Be $files
            $result.Questions | Should -BeNullOrEmpty
        }
    }

    It 'does what it says' {
        $result = Invoke-Example $Code $folder $daemon $false

        $result.State | Should -Be Completed
        $result.Errors | ForEach-Object { "$($_.FullyQualifiedErrorId): $_" } | Should -BeNullOrEmpty
    }
}
