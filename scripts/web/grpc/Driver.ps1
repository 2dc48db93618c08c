# A service on Python's grpcio. Clients use it with and without TLS.

function Initialize-GrpcFleet {
    param([pscustomobject] $Demo)
    Initialize-SharedDatabase -Demo $Demo -Schema 'CREATE TABLE orders (item text NOT NULL)'
    $certificate, $key = 'shop.crt', 'shop.key' | ForEach-Object { Join-Path $Demo.Folder $_ }
    $null = Invoke-Tool openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=shop.test -addext subjectAltName=DNS:shop.test `
        -out $certificate -keyout $key
    foreach ($node in $Demo.Hosts) {
        Set-NodeFile -Node $node -Path /etc/ssl/shop.crt -Content (Get-Content $certificate)
        Set-NodeFile -Node $node -Path /etc/ssl/private/shop.key -Content (Get-Content $key)
    }
    $https = @{ CertificatePath = '/etc/ssl/shop.crt'; KeyPath = '/etc/ssl/private/shop.key'; HttpsPort = 8443 }
    Set-AppGateway $Demo.Application -Node $Demo.VmNodes @https
    $Demo.Driver.Https = @{ port = $https.HttpsPort; options = @{ certificate = $certificate } }
}

function Get-GrpcRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    Copy-Item (Join-Path $PSScriptRoot '../../../samples/Grpc/server.py') $Tree
    @{ Start = '/usr/bin/python3', 'server.py'; User = 'www-data'; HostPort = 'tcp/5432' }
}

function Get-GrpcOrder {
    param([pscustomobject] $Demo)
    Invoke-ShopQuery -Node $Demo.Hosts[0] -Sql 'SELECT item FROM orders'
}
