@{
    Application = 'shop'
    Nodes       = 'n1', 'n2'
    Install     = @{
        InstallDependencies = $true
        FleetKey            = '~/.ssh/vm-fleet.pem'
        AllowedSigner       = '~/.ssh/vm-publisher.pub'
    }
    Release     = @{
        Path       = 'bin/publish'
        Start      = 'Shop', '--urls', 'http://0.0.0.0:8080'
        Strategy   = 'Single'
        Gateway    = @{ listen = 'tcp/80'; upstream = 8080 }
        # Rendering a form needs the Data Protection keys, and warms the application up.
        HealthHook = '/usr/bin/curl', '-fsSo', '/dev/null', 'http://localhost:8080/Login'
        Asset      = @{ '/' = 'wwwroot' }
        SigningKey = '~/.ssh/vm-publisher'
    }
    Settings    = @{ Logging__LogLevel__Default = 'Warning' }
    Secrets     = 'ConnectionStrings__Redis', 'ShopPassword'
    # The first requests to a .NET process are slow, and would dominate a small sample.
    Rollout     = @{ Keep = 2; MinimumSample = 200 }
}
