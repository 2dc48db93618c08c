# The commands of docs/guides/your-own-application.md, as they are written there, one block after another in a session of its own.
# A pooled client and a per-request client use each node meanwhile.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    Import-TestedModule
    $testbed = "page-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    $password = "$(New-Guid)"
    foreach ($at in $hosts) {
        $added = 'bind 0.0.0.0', "requirepass $password", 'maxmemory 256mb'
        Set-Content "$($at.Folder)/tmp/redis.conf" (@(Get-Content /etc/redis/redis.conf) + $added)
        $null = Invoke-VmTestbedCommand $at 'install -d -o redis -g redis /var/lib/redis /var/log/redis /run/redis &&
            install -o redis -g redis -m 640 /tmp/redis.conf /etc/redis && mkdir /var/lib/disk &&
            setpriv --reuid redis --regid redis --init-groups redis-server /etc/redis/redis.conf'
    }

    # What the workload functions need to know.
    $demo = [pscustomobject]@{
        Application = 'redis'; Hosts = $hosts; Folder = "$TestDrive"; TimeoutSeconds = 60; Client = $null
        Driver = @{ Password = $password }
    }

    function Invoke-NextSwitch([string] $Stage) {
        Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
        Invoke-GuideBlock $guide
        Set-WorkloadStage -Demo $demo -Name "after $Stage"
        Wait-Workload -Demo $demo
    }

    $page = "$PSScriptRoot/../../../docs/guides/your-own-application.md"
    $guide = Start-TestGuide -Path $page -Hosts $hosts -Folder $TestDrive -Setup "`$env:REDISCLI_AUTH = '$password'"
}

AfterAll {
    if ($guide) { $guide.Process.Kill() }
    if ($demo.Client) { $demo.Client.Process.Kill() }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'docs/guides/your-own-application.md' -Tag Long {
    It 'imports, upgrades, rolls back, upgrades again and exports without losing a write' {
        $guide.Blocks | Should -Be 7
        $null = Invoke-GuideBlock $guide
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo)
        Wait-Workload -Demo $demo

        Invoke-NextSwitch import | Should -Contain OK
        # An export renames the data, and the testbed has /var/lib/vmproxy on a file system of its own.
        $null = Set-AppFolder cache Disk /var/lib/disk -Node ($hosts | Connect-VmNode) -ErrorAction Stop
        (Invoke-GuideBlock $guide) -join ' ' | Should -BeLike '*Replicates to version 2.0*'
        Invoke-NextSwitch forward | Should -Contain "$(64MB)"
        Invoke-NextSwitch back | Should -Contain 'hello again'
        Invoke-NextSwitch 'forward again' | Should -Contain 'hello again'
        Invoke-NextSwitch export | Should -Contain 'hello again'

        $report = Complete-Workload -Demo $demo
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -Match '^(before|after)').Servers -replace '.*maxmemory |\)' |
            Should -Be '256.00M', '256.00M', '64.00M', '256.00M', '1.00G', '1.00G'
    }
}
