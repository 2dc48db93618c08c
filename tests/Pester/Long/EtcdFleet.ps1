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

# Starts a long-running etcdctl.
function Start-Etcdctl {
    param([string[]] $Arguments, [string] $OutputPath, [int] $Index = 0)
    $all = '--endpoints', "$($demo.Hosts[$Index].Address):2379" + $Arguments
    Start-Process /usr/bin/etcdctl $all -RedirectStandardOutput $OutputPath -PassThru
}

function Invoke-EtcdGuest {
    param([version] $Version, [string] $Command, [int] $Index = 0)
    Invoke-VmGuest etcd $Version -Node $demo.VmNodes[$Index] -Command bash, -c, $Command -ErrorAction Stop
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

# Sends a request to the first member's HTTP API.
function Invoke-EtcdHttp {
    param([string] $Path, [hashtable] $Body = @{}, [string] $Method = 'Post', [hashtable] $Headers = @{})
    $uri = "http://$($demo.Hosts[0].Address):2379/$Path"
    Invoke-RestMethod $uri -Method $Method -Body (ConvertTo-Json $Body) -Headers $Headers -SkipHeaderValidation -NoProxy `
        -DisableKeepAlive -TimeoutSec 30
}

# Tries to change data from inside a guest, and returns the commands that succeeded. etcd also serves clients on its peer port.
function Get-AcceptedWrite {
    param([version] $Version, [int] $Index = 0, [string[]] $Write = ('put lost write', 'del lost', 'role add lost'))
    $attempts = foreach ($port in 2379, 2380) {
        $etcdctl = "etcdctl --endpoints 127.0.0.1:$port --command-timeout 20s"
        # etcdctl would retry until its timeout at a port that closes every connection.
        "curl -sm 20 --noproxy '*' -o /dev/null 127.0.0.1:$port/version; case `$? in 52 | 55 | 56) ;; *)"
        $Write.ForEach({ "$etcdctl $_ &>/dev/null && echo '${port}: $_' &" })
        'esac;'
    }
    Invoke-EtcdGuest $Version "$attempts wait" -Index $Index
}

# Kills the application in guests, or lets a script cause that, and waits until the daemons have started it again.
function Restart-EtcdGuest {
    param([version] $Version, [int[]] $Index = 0, [scriptblock] $By)
    $on = @{ Application = 'etcd'; Version = $Version; Node = $demo.VmNodes[$Index] }
    $killed = @{}
    Get-VmGuest @on | ForEach-Object { $killed["$($_.Node)"] = $_.Pid }
    if ($By) { & $By }
    else { $null = Invoke-VmGuest @on -Command bash, -c, 'kill -KILL $(pgrep --oldest --parent 1)' -ErrorAction Ignore }
    Wait-Condition -Demo $demo -What "$Version has restarted" {
        $new = @(Get-VmGuest @on | Where-Object { $_.State -eq 'Running' -and $_.Pid -ne $killed["$($_.Node)"] })
        $new.Count -eq $Index.Count -and @(Get-AppVersion @on | Where-Object State -EQ Running).Count -eq $Index.Count
    }
}
