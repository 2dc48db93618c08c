# One seed of the fault suite per recipe: a power cut inside a clustered cutover, under load. Needs root.

# Both seeds cut a node that has voted and has not stored the commit yet: 77 on the way back, and 87 on the way forward.
Describe 'A cutover of <Application>' -ForEach @(
    @{ Application = 'redis'; Nodes = 2; Seed = 77; Phase = 'commit' }
    @{ Application = 'postgresql'; Nodes = 2; Seed = 87; Phase = 'commit' }
    @{ Application = 'etcd'; Nodes = 3; Seed = 87; Phase = 'commit' }
) {
    It 'keeps every acknowledged write through a power cut in the phase <Phase>' {
        $said = Invoke-Seed $Application power-cut $Seed @{ Nodes = $Nodes; Pause = 20; IdlePause = 1200 }

        $said | Should -Match 'True\s*$'
        # The copy has clients afterwards, so the history shows what it failed to flush.
        $said | Should -Match "power-cut in $Phase .*: committed, passed"
        $said | Should -Match '(?m)^power-cut( +0)* +1( +0)*\s*$' -Because 'the cut must hit the phase'
        $said | Should -Match '(?m)^[1-9]\d* acknowledged writes were checked'
    }
}
