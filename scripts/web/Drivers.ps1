# Each driver's functions, by step. README.md describes the steps.

$script:Drivers = @{}
$script:Drivers.django = @{
    InitializeFleet   = 'Initialize-DjangoFleet'
    GetRelease        = 'Get-DjangoRelease'
    InitializeService = 'Initialize-DjangoService'
    GetOrder          = 'Get-DjangoOrder'
    AssertService     = 'Assert-DjangoService'
}
$script:Drivers.nodejs = @{
    InitializeFleet = 'Initialize-NodejsFleet'
    GetRelease      = 'Get-NodejsRelease'
    GetOrder        = 'Get-NodejsOrder'
}
$script:Drivers.grpc = @{
    InitializeFleet = 'Initialize-GrpcFleet'
    GetRelease      = 'Get-GrpcRelease'
    GetOrder        = 'Get-GrpcOrder'
}
$script:Drivers.nginx = @{
    GetRelease    = 'Get-NginxRelease'
    GetOrder      = 'Get-NginxOrder'
    AssertService = 'Assert-NginxService'
}

function Invoke-WebDriver {
    param([pscustomobject] $Demo, [string] $Step, [hashtable] $With = @{}, [switch] $Optional)
    $name = $script:Drivers[$Demo.Application][$Step]
    if ($name) { & $name -Demo $Demo @With }
    elseif (-not $Optional) { throw "The driver of $($Demo.Application) has no step '$Step'." }
}
