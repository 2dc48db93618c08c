# The PostgreSQL server that all versions share. It runs on a testbed host, outside any guest, and is removed with the testbed.

# Starts a server with a user and a database named shop, and returns the user's password.
function Start-ShopDatabase {
    param([pscustomobject] $Node)
    $password = "$(New-Guid)"
    Copy-Item (Join-Path $PSScriptRoot 'start-database.sh') (Join-Path $Node.Folder 'tmp')
    $null = Invoke-VmTestbedCommand $Node "sh /tmp/start-database.sh $password"
    $password
}

# Runs a statement, and returns one line per row.
function Invoke-ShopQuery {
    param([pscustomobject] $Node, [string] $Sql)
    $quoted = $Sql.Replace("'", "'\''")
    Invoke-VmTestbedCommand $Node "psql -h /tmp -p 5432 -U shop --no-align --tuples-only --quiet --command '$quoted'"
}

# Starts the server on the first node, and tells the application where it is. Releases need the host port tcp/5432.
function Initialize-SharedDatabase {
    param([pscustomobject] $Demo, [string] $Schema)
    $node = $Demo.Hosts[0]
    Set-WebSecret -Demo $Demo -Name PGPASSWORD -Value (Start-ShopDatabase -Node $node)
    $null = Set-AppSetting $Demo.Application PGHOST $node.Address -Node $Demo.VmNodes
    if ($Schema) { Invoke-ShopQuery -Node $node -Sql $Schema }
    Write-Done -Demo $Demo "PostgreSQL runs on $($node.Name)"
}
