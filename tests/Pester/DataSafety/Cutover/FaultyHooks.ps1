# Test-VmCutover finds the defects of hooks that break the contract. Each recipe's scenario runs it on that recipe.

Describe 'Test-VmCutover with faulty hooks' {
    # The first two hooks wait in the pre-copy until the client has made the change that they miss.
    It 'finds a hook that <Defect>' -ForEach @(
        @{
            Defect = 'copies too early'; Port = 7420; Nodes = 1; Fault = 'None'; Problem = '*has lost*'
            Copy = '[ $VM_PHASE = final ] || { cp $from $to; until [ $(grep -cvxFf $to $from) -gt 3 ]; do sleep 0.1; done; }'
        }
        @{
            Defect = 'only adds'; Port = 7421; Nodes = 1; Fault = 'None'; Problem = '*updated or deleted*'
            Copy = 'sort -u -o $to $to $from; [ $VM_PHASE = final ] || until grep -qvxFf $from $to; do sleep 0.1; done'
        }
        @{
            Defect = 'appends'; Port = 7422; Nodes = 2; Fault = 'KilledAtEnd'; Problem = '*twice*'
            Copy = '[ $VM_PHASE != final ] || cat $from >>$to'
        }
        @{
            Defect = 'leaves a lock'; Port = 7423; Nodes = 1; Fault = 'KilledHalfway'
            Problem = 'The next switch failed*File exists*'
            Copy = '[ $VM_PHASE != final ] || { mkdir /tmp/lock && sleep 4 && cp $from $to && rmdir /tmp/lock; }'
        }
        @{
            Defect = 'changes its source'; Port = 7424; Nodes = 1; Fault = 'KilledAtEnd'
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
        $folders = '1.0', '2.0' | ForEach-Object { New-TestRelease "journal-$Port" $_ @{ 'journal.sh' = $journal } $release }

        $case = Test-VmCutover $fleet.Hosts[0..($Nodes - 1)] @folders @test -Aborts 3 |
            Where-Object Fault -EQ $Fault | Select-Object -First 1

        $case.Problems -like $Problem | Should -Not -BeNullOrEmpty -Because "the problems are: $($case.Problems)"
    }
}
