# deploy.psd1 with Invoke-AppUpgrade, Connect-VmNode and New-AppDeployment. The nodes are fakes.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Name df1, df2 -NotConnected
    $stranger = Start-FakeNode -Name df3
    $folder = "$TestDrive/my [web]"

    function Set-File([string] $Release, [string] $Rollout, [string] $More, [string] $Name = 'deploy.psd1') {
        Set-Content -LiteralPath "$folder/$Name" @"
@{
    Application = 'web'
    Nodes = @{ HostName = 'df1', 'df2'; ConfigPath = 'ssh config' }
    Release = @{ Start = 'run', 1.10; $Release }
    Rollout = @{ ObserveSec = 0; $Rollout }
    $More
}
"@
    }

    function Invoke-Deployment([hashtable] $Arguments = @{ Version = '2.0' }) {
        Invoke-InSession { param($folder, $Arguments) Invoke-AppUpgrade $folder @Arguments } -ArgumentList $folder, $Arguments
    }

    function Get-Manifest { Get-Content -LiteralPath "$folder/release.json" | ConvertFrom-Json }
}

AfterAll { Stop-FakeNode ($nodes + $stranger) }

Describe 'A deployment file' -Tag Unit {
    BeforeEach {
        Set-FakeRollout $nodes
        Set-FakeAnswer $nodes 'GET /v1/settings' '[]'
        $null = [IO.Directory]::CreateDirectory($folder)
        $null = New-FakeDaemonFile "$folder/run"
        [IO.File]::Copy($nodes[0].configPath, "$folder/ssh config")
    }

    AfterEach {
        Remove-Item -LiteralPath $folder -Recurse -Force
        $env:VM_SECRET_TOKEN = $null
    }

    It 'deploys to its own nodes, without its private files, and only once' {
        ssh-keygen -q -t ed25519 -N '' -f "$folder/key[1]"
        [IO.File]::WriteAllText("$folder/staging.pem", 'private')
        $null = [IO.File]::CreateSymbolicLink("$TestDrive/link.pem", "$folder/staging.pem")
        Set-File -Name deploy.staging.psd1 -More "Install = @{ FleetKey = '../link.pem' }"
        Set-File -Release "SigningKey = '.\key[1]'; User = 'old'; Memory = 512MB; Environment = @{ MASK = 0027 }"
        $arguments = @{ Version = '2.0'; Release = @{ User = 'new' } }

        $result = Invoke-Deployment $arguments

        $result.Errors | Should -BeNullOrEmpty
        $result.Output.State | Should -Be Completed
        $result.Output.Nodes.Node | Should -Be df1, df2
        $manifest = Get-Manifest
        $manifest.files.path | Should -Be run
        $manifest.start[1], $manifest.environment.MASK, $manifest.memory, $manifest.user | Should -Be '1.10', '0027', 512M, new
        $changes = @(Get-FakeRequest $nodes -Changing).Count
        (Invoke-Deployment $arguments).Errors | Should -BeNullOrEmpty
        (Invoke-Deployment @{}).Errors | Should -BeNullOrEmpty
        @(Get-FakeRequest $nodes -Changing).Count | Should -Be $changes
    }

    It 'shows the plan with overrides, and changes nothing' {
        $env:VM_SECRET_TOKEN = 'hunter2'
        Set-File -Rollout 'BakeSec = 60; Canary = "df2"; Compare = $true; CompareSec = 5' -More "Secrets = 'TOKEN'"

        $result = Invoke-Deployment @{ Version = '2.0'; BakeSec = 7; Compare = $false; Node = 'df*'; WhatIf = $true }

        $result.Errors | Should -BeNullOrEmpty
        "$($result.Lines)" | Should -BeLike '*on df1, df2:*Set the secret TOKEN on df1, df2.*release to df2*for 7 s*'
        "$($result.Lines)" | Should -Not -BeLike '*hunter2*'
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
        Test-Path -LiteralPath "$folder/release.json" | Should -BeFalse
    }

    It 'warns once of a file that Git ignores, with WhatIf <_>' -ForEach $true, $false {
        git init -q $folder
        Set-Content -LiteralPath "$folder/.gitignore", "$folder/dev.sqlite" -Value '*.sqlite'
        Set-File -Release "Exclude = '.git'"

        $result = Invoke-Deployment @{ Version = '2.0'; WhatIf = $_ }

        @($result.Warnings) -like "*Git ignores: 'dev.sqlite'*" | Should -HaveCount 1
    }

    It 'is refused if it is huge, also beside a release' {
        truncate -s 200M "$folder/deploy.psd1" "$folder/release.json"

        "$((Invoke-Deployment).Errors)" | Should -BeLike "*deploy.psd1' is larger than the limit of 1 MiB*"
    }

    It 'takes what it omits from $PSDefaultParameterValues' {
        Set-File -Release "User = 'file'"
        $PSDefaultParameterValues = @{ 'New-AppRelease:User' = 'shell'; 'New-App*:Memory' = { '64M' } }

        $null = Invoke-AppUpgrade $folder 2.0 3>$null 6>$null

        (Get-Manifest).user, (Get-Manifest).memory | Should -Be file, 64M
    }

    It 'applies to piped nodes' {
        Set-File -Rollout 'BakeSec = 60'

        $result = Invoke-InSession { Connect-VmNode $args[0] | Invoke-AppUpgrade $args[0] 2.10 -WhatIf } -ArgumentList $folder

        "$($result.Errors)$($result.Lines)" | Should -BeLike '*What if: Roll out web 2.10 on df1, df2:*for 60 s*'
    }

    It 'does not leave out a node that it cannot connect to' {
        Set-File
        $config = Get-Content -LiteralPath "$folder/ssh config"
        Set-Content -LiteralPath "$folder/ssh config" ('Host df2', 'User unknown' + $config)

        "$((Invoke-Deployment).Errors)" | Should -BeLike 'Nothing was changed*df2*'
    }

    It 'locks, sends settings and secrets before the release, and notices that the fakes do not store them' {
        $env:VM_SECRET_TOKEN = 'hunter2'
        Set-File -More "Settings = @{ RATE = 1.50 }; Secrets = 'TOKEN'"

        "$((Invoke-Deployment).Errors)" | Should -BeLike 'The nodes do not match the file*Set RATE on df1, df2.*'

        $requests = Get-FakeRequest $nodes[1] -Changing
        $requests[0].line | Should -Be 'PUT /v1/rollouts/web/lock'
        ($requests | Where-Object line -Like */settings/*)[0, 1].body |
            Should -Be '{"value":"1.50","isSecret":false}', '{"value":"hunter2","isSecret":true}'
    }

    It 'writes nothing while another operator has the lock' {
        Set-File -More 'Settings = @{ RATE = 2 }'
        Set-FakeAnswer $nodes 'PUT /v1/rollouts/web/lock' ((1, 2) -replace '\d', '{"token":"b","holder":"bob","renewals":$0}')

        "$((Invoke-Deployment).Errors)" | Should -BeLike '*bob has held*-LockTimeoutSec*'

        Get-FakeRequest $nodes -Changing | Where-Object line -NotLike */lock* | Should -BeNullOrEmpty
    }

    It 'replaces a stored secret only when told to' {
        $env:VM_SECRET_TOKEN = 'of staging'
        Set-File -More "Secrets = 'TOKEN'"
        Set-FakeAnswer $nodes 'GET /v1/settings' '[{"application":"web","name":"TOKEN","isSecret":true}]'
        $plan = @{ Version = '2.0'; WhatIf = $true }

        "$((Invoke-Deployment $plan).Lines)" | Should -Not -BeLike '*Set the secret*'
        "$((Invoke-Deployment ($plan + @{ UpdateSecret = 'TOKEN' })).Lines)" | Should -BeLike '*Set the secret TOKEN*'
    }

    It 'ships a private key only with consent to that file' {
        Set-File
        Set-Content -LiteralPath "$folder/tls.key" '-----BEGIN PRIVATE KEY-----'
        $plan = @{ Version = '2.0'; WhatIf = $true }

        "$((Invoke-Deployment $plan).Errors)" | Should -BeLike 'Nothing was changed*-Accept PrivateKeyInRelease:tls.key*'
        (Invoke-Deployment ($plan + @{ Accept = 'PrivateKeyInRelease:tls.key' })).Errors | Should -BeNullOrEmpty
    }

    It 'names a key of Install that an installed daemon lacks' {
        Set-File -More "Install = @{ MetricsListen = '127.0.0.1:9477'; IPv6 = `$false }"

        (Invoke-Deployment @{ Version = '2.0'; WhatIf = $true }).Warnings -like 'Install.*' |
            Should -BeLike 'Install.MetricsListen is not in effect on df1, df2*'
    }

    It 'installs the daemon on a bare host, with the errors of Install-VmNode' -Tag Long {
        $bare = Start-FakeNode -Bare
        try {
            $arguments = @{ Version = '2.0'; Node = Get-VmNode $bare.name }
            Set-File -More "Install = @{ DaemonPath = '../vmproxy' }"
            { Invoke-AppUpgrade $folder @arguments } | Should -Throw -ErrorId 'DaemonFileNotFound,*'
            $null = New-FakeDaemonFile "$TestDrive/vmproxy"

            (Invoke-Deployment $arguments).Lines | Should -Contain "Installed the daemon on $($bare.name)."

            "$($bare.root)/usr/local/bin/vmproxy" | Should -Exist
        }
        finally { Stop-FakeNode $bare }
    }

    It 'reports <Message>' -ForEach @(
        @{ File = @{ More = 'Setings = @{}' }; Message = "line 6: 'Setings'*Did you mean ?Settings" }
        @{ File = @{ Rollout = 'BakeSecs = 1' }; Message = "line 5: 'BakeSecs'*Did you mean ?BakeSec" }
        @{ File = @{ Rollout = 'CanaryPercent = 5, 200' }; Message = 'Rollout.CanaryPercent*200' }
        @{ File = @{ Rollout = "Retire = 'false'" }; Message = 'Retire must be ?true or' }
        @{ File = @{ Rollout = 'MaxErrorIncrease = 0,5' }; Message = 'one value' }
        @{ File = @{ Rollout = 'BakeSec = 2d' }; Message = 'has a unit' }
        @{ File = @{ Rollout = 'Gate = { 1 }' }; Message = 'Gate is code' }
        @{ File = @{ Release = 'Label = "$(Get-Date)"' }; Message = 'line 4: The file is data' }
        @{ File = @{ Release = "Gateway = @{ listen = 'tcp/80'; upstrem = 1 }" }; Message = 'Did you mean ?upstream' }
        @{ File = @{ Release = "Image = './image.tar'; Root = 'root.tar'" }; Message = 'line 4: Release.Root cannot' }
        @{ File = @{ Release = "Architecture = 'arm64'" }; Message = 'needs Image' }
        @{ File = @{ More = "Folders = @{ uploads = '/srv/uploads' }" }; Message = 'line 6: Folders*PATH IN THE GUEST' }
        @{ File = @{ More = "WorkerHost = 'df9'" }; Message = "'df9' is not one of the file's hosts" }
        @{ File = @{ Release = "AssetHeader = @{ Vary = 'Origin' }" }; Message = 'needs -Asset' }
        @{ File = @{ Release = "WorkerHost = 'df1'" }; Message = 'belongs at the top level' }
        @{ File = @{ More = '}; @{' }; Message = 'one table' }
        @{ File = @{ More = "Secrets = @{ TOKEN = 'x' }" }; Message = 'only names' }
        @{ File = @{ More = "Secrets = 'TOKEN'" }; Message = 'TOKEN on df1, df2*VM_SECRET_TOKEN' }
    ) {
        Set-File @File

        $result = Invoke-Deployment

        "$($result.Errors)" | Should -BeLike "*$Message*"
        $result.State | Should -Be Failed
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
    }

    It "uses the nodes' release without -Version, also after a refused run" {
        Set-File
        $null = New-AppRelease $folder web 1.0 run
        Set-FakeAnswer $nodes 'GET /v1/releases/web/1.0' (Get-Content -LiteralPath "$folder/release.json" -Raw)
        "$((Invoke-Deployment @{ Version = '2.0'; Canary = 'unknown' }).Errors)" | Should -BeLike 'Nothing was changed*'

        $result = Invoke-Deployment @{}

        "$($result.Errors)$($result.Output.Version)" | Should -Be '1.0'
    }

    It 'needs a release without private files' {
        Set-File
        $null = New-AppRelease $folder web 2.0 run
        "$((Invoke-Deployment @{}).Errors)" | Should -BeLike '*must not reach the nodes*'
    }

    It 'connects to its inventory, whatever is wrong in other sections' {
        Set-Content -LiteralPath "$folder/hosts.txt" df2
        Set-Content -LiteralPath "$folder/deploy.psd1" -Encoding unicode @'
@{ Nodes = @{ Inventory = 'hosts.txt'; ConfigPath = 'ssh config'; Tag = 'file' }; Rollout = @{ Wrong = 1 } }
'@

        $node = Connect-VmNode $folder -Tag given

        "$($node.Name) $($node.Tags)" | Should -Be 'df2 given'
    }

    It 'deploys as <_> has generated it' -ForEach '2638c51', 'b53150a4', 'ccea9d24', 'abdca0c4' {
        $null = New-AppDeployment $folder df1 -Application shop -Start run -KeyFolder "$folder/keys" 6>$null
        (Get-Content "$PSScriptRoot/../../StoredFiles/$_/deploy.psd1") -replace "'n(\d)'", "'df`$1'" |
            Set-Content -LiteralPath "$folder/deploy.psd1"
        $connected = Connect-VmNode $folder -ConfigPath $nodes[0].configPath

        $result = Invoke-Deployment @{ Version = '2.0'; Node = $connected; ObserveSec = 0; Retire = $true }

        $result.Errors | Should -BeNullOrEmpty
        $result.Output.Nodes.Node | Should -Be df1, df2
        $manifest = Get-Manifest
        "$($manifest.application) $($manifest.start) $($manifest.gateway.upstream)" | Should -Be 'shop run --verbose 3000'
    }

    It 'is generated with keys, which are never replaced' {
        $arguments = @{ Application = 'web'; Start = 'run', "it's `$HOME"; KeyFolder = "$folder/keys" }
        $null = New-AppDeployment $folder df1 @arguments 6>$null
        $keys = (Get-ChildItem -LiteralPath "$folder/keys" | Get-FileHash).Hash
        Assert-OneError DeploymentFileExists New-AppDeployment { New-AppDeployment $folder df2 @arguments }
        New-AppDeployment $folder df1, df2 @arguments -Force | Get-Content -Raw | Should -BeLike "*'df1', 'df2'*"
        $connected = Connect-VmNode $folder -ConfigPath $nodes[0].configPath

        $result = Invoke-Deployment @{ Version = '2.0'; Node = $connected; ObserveSec = 0; Retire = $true }

        $result.Errors | Should -BeNullOrEmpty
        "$($result.Warnings)" | Should -BeLike '*Install.FleetKey is not in effect on df1, df2*'
        (Get-Manifest).start | Should -Be $arguments.Start
        (Get-Manifest).files.path | Should -Be run, 'ssh config'
        (Get-ChildItem -LiteralPath "$folder/keys" | Get-FileHash).Hash | Should -Be $keys
    }
}
