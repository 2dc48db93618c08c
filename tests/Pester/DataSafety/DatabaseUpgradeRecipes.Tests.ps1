# One command upgrades the other recipes' servers on hosts without a daemon. The steps are in the folder DatabaseUpgrade.

BeforeDiscovery { $lacksNewer = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll {
    . "$PSScriptRoot/DatabaseUpgrade/Common.ps1"

    # Runs the command under the caller's $writers and $reader.
    function Assert-Upgrade([string] $To, [hashtable] $With = @{}) {
        $run = Invoke-UnderArrivals $writers $reader { Invoke-Upgrade $To $With }
        $run.Errors | Should -BeNullOrEmpty
        $run
    }

    function Restart-Host([string] $Testbed) {
        Restart-TestbedNode -Testbed $Testbed -Node n1
        Invoke-Host @($machine)[0] 'systemctl is-system-running --wait >/dev/null || :'
        $null = @($machine)[0] | Connect-VmNode -Force 3>$null
    }
}

AfterAll { Get-VmNode 3>$null | Disconnect-VmNode }

foreach ($part in 'Redis', 'RedisAddresses', 'RedisSentinel', 'Mysql', 'Etcd') {
    Describe $part -Tag DataSafety -Skip:$lacksNewer { . "$PSScriptRoot/DatabaseUpgrade/$part.ps1" }
}
$kinds = @{ Persistence = "'appendonly no'" }, @{ Persistence = "'appendonly yes'" }, @{ Persistence = "'save `"`"'" }
Describe 'RedisReplicated with <Persistence>' -Tag DataSafety -Skip:$lacksNewer -ForEach $kinds {
    . "$PSScriptRoot/DatabaseUpgrade/RedisReplicated.ps1"
}
Describe 'Mariadb' -Tag DataSafety { . "$PSScriptRoot/DatabaseUpgrade/Mariadb.ps1" }
Describe 'DirtyPages' -Tag DataSafety { . "$PSScriptRoot/DatabaseUpgrade/DirtyPages.ps1" }
Describe 'RestartOnCopy' -Tag DataSafety -Skip:$lacksNewer { . "$PSScriptRoot/DatabaseUpgrade/RestartOnCopy.ps1" }
