# Express and ws, with node_modules as npm installs it.

function Initialize-NodejsFleet {
    param([pscustomobject] $Demo)
    Initialize-SharedDatabase -Demo $Demo -Schema 'CREATE TABLE orders (item text NOT NULL)'
}

function Get-NodejsRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    Copy-Item (Join-Path $PSScriptRoot '../../../samples/Nodejs/*') $Tree -Exclude node_modules
    $null = Invoke-Tool npm ci --prefix $Tree --ignore-scripts --no-audit --no-fund --prefer-offline
    @{
        # One of npm's symbolic links. A copy of its target would not find its modules.
        Start = 'node_modules/.bin/cross-env', 'NODE_ENV=production', 'node', 'server.js'
        User = 'www-data'; HostPort = 'tcp/5432'
    }
}

function Get-NodejsOrder {
    param([pscustomobject] $Demo)
    Invoke-ShopQuery -Node $Demo.Hosts[0] -Sql 'SELECT item FROM orders'
}
