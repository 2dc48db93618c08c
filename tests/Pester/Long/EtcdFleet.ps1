# A testbed and clients for the tests of the etcd recipe. The functions use the caller's $demo.

$root = Convert-Path (Join-Path $PSScriptRoot '../../..')
Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
Import-TestedModule
Import-Module (Join-Path $root 'scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $root 'scripts/cutover/VersionManager.Cutover.psm1')

function New-EtcdDemo {
    param([int] $Nodes)
    $demo = New-Demo -Application etcd -Isolation namespace -TimeoutSeconds 120 -Artifacts "$root/out" -Testbed "etcd-$PID"
    $demo.Nodes = $Nodes
    $demo
}

function Invoke-Etcdctl {
    param([string[]] $Arguments, [int] $Index = 0)
    $endpoint = "$($demo.Hosts[$Index].Address):2379"
    $output = & /usr/bin/etcdctl --endpoints $endpoint --dial-timeout 60s --command-timeout 60s @Arguments 2>&1
    if ($LASTEXITCODE) { throw "etcdctl $Arguments failed: $output" }
    $output
}

function Switch-Etcd {
    param([version] $Version, [hashtable] $With = @{})
    $null = Switch-AppVersion etcd $Version -Node $demo.VmNodes[0] -MaxPause 0:02:00 -Confirm:$false -ErrorAction Stop @With
}

# Checks a key on every member.
function Assert-EtcdValue {
    param([string] $Key, [string] $Value)
    foreach ($index in 0..($demo.Nodes - 1)) { Invoke-Etcdctl get, $Key, --print-value-only -Index $index | Should -Be $Value }
}
