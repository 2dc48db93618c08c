# samples/Django under gunicorn.

function Initialize-DjangoFleet {
    param([pscustomobject] $Demo)
    Initialize-SharedDatabase -Demo $Demo
    $Demo.Driver.Password = "$(New-Guid)"
    Set-WebSecret -Demo $Demo -Name SECRET_KEY -Value (New-Guid)
    Set-WebSecret -Demo $Demo -Name DJANGO_SUPERUSER_PASSWORD -Value $Demo.Driver.Password
}

function Get-DjangoRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    # A later version's folder has only the files that change.
    foreach ($folder in '1.0', "$Version" | Select-Object -Unique) {
        Copy-Item (Join-Path $PSScriptRoot "../../../samples/Django/$folder/*") $Tree -Recurse -Force
    }
    @{
        Start = '/usr/bin/gunicorn', 'shop.wsgi'; User = 'www-data'; HostPort = 'tcp/5432'
        HealthHook = '/usr/bin/curl', '-fsS', 'http://localhost:8000/login/'
        MigrateHook = 'manage.py', 'migrate'
    }
}

function Initialize-DjangoService {
    param([pscustomobject] $Demo)
    # The migrate hook does not run for the first version.
    Invoke-VmGuest $Demo.Application 1.0 -Node $Demo.VmNodes[0] -Command manage.py, migrate
    $command = 'manage.py', 'createsuperuser', '--no-input', '--username=ada', '--email=ada@shop.test'
    Invoke-VmGuest $Demo.Application 1.0 -Node $Demo.VmNodes[0] -Command $command
}

function Get-DjangoOrder {
    param([pscustomobject] $Demo)
    Invoke-ShopQuery -Node $Demo.Hosts[0] -Sql 'SELECT item FROM shop_order'
}

function Assert-DjangoService {
    param([pscustomobject] $Demo)
    $sql = 'SELECT bool_or(quantity IS NULL) AND bool_or(quantity IS NOT NULL) FROM shop_order'
    if ((Invoke-ShopQuery -Node $Demo.Hosts[0] -Sql $sql) -ne 't') {
        throw 'Expected rows from both versions: with and without the column that 2.0 adds.'
    }
}
