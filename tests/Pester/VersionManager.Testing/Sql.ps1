# SQL through a server's own client.

<#
.SYNOPSIS
    Sends statements to a client's standard input, and returns its lines. It throws if the client fails.
.PARAMETER Client
    Command is the client's shell command, such as 'psql -XAtq -v ON_ERROR_STOP=1 shop'. It runs on this machine, or on the
    testbed hosts in Node, or in the guest that the parameters of Invoke-VmGuest in Guest select.
.PARAMETER Statement
    Each gets a semicolon, unless it is a command that starts with a backslash.
#>
function Invoke-Sql {
    param(
        [Parameter(Mandatory, Position = 0)] [hashtable] $Client,
        [Parameter(Mandatory, Position = 1)] [string[]] $Statement
    )
    $text = ($Statement | ForEach-Object { $_ -match '^\\|;\s*$' ? $_ : "$_;" }) -join "`n"
    $script = "{ $($Client.Command); } 2>&1 <<'END_OF_SQL' || echo CLIENT_FAILED`n$text`nEND_OF_SQL"
    $guest = $Client['Guest']
    $output = @(
        if ($guest) { Invoke-VmGuest @guest -Command sh, -c, $script -ErrorAction Stop -WarningAction Ignore }
        elseif ($Client['Node']) { Invoke-Host $Client.Node $script }
        else { & sh -c $script }
    ) | ForEach-Object { "$_" }
    if ($output -contains 'CLIENT_FAILED') { throw ($output -join "`n") }
    $output
}
