# New-AppRelease with the cutover strategy and with recipes.

BeforeDiscovery { $recipes = Get-ChildItem "$PSScriptRoot/../../../module/recipes" -Directory -Name }

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $root = "$PSScriptRoot/../../.."

    function Read-Release([string] $Folder) {
        $json = Get-Content "$Folder/release.json" -Raw
        Test-Json -Json $json -SchemaFile "$root/docs/release.schema.json" | Should -BeTrue
        ConvertFrom-Json $json
    }
    function Get-Tree([string] $Folder) { (Get-ChildItem $Folder -Recurse -File -Force | Get-FileHash).Hash }
}

Describe 'New-AppRelease -Strategy Cutover' -Tag Unit {
    It 'writes each hook and option' {
        $names = 'check', 'reverse', 'pause', 'resume', 'cleanup', 'activate', 'deactivate'
        $hooks = @{}
        foreach ($name in $names) { $hooks["${name}Hook"] = "/bin/$name" }
        $null = New-AppRelease $TestDrive db 2.0 /bin/db -Strategy Cutover -Clustered -OncePerFleet Reverse -Force @hooks

        $release = Read-Release $TestDrive
        $release.strategy | Should -BeExactly cutover
        $release.migration.oncePerFleet | Should -BeExactly reverse
        foreach ($name in $names) { $release.hooks.$name | Should -Be "/bin/$name" }
    }

    It 'reads -MaxPause <Typed> as <Milliseconds> ms' -ForEach @(
        @{ Typed = '2'; Milliseconds = 2000 }, @{ Typed = "'2'"; Milliseconds = 2000 }, @{ Typed = '2s'; Milliseconds = 2000 }
        @{ Typed = '0.25'; Milliseconds = 250 }, @{ Typed = '500ms'; Milliseconds = 500 }, @{ Typed = '1m'; Milliseconds = 60000 }
        @{ Typed = '1.5s'; Milliseconds = 1500 }, @{ Typed = '0:00:03'; Milliseconds = 3000 }
        @{ Typed = '(New-TimeSpan -Milliseconds 1001)'; Milliseconds = 1001 }
    ) {
        $null = & ([scriptblock]::Create("New-AppRelease `$TestDrive db 2.0 /bin/db -Strategy Cutover -Force -MaxPause $Typed"))
        (Read-Release $TestDrive).migration.maxPauseMilliseconds | Should -Be $Milliseconds
    }

    It 'rejects -MaxPause <_>' -ForEach '0', '-1', '5000', '2d', '0:30', 'soon', '([timespan]5)' {
        [scriptblock]::Create("New-AppRelease `$TestDrive db 2.0 /bin/db -Strategy Cutover -Force -MaxPause $_") |
            Should -Throw '*is not a pause limit*'
    }
}

Describe 'New-AppRelease -Recipe' -Tag Unit {
    BeforeEach { $folder = Join-Path $TestDrive (New-Guid) 'my release' }

    It 'completes <_>, and makes the same release of it twice' -ForEach $recipes {
        (TabExpansion2 "New-AppRelease -Recipe $($_[0])").CompletionMatches.CompletionText | Should -Contain $_
        $null = New-AppRelease $folder db 1.0 -Recipe $_
        $first = Get-Tree $folder
        $null = New-AppRelease $folder db 1.0 -Recipe $_.ToUpperInvariant() -Force

        Get-Tree $folder | Should -Be $first
        $release = Read-Release $folder
        $defaults = Get-Content "$root/module/recipes/$_/recipe.json" | ConvertFrom-Json
        foreach ($field in 'start', 'user', 'ports', 'state', 'strategy') { $release.$field | Should -Be $defaults.$field }
        foreach ($hook in $defaults.hooks.psobject.Properties) { $release.hooks.($hook.Name) | Should -Be $hook.Value }
        ($release.files | Where-Object path -Like '*.sh').mode | Should -Match '^0755$'
    }

    It "keeps loopback clients for a start command that runs the recipe's" {
        $null = New-AppRelease $folder db 1.0 '/bin/sh', '-c', 'exec recipe/start.sh' -Recipe redis

        (Read-Release $folder).loopbackClients | Should -BeTrue
    }

    It 'lets parameters override the defaults' {
        $null = New-AppRelease $folder db 1.0 /bin/own -Recipe etcd -User root -Port tcp/1234 -Clustered:$false `
            -CheckHook /bin/true -MigrationStart Manual -Environment @{ LEVEL = 3 }

        $release = Read-Release $folder
        "$($release.start) $($release.user) $($release.ports) $($release.hooks.check)" |
            Should -Be '/bin/own root tcp/1234 /bin/true'
        $release.clustered | Should -BeNullOrEmpty
        $release.migration.start, $release.environment.LEVEL | Should -Be manual, '3'
        $release.migration.maxPauseMilliseconds | Should -BeGreaterThan 0
    }

    It 'takes the other parameters from the pipeline' {
        $null = [pscustomobject]@{ Path = $folder; Application = 'db'; Version = '1.0' } | New-AppRelease -Recipe redis
        (Read-Release $folder).strategy | Should -Be cutover
    }

    It 'replaces the copy of another recipe, and keeps other files' {
        $null = New-Item "$folder/redis.conf", "$folder-fresh/redis.conf" -Value 'databases 4' -Force
        $null = New-AppRelease $folder db 1.0 -Recipe etcd
        $null = $folder, "$folder-fresh" | ForEach-Object { New-AppRelease $_ db 1.0 -Recipe redis -Force }

        Get-Tree $folder | Should -Be (Get-Tree "$folder-fresh")
        (Read-Release $folder).files.path | Should -Contain redis.conf
    }

    It 'does not overwrite <Case>, even with -Force' -ForEach @(
        @{ Case = "the user's folder"; File = 'recipe/start.sh'; Copied = $false }
        @{ Case = 'a file named recipe'; File = 'recipe'; Copied = $false }
        @{ Case = 'an edited script'; File = 'recipe/start.sh'; Copied = $true }
        @{ Case = 'an added file'; File = 'recipe/.notes'; Copied = $true }
    ) {
        if ($Copied) { $null = New-AppRelease $folder db 1.0 -Recipe redis }
        $null = New-Item "$folder/$File" -Value mine -Force
        $before = Get-Tree $folder

        Assert-OneError RecipeConflict New-AppRelease { New-AppRelease $folder db 1.0 -Recipe redis -Force }
        Get-Tree $folder | Should -Be $before
    }

    It 'leaves the folder as it was after an error' {
        "$(Assert-OneError RecipeNotFound New-AppRelease { New-AppRelease $folder db 1.0 -Recipe unknown } -PassThru)" |
            Should -BeLike '*etcd*mysql*redis*'
        Assert-OneError InvalidRelease New-AppRelease { New-AppRelease $folder db 1.0 missing -Recipe redis }
        $folder | Should -Not -Exist

        $null = New-AppRelease $folder db 1.0 -Recipe redis
        $before = Get-Tree $folder
        Assert-OneError InvalidRelease New-AppRelease { New-AppRelease $folder db 1.0 missing -Recipe etcd -Force }
        Get-Tree $folder | Should -Be $before
    }

    It 'combines with -Image' {
        $null = New-Item "$TestDrive/layer/etc/passwd" -Value "nobody:x:65534:65534::/:/bin/sh`n" -Force
        & tar -cf "$TestDrive/layer.tar" -C "$TestDrive/layer" etc
        New-TestImage "$TestDrive/image.tar" -Layer "$TestDrive/layer.tar" -Process @{ Cmd = , '/entry'; Env = , 'LEVEL=1' }

        $null = New-AppRelease $folder db 1.0 -Recipe redis -Image "$TestDrive/image.tar"

        $release = Read-Release $folder
        "$($release.root) $($release.start) $($release.environment.LEVEL)" | Should -Be 'root.tar recipe/start.sh 1'
    }
}
