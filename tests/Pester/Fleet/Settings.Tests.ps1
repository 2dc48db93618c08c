# Settings and secrets on real hosts, with an application and hooks that print them carelessly.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = (Get-TestFleet).Nodes[0, 1]
    $token = [guid]::NewGuid().ToString('N')
    $password = "$token `u{e9} `$(id) 'x'"
    $secret = [Net.NetworkCredential]::new('', $password).SecurePassword
    Set-AppSetting keyring PASSWORD -Secret $secret -Node $nodes
    Set-AppSetting keyring ZONE west -Node $nodes[0]

    $files = @{
        'run.sh'  = "#!/bin/sh`necho `"started in `$ZONE with `$PASSWORD`"`n$(Get-EchoCommand tcp/7231)`n"
        'stop.sh' = "#!/bin/sh`nprintenv ZONE >/srv/keyring/stopped`nexit 1`n"
        'fail.sh' = "#!/bin/sh`necho `"wrong password `$PASSWORD`"`nexit 1`n"
    }
    $with = @{
        Start = 'run.sh'; StopHook = 'stop.sh'; Port = 'tcp/7231'; User = 'nobody'; State = '/srv/keyring'
        Environment = @{ ZONE = 'default' }
    }
    Publish-TestVersion (New-TestRelease keyring 1.0 -Files $files -With $with) -Application keyring -Version 1.0 -Node $nodes

    function Get-StartLine([string] $Node) { (Get-VmLog keyring 1.0 -Node $Node).Text | Where-Object { $_ -like 'started*' } }
}

Describe 'Settings on hosts' -Tag Integration {
    It 'override the release on their own node, and secrets are redacted from the log' {
        Get-StartLine $nodes[0] | Should -Be 'started in west with ***'
        Get-StartLine $nodes[1] | Should -Be 'started in default with ***'
    }

    It 'reach commands unchanged, up to the largest size' {
        $large = "`u{e9}" * 16KB
        Set-AppSetting keyring LARGE $large -Node $nodes[0]
        $script = 'test "$(cat)" = "$PASSWORD" && printenv PASSWORD LARGE'

        Invoke-VmGuest keyring 1.0 -Node $nodes[0] -Command sh, -c, $script -InputLine $password | Should -Be '***', $large
    }

    It 'reach the stop hook at once and the application at its next start' {
        Set-AppSetting keyring ZONE east -Node $nodes[0]

        Remove-VmGuest keyring 1.0 -Node $nodes[0] -Force
        $null = New-VmGuest keyring 1.0 -Node $nodes[0]

        Invoke-VmGuest keyring 1.0 -Node $nodes[0] cat /srv/keyring/stopped | Should -Be east
        (Get-StartLine $nodes[0])[-1] | Should -Be 'started in east with ***'
    }

    It 'give way to the release when they are removed' {
        Get-AppSetting keyring ZONE, LARGE -Node $nodes | Remove-AppSetting -Force

        Invoke-VmGuest keyring 1.0 -Node $nodes[0] printenv ZONE | Should -Be default
        Assert-OneError NotFound Remove-AppSetting { Remove-AppSetting keyring ZONE -Node $nodes[0] -Force }
    }

    It 'are redacted from the reason when <Failing> fails' -ForEach @(
        @{ Version = '2.0'; Failing = 'Start' }, @{ Version = '3.0'; Failing = 'MigrateHook' }
    ) {
        $broken = $with.Clone()
        $broken[$Failing] = 'fail.sh'
        $release = New-TestRelease keyring $Version -Files $files -With $broken
        $null = Publish-AppVersion $release -Node $nodes[0] -Accept Loss -WarningAction SilentlyContinue

        $null = Wait-Until -Because 'the failure is reported' -Is { "$_".Contains('wrong password ***') } {
            (Get-AppUpgrade keyring $Version -Node $nodes[0]).Reason, (Get-StateMigration keyring -Node $nodes[0]).Reason
        }
        $null = Stop-AppUpgrade keyring $Version -Node $nodes[0] -Confirm:$false -ErrorAction Ignore
    }

    It 'are pending after a change, and a failed rollout restores them' {
        $broken = $with.Clone()
        $broken.Start = 'fail.sh'
        $release = New-TestRelease keyring 4.0 -Files $files -With $broken
        Set-AppSetting keyring ZONE bad -Node $nodes[1] 3>&1 | Should -BeLike '*pending in keyring 1.0*Restart-AppVersion*'
        # The previous test's release may have spread to this node too.
        (Get-AppSetting keyring ZONE -Node $nodes[1]).PendingIn | Should -Contain '1.0'

        { Invoke-AppUpgrade $release -Node $nodes[1] -AcceptDataLoss -Confirm:$false 3>"$TestDrive/said" 6>$null } |
            Should -Throw '*rolled back*'

        "$(Get-Content "$TestDrive/said")" | Should -BeLike '*last worked: ZONE*'
        (Get-AppEvent keyring -Node $nodes[1] | Where-Object Kind -EQ Settings).Message | Should -BeLike '*last worked: ZONE*'
        Invoke-VmGuest keyring 1.0 -Node $nodes[1] printenv ZONE | Should -Be default
        Set-AppSetting keyring ZONE -Reapply -Node $nodes[1] 3>$null
        Invoke-VmGuest keyring 1.0 -Node $nodes[1] printenv ZONE | Should -Be bad
    }

    It 'leave secrets only in the settings files and the private logs of guests' {
        $files = Invoke-TestNode 0 "grep -rls -D skip $token /var/lib/vmproxy /run/vmproxy /var/log/vmproxy*" -AllowFailure

        $files -split "`n" | Should -Contain /var/lib/vmproxy/state/settings.json
        $files -split "`n" -notmatch '^/var/lib/vmproxy/(state/settings|guests/keyring/[\d.]+/log$)' | Should -BeNullOrEmpty
        Invoke-TestNode 0 'ps -eww -o args' | Should -Not -Match $token
        Get-AppSetting -Node $nodes | ConvertTo-Json | Should -Not -Match $token
        Invoke-VmGuest keyring 1.0 -Node $nodes[0] -Command ls, -A, /var/lib/vmproxy | Should -BeNullOrEmpty
    }
}
