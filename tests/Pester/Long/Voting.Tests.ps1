# Three versions of nginx vote on curl's reads. The newest one has a wrong price.

Describe 'Voting' -Tag Long {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $machine = & (Get-RepositoryScript 'New-Testbed.ps1') -Name "voting-$PID" -Nodes 1
        $node = $machine | Connect-VmNode
        $null = $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
        foreach ($version in '1.0', '2.0', '3.0') {
            $folder = New-Item -ItemType Directory "$TestDrive/$version"
            $paths = 'client_body', 'fastcgi', 'proxy', 'scgi', 'uwsgi' | ForEach-Object { "${_}_temp_path /tmp/prices;" }
            $body = @{ price = $version -eq '3.0' ? 99 : 10; request = '$request_id' } | ConvertTo-Json -Compress
            Set-Content "$folder/nginx.conf" @(
                "daemon off; pid /tmp/prices.pid; events {} http { access_log off; $paths"
                "server { listen 8000; default_type application/json; location / { return 200 '$body'; } } }")
            $start = '/usr/sbin/nginx', '-e', 'stderr', '-c', '/app/nginx.conf'
            $release = New-AppRelease $folder prices $version $start -FanOut -Gateway @{ listen = 'tcp/8080'; upstream = 8000 }
            Publish-TestVersion $release.Path prices $version -Node $node.Name
        }

        function Get-Price([int] $Count = 1) {
            curl --silent --fail --noproxy '*' --max-time 20 --write-out '\n' "http://$($machine.Address):8080/items/[1-$Count]" |
                ConvertFrom-Json | ForEach-Object price
        }
    }

    AfterAll {
        $node | Disconnect-VmNode
        & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name "voting-$PID"
    }

    It 'outvotes the wrong version, and reports it as an event and a metric' {
        Wait-Until { (Get-Price) -eq 99 } -Because 'the newest version responds without voting'

        $null = $node | Set-AppGateway prices -Voting
        Wait-Until { (Get-Price) -eq 10 } -Because 'the gateway votes'

        Get-Price 200 | Should -Be (@(10) * 200)
        Wait-Until { Get-AppEvent prices -Node $node -Kind Dissent } -Because 'the dissent is reported'
        $dissent = Get-AppEvent prices -Node $node -Kind Dissent
        $dissent.Version | Should -Be '3.0'
        $dissent.Message | Should -BeLike '*$.price*'
        (Invoke-VmTestbedCommand $machine 'vmproxy call GET /v1/metrics') -join "`n" |
            Should -Match 'vmproxy_vote_dissents_total\{[^}]*version="3.0"[^}]*\} [1-9]'
    }

    It 'stops when it is switched off' {
        $null = $node | Set-AppGateway prices -Voting:$false

        Wait-Until { (Get-Price) -eq 99 } -Because 'the newest version responds again'
    }
}
