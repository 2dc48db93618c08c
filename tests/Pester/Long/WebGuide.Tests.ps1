# Runs the commands of docs/guides/web-applications.md as written, while logged-in clients place orders on both nodes.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    $root = Convert-Path (Join-Path $PSScriptRoot '../../..')
    Import-Module "$root/scripts/web/VersionManager.Web.psm1"

    $testbed = "guide-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    $database = $hosts[2]
    $password = Start-ShopDatabase -Node $database
    $demo = [pscustomobject]@{
        Application = 'django'; Hosts = $hosts[0, 1]; Folder = "$TestDrive"; TimeoutSeconds = 60
        Driver = @{ Password = $password }; Client = $null
    }
    foreach ($node in $demo.Hosts) { Invoke-VmTestbedCommand $node "echo $($database.Address) db >>/etc/hosts" }

    $prerequisites = @"
Copy-Item '$root/samples/Django' (New-Item -ItemType Directory samples) -Recurse
ssh-keygen -q -t ed25519 -N '' -f ./publisher
'n1', 'n2' | Connect-VmNode | Install-VmNode -AllowedSigner ./publisher.pub
function Read-Host { ConvertTo-SecureString '$password' -AsPlainText }
"@
    $page = "$root/docs/guides/web-applications.md"
    $guide = Start-TestGuide -Path $page -Hosts $demo.Hosts -Folder $TestDrive -Setup $prerequisites
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    if ($demo.Client) { $demo.Client.Process.Kill() }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'docs/guides/web-applications.md' -Tag Long {
    It 'upgrades, rolls back and upgrades again with no failed request and no duplicate row' {
        $guide.Blocks | Should -Be 6
        1..3 | ForEach-Object { Invoke-GuideBlock $guide } | Should -Contain '<title>Log in</title>'
        Start-WebWorkload -Demo $demo
        $null = Invoke-WebStage -Demo $demo -Name 'upgrade' -Version 2.0 { Invoke-GuideBlock $guide }
        $null = Invoke-WebStage -Demo $demo -Name 'rollback' -Version 1.0 { Invoke-GuideBlock $guide }
        $null = Invoke-WebStage -Demo $demo -Name 'second upgrade' -Version 2.0 { Invoke-GuideBlock $guide }

        $report = Complete-WebWorkload $demo { Invoke-ShopQuery -Node $database -Sql 'SELECT item FROM shop_order' }
        Assert-WebSummary $report
        ($report.Stages | Where-Object Stage -Match '^(before|after)').Versions | Should -Be '1.0', '2.0', '1.0', '2.0'
    }
}
