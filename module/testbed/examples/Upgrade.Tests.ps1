#Requires -Modules VersionManager.Testbed
Describe 'The upgrade from 1.0 to 2.0' {
    It 'fails no request and keeps every write' {
        $ErrorActionPreference = 'Stop'
        $old, $new = '1.0', '2.0' | ForEach-Object {
            $null = New-Item "$TestDrive/$_/redis.conf" -Force -Value 'protected-mode no'    # admits the test's clients
            New-AppRelease "$TestDrive/$_" cache $_ -Recipe redis
        }
        $write = { param($address, $number) redis-cli -e -h $address RPUSH written $number }
        Use-VmTestbed -Nodes 3 -LogPath ./testbed-logs {
            param($hosts)
            $nodes = $hosts | Connect-VmNode
            $nodes | Install-VmNode
            $old | Publish-AppVersion -Node $nodes | Wait-AppUpgrade
            $clients = Invoke-VmTestClient $hosts $write -During { $new | Invoke-AppUpgrade -Node $nodes -Retire }
            foreach ($client in $clients) {
                $client.Failed | Should -Be 0 -Because "$($client.Errors)"
                redis-cli -h $client.Address LRANGE written 0 -1 | Should -Be $client.Acknowledged
            }
            (Get-AppVersion cache -Node $nodes | Where-Object State -EQ Running).Version | Should -Be '2.0', '2.0', '2.0'
        }
    }
}
