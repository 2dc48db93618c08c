# The access test: who can log in from where, and what they may do, must be the same after each step as before the import.

# The host's own address, the one that it sees as this machine's, and the one at which this machine reaches it.
function Get-AccessRoute([pscustomobject] $Machine) {
    if ($Machine.PSObject.Properties['Route']) { return $Machine.Route }
    @{ Own = $Machine.Address; Source = $Machine.Address -replace '\d+$', '254'; Target = $Machine.Address }
}

# Creates the accounts of access.sh, and records the answers of the host's server.
function New-AccessTest([pscustomobject] $Machine, [string] $Server, [int] $Port, [string] $Socket, [scriptblock] $Then = {}) {
    $test = @{ Machine = $Machine; Server = $Server; Port = $Port; Socket = $Socket }
    $route, $bytes = (Get-AccessRoute $Machine), [IO.File]::ReadAllBytes("$PSScriptRoot/access.sh")
    $null = Invoke-Host $Machine "echo $([Convert]::ToBase64String($bytes)) | base64 -d >/tmp/access.sh
        bash /tmp/access.sh $Server $Port setup $($route.Own) $($route.Source)"
    $null = & $Then
    $test.Answers = Get-Access $test
    $test.Answers -match 'right: .*\bin\b' | Should -Not -BeNullOrEmpty
    $test.Answers -match ': denied' | Should -Not -BeNullOrEmpty
    $test
}

# Each line has a source, an account, a kind of password and the answer. This machine is the other host.
function Get-Access([hashtable] $Test, [int] $Port = $Test.Port) {
    $route, $try = (Get-AccessRoute $Test.Machine), "$($Test.Server) $Port try"
    $socket = $Test.Socket -and $Port -eq $Test.Port ? "socket=$($Test.Socket)" : ''
    Invoke-Host $Test.Machine "bash /tmp/access.sh $try $socket loopback=127.0.0.1 address=$($route.Own)"
    bash "$PSScriptRoot/access.sh" $Test.Server $Port try "other=$($route.Target)"
}

function Assert-Access {
    param(
        [hashtable] $Test,
        # A pooler's port. It has no socket.
        [int] $Port = $Test.Port,
        # The answers that differ because a pooler logs in from loopback.
        [string[]] $Except = @()
    )
    $expected = foreach ($line in $Test.Answers) {
        if ($Port -ne $Test.Port -and $line -like 'socket *') { continue }
        $Except.Where({ $_.Split(':')[0] -eq $line.Split(':')[0] })[0] ?? $line
    }
    Compare-Object $expected (Get-Access $Test $Port) | ForEach-Object { "$($_.SideIndicator) $($_.InputObject)" } |
        Should -BeNullOrEmpty
}
