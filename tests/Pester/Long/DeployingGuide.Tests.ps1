# Runs docs/guides/deploying.md as written, from an empty database to a rollback, without traffic or approvals.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'scripts/web/VersionManager.Web.psm1')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    $testbed = "deploying-$PID"
    $all = New-VmTestbed $testbed -Nodes 4 -Temporary
    $hosts, $database, $shop = $all[0..2], $all[3], "$TestDrive/work/shop"
    $sample, $page = (Get-RepositoryFile 'samples/Django'), (Get-RepositoryFile 'docs/guides/deploying.md')
    $password = Start-ShopDatabase -Node $database
    Invoke-VmTestbedCommand $hosts "echo $($database.Address) db >>/etc/hosts"

    # Blocks 1 and 2 are parts of the file.
    $blocks = [regex]::Matches((Get-Content $page -Raw), '(?s)```powershell\n(.*?)```') | ForEach-Object { $_.Groups[1].Value }
    $guide = Start-TestGuide -Path $page -Hosts $hosts -Folder $TestDrive -Order (@(0) + 3..10) -Setup @"
Copy-Item '$sample/1.0' shop -Recurse
`$env:GIT_COMMIT, `$env:BUILD_NUMBER, `$env:KEY_FILE = 'a1b2c3d', 7, '~/.ssh/vm-publisher'
function Read-Host { `$args[0] -like 'New*' ? 'rotated-password' : '$password' }
"@

    # The unknown session makes Django read a table.
    function Get-ServedVersion([object[]] $At = $hosts) {
        foreach ($address in $At.ForEach('Address')) {
            $response = curl -si --noproxy '*' -H 'Host: shop.test' -b sessionid=unknown0123 "http://$address/"
            $response[0] | Should -BeLike '* 302*'
            "$($response -like 'VM-Version:*')".Split(' ')[1].Trim()
        }
    }

    function Get-MigrationCount { Invoke-ShopQuery $database "SELECT count(*) FROM django_migrations WHERE app = 'shop'" }
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    Remove-VmTestbed $testbed
}

Describe 'docs/guides/deploying.md' -Tag Long {
    It 'deploys to an empty database' {
        $blocks | Should -HaveCount 11
        $null = Invoke-GuideBlock $guide
        (Get-Content "$shop/deploy.psd1") -notmatch '^ +Secrets' -replace '# HealthHook.*', $blocks[1] -replace
            'Settings +=.*', $blocks[2] | Set-Content "$shop/deploy.psd1"

        $null = Invoke-GuideBlock $guide

        Get-ServedVersion | Should -Be '1.0', '1.0', '1.0'
        Get-MigrationCount | Should -Be 1
    }

    It 'migrates, and upgrades on its own requests' {
        Copy-Item "$sample/2.0/*" $shop -Recurse -Force

        "$(Invoke-GuideBlock $guide)" | Should -BeLike '*Pages on n1: Passed*Errors: Skipped*'

        Get-ServedVersion | Should -Be '2.0', '2.0', '2.0'
        Get-MigrationCount | Should -Be 2
    }

    It 'rotates the password' {
        Invoke-ShopQuery $database "ALTER ROLE shop PASSWORD 'rotated-password'"

        $null = Invoke-GuideBlock $guide

        Get-ServedVersion | Should -Be '2.0', '2.0', '2.0'
    }

    It 'deploys without a dead host, which catches up in the next run' {
        ip -n "vmt-$testbed-switch" link set n3 down
        try { $null = Invoke-GuideBlock $guide }
        finally { ip -n "vmt-$testbed-switch" link set n3 up }
        Get-ServedVersion | Should -Be '2.1', '2.1', '2.0'

        $null = Invoke-GuideBlock $guide

        Get-ServedVersion | Should -Be '2.1', '2.1', '2.1'
    }

    It 'rolls back' {
        $null = Invoke-GuideBlock $guide

        Get-ServedVersion | Should -Be '2.0', '2.0', '2.0'
    }

    It 'runs a command in a stopped release, with the new password' {
        "$(Invoke-GuideBlock $guide)" | Should -Match 'shop +\[X\] 0001_initial'
    }

    It 'deploys from CI' {
        $null = Invoke-GuideBlock $guide

        Get-ServedVersion | Should -Be '3.7', '3.7', '3.7'
    }
}
