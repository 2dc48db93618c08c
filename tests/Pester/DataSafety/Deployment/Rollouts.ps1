# Signed rollouts roll back, keep, prune and retire versions that own data. After the first block, both nodes require signed
# records. The tests of each block build on each other.

BeforeAll {
    $nodes = ($hosts | Connect-VmNode).Name
    $key = Join-Path $TestDrive operator
    & ssh-keygen -q -t ed25519 -N '' -f $key
    $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
    $strict = @{ AllowedOperator = "$key.pub"; RequireSignedRecords = $true }
    $null = Install-VmNode $nodes[0] @daemon
    $null = Install-VmNode $nodes[1] @daemon @strict
    $quick = @{ Node = $nodes; SigningKey = $key; ObserveSec = 0; MinimumSample = 0; InformationAction = 'Ignore' }

    # Returns the folders of the versions 1.0 and 2.0.
    function New-EchoPair([string] $Name, [string] $Port, [hashtable] $With) {
        foreach ($version in '1.0', '2.0') {
            $folder = (New-Item "$TestDrive/$Name-$version/version" -Value $version -Force).DirectoryName
            (New-AppRelease $folder $Name $version ('/bin/sh', '-c', (Get-EchoCommand $Port)) -Port $Port @With).Path
        }
    }

    # One line, if all nodes agree.
    function Get-Summary([string] $Name) {
        $nodes | ForEach-Object { (Get-AppVersion $Name -Node $_ | ForEach-Object { "$($_.Version) $($_.State)" }) -join ', ' } |
            Select-Object -Unique
    }
}

AfterAll {
    $null = Uninstall-VmNode $nodes -RemoveState -Force -Confirm:$false -ErrorAction Stop 3>$null 6>$null
    $nodes | Disconnect-VmNode
}

Describe 'A rollout whose first node requires no signatures' {
    BeforeAll {
        $unsigned = @{ Node = $nodes; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $signed = $unsigned + @{ SigningKey = $key }
        $old, $new = New-EchoPair signed-web tcp/7344 @{ Strategy = 'Single' }
        Publish-TestVersion -Path $old -Application signed-web -Version 1.0 -Node $nodes
        $plan = @{ Path = $new; MinimumSample = 0; ObserveSec = 0.1 }

        function Get-Record([int] $Index) {
            (Invoke-VmTestbedCommand $hosts[$Index] 'vmproxy call GET /v1/rollouts/signed-web' | ConvertFrom-Json).record.json
        }
    }

    AfterAll { $null = Install-VmNode $nodes[0] @daemon @strict }

    It 'does not sign what was written on one node without a key' {
        { Invoke-AppUpgrade @plan @unsigned } | Should -Throw '*requires signed records*'
        { Invoke-AppUpgrade @plan @signed -RequireApproval -ApprovalTimeoutSec 0 } | Should -Throw -ErrorId 'RolloutPaused,*'
        $edited = Get-Record 0 | ConvertFrom-Json
        $edited.term += 1
        $edited.gates.maxRestarts = 99
        $body = @{ json = $edited | ConvertTo-Json -Depth 20 -Compress } | ConvertTo-Json -Compress
        $encoded = [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes($body))
        $null = Invoke-VmTestbedCommand $hosts[0] "echo $encoded | base64 -d | vmproxy call PUT /v1/rollouts/signed-web --data @-"

        $null = Stop-AppRollout signed-web @signed
        $record = Get-Record 1 | ConvertFrom-Json
        $record.state, $record.gates.maxRestarts | Should -Be RolledBack, 0
        Wait-Until -Because 'the signed rollback outranks the unsigned revision' -TimeoutSeconds 120 {
            "$((Get-AppVersion -Node $nodes[0] -Application signed-web -Version 2.0).State)" -eq 'Withdrawn'
        }
    }

    It 'republishes and retires without a warning' {
        (Invoke-AppUpgrade @plan @signed -Retire -DrainSec 0).State | Should -Be Completed
        (Get-AppVersion -Node $nodes -Application signed-web -Version 1.0).State | Should -Be Obsolete, Obsolete
        @((Get-VmNode $nodes[1]).Warnings) -like 'Ignored*signed-*' | Should -BeNullOrEmpty
        Invoke-VmTestbedCommand $hosts[1] 'cat /var/log/vmproxy.log' |
            Should -Not -Match '(withdrawal|republication) of signed-web'
    }
}

Describe 'A release with state and no strategy' {
    It 'cannot be kept, and never loses a granted folder' {
        $old, $new = New-EchoPair store tcp/7664 @{ State = '/var/lib/store'; MigrateHook = '/bin/true' }
        $null = Invoke-VmTestbedCommand $hosts[0] 'mkdir /var/lib/kept; echo mine >/var/lib/kept/rows'
        $null = Publish-AppVersion $old -Node $nodes[0] -NoStart
        $null = Set-AppFolder store State /var/lib/kept -GuestPath /var/lib/store -Version 1.0 -Node $nodes[0]
        $null = Invoke-AppUpgrade $old @quick

        { Invoke-AppUpgrade $new @quick -Keep 1 } | Should -Throw '*stale data*' -ErrorId 'PreflightFailed,*'
        $null = Invoke-AppUpgrade $new @quick -Keep 0 -RemoveState -AcceptDataLoss -WarningAction Ignore

        Get-Summary store | Should -Be '1.0 Obsolete, 2.0 Running'
        Invoke-VmTestbedCommand $hosts[0] 'cat /var/lib/kept/rows' | Should -Be mine
    }
}

Describe 'A rollout of <App>' -ForEach @(
    @{ App = 'redis-alone'; Port = 7662; Clustered = $false }
    @{ App = 'redis-clustered'; Port = 7663; Clustered = $true }
) {
    BeforeAll {
        function Invoke-Store { redis-cli -h $hosts[0].Address -p $Port @args }

        function Install-Store([string] $Version, [hashtable] $With = @{}) {
            $folder = "$releases/$Version"
            if (-not (Test-Path $folder)) {
                $null = New-Item "$folder/redis.conf" -Value "port $Port`nprotected-mode no`n" -Force
                $null = New-AppRelease $folder $App $Version -Recipe redis -Port "tcp/$Port" -Clustered:$Clustered
            }
            $null = Invoke-AppUpgrade $folder @quick -MaxPause 2m @With
            $null = Invoke-Store RPUSH writers $Version
        }

        # Each node acknowledges a write before the action and one after it.
        function Assert-NoLostWrite([scriptblock] $Action) {
            $set = "$(New-Guid)"
            $write = { param($at, $number, $port, $set) (timeout 150 redis-cli -h $at -p $port SADD $set $number) -eq '1' }
            $pace = @{ IntervalMilliseconds = 100; TimeoutSeconds = 180 }
            foreach ($client in Invoke-VmTestClient $hosts $write -During $Action -ArgumentList $Port, $set @pace) {
                $stored = redis-cli -h $client.Address -p $Port SMEMBERS $set
                $client.Acknowledged[-1] | Should -Be ($client.Succeeded + $client.Failed)
                $client.Acknowledged | Where-Object { $_ -notin $stored } | Should -BeNullOrEmpty
            }
        }

        $releases = "$TestDrive/$App"
        Install-Store '1.0'
    }

    It 'keeps every write when a gate fails after the switch' {
        Assert-NoLostWrite {
            { Install-Store '2.0' @{ BakeSec = 1; Gate = { $_.Phase -ne 'Bake' } } } | Should -Throw '*rolled back*$false*'
        }
        (Get-AppTraffic $App -Node $nodes).Active | Should -Be '1.0', '1.0'
    }

    It 'keeps every write when the new version crashes' {
        $crash = { if ($_.Phase -eq 'Canary') { $null = redis-cli -h $_.Address[0] -p $Port SHUTDOWN } }
        Assert-NoLostWrite {
            { Install-Store '2.0' @{ BakeSec = 120; Gate = $crash } } | Should -Throw -ErrorId 'RolloutFailed,*'
        }
        (Get-AppTraffic $App -Node $nodes).Active | Should -Be '1.0', '1.0'
    }

    It 'leaves the data of a pruned version, and says so' {
        $warnings = '2.0', '3.0' | ForEach-Object { Install-Store $_ @{ Keep = 1 } 3>&1 }

        "$warnings" | Should -BeLike "*state folders of $App 1.0 stay*"
        Get-Summary $App | Should -Be '1.0 Obsolete, 2.0 Available, 3.0 Running'
        Invoke-VmTestbedCommand $hosts[0] "ls /var/lib/vmproxy/guests/$App/1.0" | Should -Be state
    }

    It 'copies the writes that the kept version missed' {
        $null = $nodes | Undo-AppUpgrade $App -MaxPause 2m -Force -SigningKey $key

        (Get-AppTraffic $App -Node $nodes).Active | Should -Be '2.0', '2.0'
        Invoke-Store LRANGE writers 0 -1 | Should -Be '1.0', '2.0', '3.0'
        { $nodes | Undo-AppUpgrade $App 2.0 -Force -ErrorAction Stop } | Should -Throw '*1.0 was retired*version above 2.0*'
    }

    It 'deletes old data with -RemoveState' {
        Install-Store '4.0' @{ Keep = 1; RemoveState = $true }

        Invoke-VmTestbedCommand $hosts[0] "ls /var/lib/vmproxy/guests/$App" | Should -Be '2.0', '4.0'
        Invoke-Store LRANGE writers 0 -1 | Should -Be '1.0', '2.0', '3.0', '4.0'
    }

    It 'keeps every write when it completes and retires the old version' {
        Assert-NoLostWrite { Install-Store '5.0' @{ Retire = $true } }

        (Get-AppVersion $App 4.0 -Node $nodes).State | Should -Be Obsolete, Obsolete
    }
}
