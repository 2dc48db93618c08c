# A site with uploads, from an image with a volume and a migration. A CI job and a developer deploy it from two checkouts.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $seeds = $first..($first + [int]($env:VM_SEED_COUNT ?? 1) - 1)
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $machines = New-VmTestbed "site-$PID" -Nodes 3 -Temporary
    $n1, $n2, $n3 = $addresses = @($machines | ForEach-Object Address)
    $login = "UserName = 'root'; KeyFile = '$($machines[0].KeyFile)'; KnownHostsPath = '$($machines[0].KnownHostsPath)'"
    $ci, $developer = "$TestDrive/ci/shop", "$TestDrive/developer/shop"
    $site = @{ Hosts = $n1, $n2; Major = 0; Active = 0; Top = ''; Release = ''; Uploads = [Collections.Generic.List[string]]@() }
    $env:VM_SECRET_TOKEN = 'first'

    # BusyBox's web server, with scripts that store a request's body and print a variable.
    function New-SiteImage([string] $Path, [string] $Volume = '/srv/uploads', [string] $Asset = 'app.1111.js') {
        $root = (New-Item -ItemType Directory "$TestDrive/root-$(New-Guid)").FullName
        $null = New-Item -ItemType Directory "$root/bin", "$root/srv/cgi-bin", "$root/srv/uploads", "$root/srv/assets"
        Copy-Item /bin/busybox "$root/bin"
        foreach ($tool in 'sh', 'cat', 'sleep') { $null = New-Item -ItemType SymbolicLink "$root/bin/$tool" -Value busybox }
        Set-Content "$root/srv/cgi-bin/put" '#!/bin/sh', 'cat >"/srv/uploads/$QUERY_STRING" && printf "\nstored"'
        Set-Content "$root/srv/cgi-bin/token" '#!/bin/sh', 'printf "\n%s" "$TOKEN"'
        Set-Content "$root/srv/index.html", "$root/srv/uploads/logo", "$root/srv/assets/$Asset" 'shop'
        chmod +x "$root/srv/cgi-bin/put" "$root/srv/cgi-bin/token"
        chown 4711 "$root/srv/uploads"
        & tar -cf "$root.tar" -C $root .
        Remove-Item $Path -ErrorAction Ignore
        $process = @{ Cmd = '/bin/busybox', 'httpd', '-f', '-p', '8080', '-h', '/srv'; User = '4711' }
        New-TestImage $Path -Layer "$root.tar" -Process ($process + ($Volume ? @{ Volumes = @{ $Volume = @{} } } : @{}))
    }

    New-SiteImage "$TestDrive/image.tar"
    $null = New-AppDeployment $ci $n1 -Image "$TestDrive/image.tar" -KeyFolder "$TestDrive/keys" 6>$null
    $generated = Get-Content "$ci/deploy.psd1"
    $migration = 'echo $VM_VERSION >>/srv/uploads/migrations; ' +
        '[ $TOKEN != bad ] || { printf "Error: no\n    at up (a.js:1)\n"; exit 1; }'

    function Get-Argument([string] $Folder, [hashtable] $With) {
        $null = New-Item -ItemType Directory $Folder -Force
        $release = "MigrateHook = '/bin/sh', '-c', '$migration'; Worker = '/bin/busybox', 'sleep', '86400'; $($site.Release)"
        $generated.ForEach{ $_ -like '*# HealthHook*' ? $release : $_ } -replace
            "HostName = '.*'", "HostName = '$($site.Hosts -join "', '")'; $login" -replace
            'Secrets +=.*', "Secrets = 'TOKEN'; $($site.Top)" | Set-Content "$Folder/deploy.psd1"
        Get-VmNode 3>$null | Disconnect-VmNode
        @{ Path = $Folder; ObserveSec = 0; DrainSec = 2; MaxLatencyRatio = 1e6 } + $With
    }

    function Invoke-Run([string] $Folder, [hashtable] $With = @{}) {
        Invoke-InSession { param($Arguments) Invoke-AppUpgrade @Arguments } -ArgumentList (Get-Argument $Folder $With)
    }

    function Get-NextVersion { @{ Version = "$((++$site.Major)).0" } }

    function Assert-Run([string] $Folder, [hashtable] $With = @{}) {
        (Invoke-Run $Folder $With).Errors | Should -BeNullOrEmpty
        if ($With['Version']) { $site.Active = $site.Major }
        Assert-Site
    }

    # Kills a job's process once the new version has the canary's clients.
    function Stop-JobInRollout([string] $Folder) {
        $version = Get-NextVersion
        $null = Get-Argument $Folder $version
        $command = "Import-Module '$(Get-BuiltFile 'module/VersionManager')'; Invoke-AppUpgrade '$Folder' $($version.Version)"
        $job = Start-Process (Join-Path $PSHOME pwsh) -PassThru -RedirectStandardOutput "$TestDrive/job.log" -ArgumentList @(
            '-NoProfile', '-Command', "`"$command -ObserveSec 600 -ReplaceRollout`""
        )
        try { Wait-Until { (Get-Page $n1).Version -eq $version.Version } -Because 'the canary serves' -TimeoutSeconds 90 }
        finally { $job.Kill() }
        Add-Upload
    }

    function Get-Page([string] $Address, [string] $Path = '/') {
        $page = Invoke-WebRequest "http://$Address$Path" -NoProxy -SkipHttpErrorCheck
        $text = $page.Content -is [string] ? $page.Content : [Text.Encoding]::UTF8.GetString($page.Content)
        @{ Version = "$($page.Headers['VM-Version'])"; Text = $text.Trim(); Headers = $page.Headers }
    }

    function Add-Upload {
        foreach ($address in $site.Hosts) {
            $name = "$(New-Guid)"
            curl -fsS --noproxy '*' -d $name "http://$address/cgi-bin/put?$name" | Should -Be stored
            $site.Uploads.Add("$address/uploads/$name")
        }
    }

    function Assert-Site {
        foreach ($page in $site.Hosts.ForEach{ Get-Page $_ /cgi-bin/token }) {
            "$($page.Version) $($page.Text)" | Should -Be "$($site.Active).0 $env:VM_SECRET_TOKEN"
        }
        Add-Upload
        curl -fsS --noproxy '*' -w '\n' @($site.Uploads) | Should -Be ($site.Uploads -replace '.*/')
    }

    function Get-WorkerHost { $machines.Where{ Invoke-VmTestbedCommand $_ "pgrep -f '[s]leep 86400'; true" }.Address }

    function Undo-Upgrade { Connect-VmNode $ci | Undo-AppUpgrade shop "$($site.Major).0" -Force -ErrorAction Stop }
}

AfterAll {
    $env:VM_SECRET_TOKEN = $null
    Get-VmNode 3>$null | Disconnect-VmNode
    Remove-VmTestbed "site-$PID"
}

Describe 'A site from an image with a volume' -Tag DataSafety {
    It 'is deployed from the generated file, with the files of the image' {
        $site.Active = 1

        $first = Get-NextVersion
        "$((Invoke-Run $ci $first).Errors)" | Should -BeLike 'Nothing was changed*its own /srv/uploads*-Accept FolderPerHost*'

        $result = Invoke-Run $ci ($first + @{ Accept = 'FolderPerHost' })

        $result.Errors | Should -BeNullOrEmpty
        (Get-Page $n2 /uploads/logo).Text | Should -Be shop
        Assert-Site
    }

    It 'keeps its uploads in the next version, and migrates once' {
        Assert-Run $ci (Get-NextVersion)

        $site.Hosts.ForEach{ (Get-Page $_ /uploads/migrations).Text -split '\n' } -match '^\d' | Should -Be '1.0', '2.0'
    }

    It 'keeps the uploads of both versions in a rollback' {
        (Undo-Upgrade).WritesLeftBehind | Should -Be $null, $null
        $site.Active = 1

        Assert-Site
    }

    It 'refuses an image that has moved its volume, and then rotates a secret in the active version' {
        New-SiteImage "$TestDrive/moved.tar" -Volume /data
        $refused = Invoke-Run $ci ((Get-NextVersion) + @{ Release = @{ Image = "$TestDrive/moved.tar" } })
        "$($refused.Errors)" | Should -BeLike 'Nothing was changed*would not have the files in /srv/uploads*'
        $env:VM_SECRET_TOKEN = 'second'

        Assert-Run $ci @{ UpdateSecret = 'TOKEN' }
    }

    It 'prints the output of a failed migration once, and has it in the log' {
        $env:VM_SECRET_TOKEN = 'bad'
        $result = Invoke-Run $ci ((Get-NextVersion) + @{ UpdateSecret = 'TOKEN' })
        $env:VM_SECRET_TOKEN = 'second'

        "$($result.Errors)" | Should -BeLike '*migration failed*Error: no.'
        @($result.Lines + $result.Errors) -like '*at up*' | Should -Be '        at up (a.js:1)'
        (Connect-VmNode $ci | Get-VmLog shop).Text | Should -Contain '    at up (a.js:1)'
        Assert-Site
    }

    It 'adds a host and places the worker from a fresh checkout' {
        $site.Hosts, $site.Top = $addresses, "WorkerHost = '$n2'"

        Assert-Run $developer @{ Accept = 'FolderPerHost' }

        Get-WorkerHost | Should -Be $n2
    }

    It 'closes the rollout of a cancelled job in Undo-AppUpgrade' {
        Stop-JobInRollout $ci
        "$((Invoke-Run $developer @{ Version = '999.0' }).Errors)" | Should -BeLike '*still open*-ReplaceRollout*'

        $null = Undo-Upgrade

        Assert-Site
        Assert-Run $developer (Get-NextVersion)
        Get-WorkerHost | Should -Be $n2
    }

    It 'replaces the rollout of a cancelled job' {
        Stop-JobInRollout $ci

        Assert-Run $developer ((Get-NextVersion) + @{ ReplaceRollout = $true })
    }

    It "serves an older version's asset with the file's header" {
        New-SiteImage "$TestDrive/image.tar" -Asset app.2222.js
        $site.Release = "Asset = @{ '/assets' = '/srv/assets' }; AssetHeader = @{ 'Access-Control-Allow-Origin' = '*' }"

        Assert-Run $ci (Get-NextVersion)

        $headers = (Get-Page $n3 /assets/app.1111.js).Headers
        "$($headers['VM-Asset-Version']) $($headers['Access-Control-Allow-Origin'])" | Should -Match '^\d+\.0 \*$'
    }

    It 'keeps every upload, and deploys only named versions, with seed <_>' -ForEach $seeds {
        $random = [Random]::new($_)
        foreach ($round in 1..3) {
            $folder = ($ci, $developer)[$random.Next(2)]
            switch ($random.Next(5)) {
                0 { Assert-Run $folder (Get-NextVersion) }
                1 { (Invoke-Run $folder ((Get-NextVersion) + @{ Canary = 'unknown' })).Errors | Should -Not -BeNullOrEmpty }
                2 { Stop-JobInRollout $folder; $null = Undo-Upgrade }
                3 { Stop-JobInRollout $folder; Assert-Run $ci ((Get-NextVersion) + @{ ReplaceRollout = $true }) }
                4 { $site.Top = "WorkerHost = '$($addresses[$random.Next(3)])'" }
            }
            $env:VM_SECRET_TOKEN = "secret-$($random.Next())"
            Assert-Run $folder @{ UpdateSecret = 'TOKEN' }
            $site.Top | Should -BeLike "*'$(Get-WorkerHost)'"
        }
    }

    It 'moves the uploads to a folder of the file only after they were copied' {
        $site.Top += "; Folders = @{ '/srv/uploads' = '/var/lib/shop/uploads' }"
        "$((Invoke-Run $developer).Errors)" | Should -BeLike '*is in /var/lib/vmproxy/shared/shop/srv_uploads*'
        Invoke-VmTestbedCommand $machines 'cd /var/lib; mkdir shop; cp -a vmproxy/shared/shop/srv_uploads shop/uploads'

        "$((Invoke-Run $developer @{ AcceptDataLoss = $true }).Errors)" | Should -BeLike '*-Accept FolderPerHost*'

        Assert-Run $developer @{ AcceptDataLoss = $true; Accept = 'FolderPerHost' }

        Invoke-VmTestbedCommand $machines[2] 'ls /var/lib/shop/uploads' | Should -Contain ($site.Uploads[-1] -replace '.*/')
    }
}

Describe 'A site from an image without a volume' -Tag DataSafety {
    BeforeAll {
        New-SiteImage "$TestDrive/plain.tar" -Volume ''
        $wiki = "$TestDrive/wiki"
        $null = New-AppDeployment $wiki $n2 -Image "$TestDrive/plain.tar" -ListenPort 82 -KeyFolder "$TestDrive/keys" 6>$null
        $file = Get-Content "$wiki/deploy.psd1"
        $on = @{ Node = $n2; Force = $true; ErrorAction = 'Stop' }

        function Invoke-Wiki([hashtable] $With, [string[]] $Hosts = $n2) {
            $file -replace "HostName = '.*'", "HostName = '$($Hosts -join "', '")'; $login" | Set-Content "$wiki/deploy.psd1"
            $arguments = @{ Path = $wiki; ObserveSec = 0; DrainSec = 1; MaxLatencyRatio = 1e6 } + $With
            "$((Invoke-InSession { param($Arguments) Invoke-AppUpgrade @Arguments } -ArgumentList $arguments).Errors)"
        }

        function Send-Photo([string] $Name) { curl -fsS --noproxy '*' -d $Name "http://${n2}:82/cgi-bin/put?$Name" }
    }

    It 'keeps its uploads by refusing the next version' {
        Invoke-Wiki @{ Version = '1.0' } | Should -BeNullOrEmpty
        Send-Photo first | Should -Be stored

        Invoke-Wiki @{ Version = '2.0' } | Should -BeLike 'Nothing was changed*files to /srv/uploads*-Accept FilesInMemory*'

        (Get-Page "${n2}:82" /uploads/first).Text | Should -Be first
    }

    It 'refuses a rollback too, and saves the uploads of a version that is rolled back' {
        Invoke-Wiki @{ Version = '2.0'; Accept = 'FilesInMemory' } | Should -BeNullOrEmpty
        Send-Photo second | Should -Be stored
        { Undo-AppUpgrade wiki 2.0 @on } | Should -Throw '*-Accept FilesInMemory*'

        $null = Undo-AppUpgrade wiki 2.0 @on -Accept FilesInMemory 3>$null

        $read = 'cat /var/lib/vmproxy/shared/wiki/unsaved-2.0-*/srv/uploads/second; true'
        Wait-Until { (Invoke-VmTestbedCommand $machines[1] "exec 2>/dev/null; $read") -eq 'second' } -Because 'it is saved'
        "$(Invoke-VmTestbedCommand $machines[1] 'vmproxy status')" | Should -BeLike '*/wiki/unsaved-2.0-* has the files*'
    }

    It 'refuses a new host that lacks a granted folder' {
        $null = Invoke-VmTestbedCommand $machines[1] 'install -d -o 4711 /var/lib/photos'
        Set-AppFolder wiki Shared /var/lib/photos -GuestPath /srv/uploads -Node $n2 3>$null

        Invoke-Wiki @{} $n2, $n3 | Should -BeLike "*$n3 would start without the folder /srv/uploads*-Accept FolderMissing*"
    }

    It 'starts no release without its migration' {
        $signing = @{ SigningKey = "$TestDrive/keys/vm-publisher"; Strategy = 'Single'; MigrationStart = 'Once' }
        $folder = (New-Item "$TestDrive/once/index.html" -Value once -Force).DirectoryName
        $null = New-AppRelease $folder once 1.0 -Start /bin/sleep, 86000 -MigrateHook /bin/true @signing
        $refusal = '*Invoke-AppUpgrade*-Accept MigrationSkipped*'

        { Publish-AppVersion $folder @on } | Should -Throw $refusal
        $null = Publish-AppVersion $folder -NoStart @on
        { New-VmGuest once 1.0 -Node $n2 -ErrorAction Stop } | Should -Throw $refusal
        { Sync-AppVersion once 1.0 -Node $n2 -ErrorAction Stop } | Should -Throw $refusal
    }
}

Describe 'A site that npm starts' -Tag DataSafety {
    BeforeAll {
        $blog = (New-Item -ItemType Directory "$TestDrive/blog").FullName
        Set-Content "$blog/package.json" '{ "scripts": { "start": "node server.js" } }'
        Set-Content "$blog/.npmrc" 'update-notifier=false', 'cache=/tmp/cache'
        Set-Content "$blog/server.js" @'
const fs = require('fs');
process.on('SIGTERM', () => setTimeout(() => { console.log('closed'); process.exit(); }, 300));
require('http').createServer((request, response) => {
    if (request.method === 'POST') fs.writeFileSync(request.url, '');
    response.end(fs.readdirSync(request.url.replace(/[^/]*$/, '')).join(' '));
}).listen(3000);
'@

        function Invoke-Blog([string] $Version, [string] $Release, [string] $Top, [int] $Keep) {
            Set-Content "$blog/deploy.psd1" @"
@{
    Application = 'blog'; Nodes = @{ HostName = '$n1'; $login }; Rollout = @{ Keep = $Keep; ObserveSec = 0 }; $Top
    Release = @{
        Start = '/usr/bin/npm', 'start'; User = 'nobody'; Strategy = 'Single'; SigningKey = '$TestDrive/keys/vm-publisher'
        Gateway = @{ listen = 'tcp/81'; upstream = 3000 }; $Release
    }
}
"@
            (Invoke-InSession { Invoke-AppUpgrade $args[0] $args[1] } -ArgumentList $blog, $Version).Errors
        }

        function Send-Blog([string] $Method, [string] $Path) { curl -fsS --noproxy '*' -X $Method "http://${n1}:81$Path" }
    }

    It 'takes over the files of a version with its own state, as earlier releases have deployed it' {
        Invoke-Blog 1.0 "State = '/data'; SharedState = `$false" | Should -BeNullOrEmpty
        Send-Blog POST /data/photo | Should -Be photo
        "$(Invoke-Blog 2.0 "State = '/data'; SharedState = `$false")" | Should -BeLike '*would not have the files in /data*'

        Invoke-Blog 2.0 "State = '/data'" | Should -BeNullOrEmpty

        Send-Blog POST /data/video | Should -Be 'photo video'
    }

    It 'can write inside its release, and to a new folder of the file' {
        $null = New-Item "$blog/uploads/small/.gitkeep" -Force

        Invoke-Blog 3.0 "State = '/data', '/app/uploads'" "Folders = @{ '/media' = '/var/lib/blog/media' }" -Keep 1 |
            Should -BeNullOrEmpty

        Send-Blog POST /app/uploads/small/icon | Should -Be '.gitkeep icon'
        Send-Blog POST /media/song | Should -Be song
        Invoke-VmTestbedCommand $machines[0] 'stat -c %a /var/lib/blog/media; ls /var/lib/blog/media' | Should -Be 700, song
    }

    It 'returns to a version that lacks the folder inside its release' {
        $null = Undo-AppUpgrade blog 3.0 -Node $n1 -Force -ErrorAction Stop

        Send-Blog GET /data/ | Should -Be 'photo video'
    }

    It 'runs its SIGTERM handler' {
        $null = Restart-AppVersion blog -Node $n1 -Confirm:$false

        (Get-VmLog blog 2.0 -Node $n1).Text | Should -Contain closed
    }

    It 'keeps the shared files when the daemon is removed' {
        $result = Invoke-InSession { Uninstall-VmNode -Node $args[0] -RemoveState -Confirm:$false } -ArgumentList $n1

        $kept = [regex]::Matches("$($result.Warnings)", 'files of blog are kept in (\S+)\.').ForEach{ $_.Groups[1].Value }
        "$(Invoke-VmTestbedCommand $machines[0] "ls -R $kept")" | Should -BeLike '*icon*photo*video*'
    }
}
