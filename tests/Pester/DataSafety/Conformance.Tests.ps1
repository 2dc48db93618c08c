# Test-VmCutover passes the recipes, and finds the defects of hooks that break the contract.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    Import-TestedModule
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    $hosts = New-VmTestbed "conformance-$PID" -Nodes 2 -Temporary
    $null = $hosts | Connect-VmNode | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')

    # An application with its recipe's name gets the demo's two server versions.
    function Test-Release([string] $Application, [hashtable] $Release, [hashtable] $Test, [object[]] $On = $hosts[0]) {
        $folders = foreach ($version in '1.0', '2.0') {
            $with = $Release.Clone()
            $folder = (New-Item "$TestDrive/$(New-Guid)" -ItemType Directory).FullName
            install -m 755 "$PSScriptRoot/../Recipes/journal.sh" $folder
            if ($Application -eq $with['Recipe']) {
                $with.Environment += @{ "$($Application -replace 'ql')_BIN".ToUpper() = Get-ProgramFolder $Application $version }
            }
            (New-AppRelease $folder $Application $version @with -ErrorAction Stop).Path
        }
        Test-VmCutover $On @folders @Test -Aborts 3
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

AfterAll {
    Disconnect-VmNode $hosts.Name
    Remove-VmTestbed "conformance-$PID"
}

Describe 'Test-VmCutover' {
    BeforeAll {
        $redis = @{
            Write = { param($address, $number) redis-cli -e -h $address RPUSH written $number }
            Read  = { param($address) redis-cli -e -h $address LRANGE written 0 -1 }
            Delete = { param($address, $number) redis-cli -e -h $address LREM written 0 $number }
        }
    }

    It 'passes the final copy and the activation of the redis recipe' -Tag DataSafety {
        Assert-Conformance (Test-Release cache @{ Recipe = 'redis' } ($redis + @{ Phase = 'final', 'activate' }) $hosts[1]) 14
    }

    It 'passes the redis recipe' -Tag Recipes {
        Assert-Conformance (Test-Release redis @{ Recipe = 'redis'; Environment = @{} } $redis) 38
    }

    It 'passes the postgresql recipe' -Tag Recipes {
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

    It 'passes the mysql recipe with MariaDB' -Tag Recipes {
        $env:MYSQL_PWD = "$(New-Guid)"
        $test = @{
            Initialize = { param($at) mariadb -h $at -u root -e 'CREATE SCHEMA app; CREATE TABLE app.written (n bigint)' }
            Write      = { param($at, $number) mariadb -h $at -u root -e "INSERT app.written VALUES ($number)" }
            Read       = { param($at) mariadb -h $at -u root -NBe 'SELECT n FROM app.written' }
            Update     = { param($at, $old, $new) mariadb -h $at -u root -e "UPDATE app.written SET n = $new WHERE n = $old" }
            Delete     = { param($at, $number) mariadb -h $at -u root -e "DELETE FROM app.written WHERE n = $number" }
        }
        $environment = @{ MYSQL_BIN = Get-ProgramFolder mariadb 1.0; MYSQL_NODE_CONFIG = 'skip_name_resolve' }
        $release = @{ Recipe = 'mysql'; Environment = $environment + @{ MYSQL_ROOT_PASSWORD = $env:MYSQL_PWD } }
        try { Assert-Conformance (Test-Release mariadb $release $test) 44 }
        finally { $env:MYSQL_PWD = $null }
    }

    It 'passes the etcd recipe' -Tag Recipes {
        $null = Set-AppSetting etcd ETCD_MEMBERS $hosts[0].Address -Node $hosts[0].Name
        $test = @{
            Write = { param($address, $number) etcdctl --endpoints "${address}:2379" --command-timeout 1m put "n$number" $number }
            Read  = { param($address) etcdctl --endpoints "${address}:2379" get --prefix n --print-value-only }
            Delete = { param($address, $number) etcdctl --endpoints "${address}:2379" --command-timeout 1m del "n$number" }
        }
        Assert-Conformance (Test-Release etcd @{ Recipe = 'etcd'; Environment = @{} } $test) 56
    }
}

Describe 'Test-VmCutover with faulty hooks' -Tag DataSafety {
    # The first two hooks wait in the pre-copy until the client has made the change that they miss.
    It 'finds a hook that <Defect>' -ForEach @(
        @{
            Defect = 'copies too early'; Port = 7410; Nodes = 1; Fault = 'None'; Problem = '*has lost*'
            Copy = '[ $VM_PHASE = final ] || { cp $from $to; until [ $(grep -cvxFf $to $from) -gt 3 ]; do sleep 0.1; done; }'
        }
        @{
            Defect = 'only adds'; Port = 7411; Nodes = 1; Fault = 'None'; Problem = '*updated or deleted*'
            Copy = 'sort -u -o $to $to $from; [ $VM_PHASE = final ] || until grep -qvxFf $from $to; do sleep 0.1; done'
        }
        @{
            Defect = 'appends'; Port = 7412; Nodes = 2; Fault = 'KilledAtEnd'; Problem = '*twice*'
            Copy = '[ $VM_PHASE != final ] || cat $from >>$to'
        }
        @{
            Defect = 'leaves a lock'; Port = 7413; Nodes = 1; Fault = 'KilledHalfway'
            Problem = 'The next switch failed*File exists*'
            Copy = '[ $VM_PHASE != final ] || { mkdir /tmp/lock && sleep 4 && cp $from $to && rmdir /tmp/lock; }'
        }
        @{
            Defect = 'changes its source'; Port = 7414; Nodes = 1; Fault = 'KilledAtEnd'
            Problem = '3 aborted switches have changed the source.'
            Copy = 'cp $from $to; echo add 0 | busybox nc $VM_PREDECESSOR_ADDRESS $PORT'
        }
    ) {
        $release = @{
            Start = 'journal.sh', 'start'; Port = "tcp/$Port"; State = '/data'; Environment = @{ PORT = $Port }
            Strategy = 'Cutover'; MigrateHook = '/bin/sh', '-c', "from=`$VM_PREDECESSOR_STATE/0/list to=/data/list; $Copy"
        }
        $requests = @{
            Write  = { param($address, $number) [bool]("add $number" | busybox nc $address PORT) }
            Read   = { param($address) -split ('list' | busybox nc $address PORT) | Select-Object -Skip 1 }
            Update = { param($address, $old, $new) [bool]("change $old $new" | busybox nc $address PORT) }
            Delete = { param($address, $number) [bool]("change $number" | busybox nc $address PORT) }
        }
        $test = @{ Phase = 'final' }
        # Requests run without the test's variables.
        foreach ($name in $requests.Keys) { $test[$name] = [scriptblock]::Create(($requests[$name] -creplace 'PORT', $Port)) }

        $case = Test-Release "journal-$Port" $release $test $hosts[0..($Nodes - 1)] |
            Where-Object Fault -EQ $Fault | Select-Object -First 1

        $case.Problems -like $Problem | Should -Not -BeNullOrEmpty -Because "the problems are: $($case.Problems)"
    }
}
