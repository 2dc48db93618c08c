# An operator uses only the plain commands, on two hosts behind a firewall, while a stranger does the same on a third. Nothing is
# lost, and nobody gains access. The folder PlainCommands has what each of them types. The tests build on each other.

Describe 'The plain commands' -Tag DataSafety, CI {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
        $env:VM_TESTBED_PROGRAMS = $null
        $steps = "$PSScriptRoot/PlainCommands"
        $n1, $n2, $n3 = New-VmTestbed "plain-$PID" -Nodes 3 -Temporary
        $here = $n1.Address -replace '\d+$', 254

        # The stranger may reach the daemons and Redis's port, but not the site.
        $null = Invoke-Host $n1, $n2 @"
install -m 600 /dev/stdin /etc/other-service.key <<KEY
secret
KEY
nft 'add table inet wall; add chain inet wall input { type filter hook input priority 0; policy drop; }
    add rule inet wall input ct state established,related accept; add rule inet wall input iifname lo accept
    add rule inet wall input iifname "vg*" accept
    add rule inet wall input meta l4proto { tcp, udp } th dport { $($n1.SshPort), 6379, 7077, 61001-64999 } accept
    add rule inet wall input ip saddr $here tcp dport 80 accept'
"@
        $start = [Diagnostics.ProcessStartInfo]::new('/usr/bin/node', [string[]]("$steps/orders.js", $here))
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        $orders = [Diagnostics.Process]::Start($start)
        $operator = Start-TestGuide -Path "$steps/operator.md" -Hosts $n1, $n2 -Folder "$TestDrive/operator"
        $stranger = Start-TestGuide -Path "$steps/stranger.md" -Hosts $n3 -Folder "$TestDrive/stranger"
        $shop, $cache = (New-Item -ItemType Directory ('shop', 'cache' -replace '^', "$TestDrive/operator/work/")).FullName
        Copy-Item "$steps/shop.js" $shop
        Set-Content "$shop/database" $orders.StandardOutput.ReadLine()
        'SECRET=1' | Set-Content "$shop/.env", (New-Item "$shop/.git/config" -Force)
        Get-Content /etc/redis/redis.conf | Set-Content "$cache/redis.conf"

        # Sends orders to these hosts from now on, and checks those so far.
        function Move-Client([object[]] $To) {
            $orders.StandardInput.WriteLine("$($To.ForEach('Address'))")
            $count = $orders.StandardOutput.ReadLine() | ConvertFrom-Json
            "$($count.failed) failed, $($count.lost) lost, $($count.doubled) doubled" | Should -Be '0 failed, 0 lost, 0 doubled'
            $count.acknowledged
        }

        function Get-Page([string] $Path = '') {
            foreach ($at in $n1, $n2) { Invoke-WebRequest "http://$($at.Address)/$Path" -NoProxy -SkipHttpErrorCheck }
        }

        function Get-Served { Get-Page | ForEach-Object { "$($_.StatusCode) $($_.Headers['VM-Version'])" } | Get-Unique }

        function Assert-Closed {
            Invoke-Host $n3 "for url in $($n1.Address):80 $($n2.Address):80 $($n1.Address):3000; do
                (curl -s -m 1 --noproxy '*' http://`$url/ || :) & done
                timeout 2 redis-cli -h $($n1.Address) SET stranger 1 2>&1 | grep -x OK || :; wait" | Should -BeNullOrEmpty
            (Get-Page 'read?file=/etc/other-service.key').StatusCode | Should -Be 403, 403
            (Get-ChildItem ($n1, $n2).ForEach{ "$($_.Folder)/var/lib/vmproxy/releases/*/*" }).FullName -match 'miner|9\.0$' |
                Should -BeNullOrEmpty
            Get-Item "$($n3.Folder)/var/lib/vmproxy/releases/shop/*" | ForEach-Object Name | Should -Be '9.0'
        }

        function Get-Cached { Invoke-Host $n1 'redis-cli GET kept 2>&1 || :' }
    }

    AfterAll {
        $orders, $operator.Process, $stranger.Process | Where-Object { $_ } | ForEach-Object Kill
        Remove-VmTestbed "plain-$PID"
    }

    It 'deploy a site beside the stranger, without its .env and .git' {
        $null = Invoke-GuideBlock $stranger

        $null = Invoke-GuideBlock $operator

        Get-Served | Should -Be '200 1.0'
        (Get-Page 'read?file=/app/shop.js').StatusCode | Should -Be 200, 200
        Get-ChildItem "$($n1.Folder)/var/lib/vmproxy/releases" -Recurse -Force -Include .env, .git | Should -BeNullOrEmpty
    }

    It "publish Debian's Redis only to its own host" {
        $null = Invoke-GuideBlock $operator

        $null = Wait-Until { Invoke-Host $n1 'redis-cli SET kept yes 2>&1 || :' } -Is { $_ -eq 'OK' } -Because 'Redis starts'
        Assert-Closed
    }

    It "upgrade with every order stored once, while the stranger deletes an application of our Redis's name" {
        $null = Invoke-GuideBlock $stranger
        $null = Move-Client $n1, $n2

        $null = Invoke-GuideBlock $operator

        Move-Client @() | Should -BeGreaterThan 0
        Get-Served | Should -Be '200 2.0'
        Get-Cached | Should -Be yes
        Assert-Closed
    }

    It 'roll back a broken version of the idle site' {
        $null = New-Item "$shop/broken"

        "$(Invoke-GuideBlock $operator)" | Should -BeLike '*rolled back*'

        Get-Served | Should -Be '200 2.0'
    }

    It 'go back with every order stored once' {
        $before = Move-Client $n1, $n2

        $null = Invoke-GuideBlock $operator

        Move-Client @() | Should -BeGreaterThan $before
        Get-Served | Should -Be '200 1.0'
        Assert-Closed
    }

    It 'uninstall, and keep the data for the next installation' {
        $null = Invoke-GuideBlock $operator
        (Invoke-Host $n1, $n2 'ps -eo stat=,comm=') -match '^[^Z].* (vmproxy|vmgateway|node|redis-server)$' |
            Should -BeNullOrEmpty

        $null = Invoke-GuideBlock $operator

        Wait-Until { Get-Cached } -Is { $_ -eq 'yes' } -TimeoutSeconds 60 -Because 'Redis starts with its data' | Should -Be yes
    }
}
