# Resets fake nodes, and lets them take part in rollouts. Their addresses are 192.0.2.1, 192.0.2.2, ...
function Set-FakeRollout {
    param(
        [Parameter(Mandatory, Position = 0)] [object[]] $Node,
        # An application that gets a rollout of 2.0 which waits for approval.
        [string] $Paused
    )
    Reset-FakeNode $Node
    Set-FakeAnswer $Node 'POST /v1/releases' '{"application":"web","version":"2.0","missing":[]}'
    foreach ($number in 1..$Node.Count) {
        Set-FakeAnswer $Node[$number - 1] 'GET /v1/node' (New-FakeNodeInfo "192.0.2.$number")
    }
    if (-not $Paused) { return }
    $folder = (New-Item -ItemType Directory "$($Node[0].root)/release" -Force).FullName
    $null = New-FakeDaemonFile "$folder/run"
    $null = New-AppRelease $folder $Paused 2.0 run -Force
    { Invoke-AppUpgrade $folder -Node $Node.name -ObserveSec 0 -RequireApproval -ApprovalTimeoutSec 0 6>$null } |
        Should -Throw -ErrorId 'RolloutPaused,*'
}
