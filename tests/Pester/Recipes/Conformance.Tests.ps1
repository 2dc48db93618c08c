# Test-VmCutover passes the recipes, and finds the defects of hooks that break the contract.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    Import-TestedModule

    function Test-Release([string] $Application, [hashtable] $Release, [hashtable] $Test, [int] $Nodes = 1) {
        $folders = foreach ($version in '1.0', '2.0') {
            $with = $Release.Clone()
            $folder = (New-Item "$TestDrive/$(New-Guid)" -ItemType Directory).FullName
            install -m 755 "$PSScriptRoot/journal.sh" $folder
            if ($with['Recipe']) {
                $with.Environment += @{ "$($Application -replace 'ql')_BIN".ToUpper() = Get-ProgramFolder $Application $version }
            }
            (New-AppRelease $folder $Application $version @with -ErrorAction Stop).Path
        }
        Use-VmTestbed -Nodes $Nodes {
            param($hosts)
            $null = $hosts | Connect-VmNode | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
            if ($Application -eq 'etcd') { $null = Set-AppSetting etcd ETCD_MEMBERS $hosts[0].Address -Node $hosts.Name }
            Test-VmCutover $hosts @folders @Test -Aborts 3
        }
    }

    function Assert-Conformance([object[]] $Cases, [int] $Count) {
        $Cases | Format-Table | Out-String | Write-Information -InformationAction Continue
        $Cases | Where-Object Problems | ForEach-Object { "$($_.Phase) $($_.Fault) $($_.To): $($_.Problems)" } |
            Should -BeNullOrEmpty
        $Cases | Should -HaveCount $Count
        $Cases | Where-Object { $_.Phase -eq 'final' -and $_.Fault -like 'Killed*' } | ForEach-Object Switches |
            Should -Be 2, 2, 2, 2
    }
}

Describe 'Test-VmCutover' -Tag Recipes {
    It 'passes the redis recipe' {
        $test = @{
            Write = { param($address, $number) redis-cli -e -h $address RPUSH written $number }
            Read  = { param($address) redis-cli -e -h $address LRANGE written 0 -1 }
            Delete = { param($address, $number) redis-cli -e -h $address LREM written 0 $number }
        }
        Assert-Conformance (Test-Release redis @{ Recipe = 'redis'; Environment = @{} } $test) 38
    }

    It 'passes the postgresql recipe' {
        $test = @{
            Initialize = { param($address) psql -Xq -h $address -U postgres -c 'CREATE TABLE written (n bigint)' }
            Write      = { param($address, $number) psql -Xq -h $address -U postgres -c "INSERT INTO written VALUES ($number)" }
            Read       = { param($address) psql -XAt -h $address -U postgres -c 'TABLE written' }
            Update     = { param($at, $old, $new) psql -Xq -h $at -U postgres -c "UPDATE written SET n = $new WHERE n = $old" }
            Delete     = { param($address, $number) psql -Xq -h $address -U postgres -c "DELETE FROM written WHERE n = $number" }
        }
        $release = @{ Recipe = 'postgresql'; Environment = @{ POSTGRES_HOST_AUTH_METHOD = 'trust' } }
        Assert-Conformance (Test-Release postgresql $release $test) 50
    }

    It 'passes the etcd recipe' {
        $test = @{
            Write = { param($address, $number) etcdctl --endpoints "${address}:2379" --command-timeout 1m put "n$number" $number }
            Read  = { param($address) etcdctl --endpoints "${address}:2379" get --prefix n --print-value-only }
            Delete = { param($address, $number) etcdctl --endpoints "${address}:2379" --command-timeout 1m del "n$number" }
        }
        Assert-Conformance (Test-Release etcd @{ Recipe = 'etcd'; Environment = @{} } $test) 56
    }
}

Describe 'Test-VmCutover with faulty hooks' -Tag Recipes {
    It 'finds a hook that <Defect>' -ForEach @(
        @{
            Defect = 'copies too early'; Copy = '[ $VM_PHASE = final ] || { cp $from $to; sleep 2; }'
            Fault = 'None'; Problem = '*has lost*'
        }
        @{ Defect = 'appends'; Copy = '[ $VM_PHASE != final ] || cat $from >>$to'; Fault = 'KilledAtEnd'; Problem = '*twice*' }
        @{
            Defect = 'leaves a lock'; Copy = 'mkdir /tmp/lock && sleep 1 && cp $from $to && rmdir /tmp/lock'
            Fault = 'KilledHalfway'; Problem = 'The next switch failed*File exists*'
        }
        @{ Defect = 'only adds'; Copy = 'sort -u -o $to $to $from; sleep 2'; Fault = 'None'; Problem = '*updated or deleted*' }
        @{
            Defect = 'changes its source'; Fault = 'KilledAtEnd'; Problem = '3 aborted switches have changed the source.'
            Copy = 'cp $from $to; echo "change $(head -n 1 $to)" | busybox nc $VM_PREDECESSOR_ADDRESS 7410'
        }
    ) {
        $release = @{
            Start = 'journal.sh', 'start'; Port = 'tcp/7410'; State = '/data'; Environment = @{ PORT = 7410 }
            Strategy = 'Cutover'; MigrateHook = '/bin/sh', '-c', "from=`$VM_PREDECESSOR_STATE/0/list to=/data/list; $Copy"
        }
        $test = @{
            Write = { param($address, $number) [bool]("add $number" | busybox nc $address 7410) }
            Read  = { param($address) -split ('list' | busybox nc $address 7410) | Select-Object -Skip 1 }
            Update = { param($address, $old, $new) [bool]("change $old $new" | busybox nc $address 7410) }
            Delete = { param($address, $number) [bool]("change $number" | busybox nc $address 7410) }
            Phase = 'final'
        }
        $cases = Test-Release journal $release $test -Nodes 2
        ($cases | Where-Object Fault -EQ $Fault).Problems -like $Problem | Should -Not -BeNullOrEmpty
    }
}
