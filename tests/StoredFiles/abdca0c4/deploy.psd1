# Deploy with: Invoke-AppUpgrade FOLDER -Version 1.0
@{
    Application = 'shop'

    # Parameters of Connect-VmNode.
    Nodes       = @{ HostName = 'n1', 'n2' }

    # Parameters of Install-VmNode, for hosts without the daemon.
    Install     = @{
        InstallDependencies = $true
        FleetKey            = 'keys/vm-fleet.pem'
        AllowedSigner       = 'keys/vm-publisher.pub'
    }

    # Parameters of New-AppRelease. The program must listen on 0.0.0.0, on the upstream port.
    Release     = @{
        Path       = '.'
        Start      = 'run', '--verbose'
        User       = 'nobody'
        Strategy   = 'Single'
        Gateway    = @{ listen = 'tcp/80'; upstream = 3000 }
        Exclude    = '.git', '.env', '.env.*'
        SigningKey = 'keys/vm-publisher'
        # HealthHook = '/usr/bin/curl', '-fsS', 'http://localhost:3000/'
        # Asset    = @{ '/assets' = 'public/assets' }

        # All versions on a host share the State folders, which by default are an image's volumes.
        SharedState = $true
        # State     = 'uploads'    # the application's other files are read-only
    }

    # Environment variables. Secrets are names only: values come from $env:VM_SECRET_NAME.
    Settings    = @{}
    Secrets     = @()

    # Parameters of Invoke-AppUpgrade.
    Rollout     = @{
        Keep = 2
        AcceptDataLoss = $false    # refuses to discard files that a version has written outside its folders
        # MinimumSample = 50    # pauses the rollout if the site has too little traffic
    }
}
