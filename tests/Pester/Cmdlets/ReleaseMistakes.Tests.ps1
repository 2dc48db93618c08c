# Mistakes in a release that would otherwise show only on a node, or not at all.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $folder = "$TestDrive/release"
    'app.py', 'my run', 'config/secrets.json', 'config/.ini', 'config/app.yml', 'pages/[id].js', '../My App/run' |
        ForEach-Object { $null = New-Item "$folder/$_" -Value 'x' -Force }
    chmod +x "$folder/my run"
    $release = @{ Path = $folder; Application = 'web'; Version = '1.0'; Force = $true; ErrorAction = 'Stop' }
}

Describe 'The exclusion <Pattern>' -Tag Unit -ForEach @(
    @{ Pattern = 'config\secrets.json'; Excluded = 'config/secrets.json' }
    @{ Pattern = 'config\\secrets.json'; Excluded = 'config/secrets.json' }
    @{ Pattern = '.\config\*.json'; Excluded = 'config/secrets.json' }
    @{ Pattern = '\config\.ini'; Excluded = 'config/.ini' }
    @{ Pattern = './config/.ini'; Excluded = 'config/.ini' }
    @{ Pattern = '**\*.yml'; Excluded = 'config/app.yml' }
    @{ Pattern = 'secrets\.json'; Excluded = 'config/secrets.json' }
    @{ Pattern = 'pages/\[id\].js'; Excluded = 'pages/[id].js' }
    @{ Pattern = 'my\ run'; Excluded = 'my run' }
) {
    BeforeAll {
        function Get-Shipped([string[]] $Exclude) {
            $null = New-AppRelease @release -Start /bin/true -Exclude $Exclude
            (Get-Content "$folder/release.json" | ConvertFrom-Json).files.path
        }
    }
    AfterEach { Remove-Item "$folder/.releaseignore" -Force -ErrorAction Ignore }

    It 'leaves out exactly <Excluded>, in -Exclude and in a file' {
        $expected = (Get-Shipped) -ne $Excluded
        $expected.Count | Should -Be 5

        Get-Shipped $Pattern | Should -Be $expected
        Set-Content "$folder/.releaseignore" $Pattern
        Get-Shipped | Should -Be $expected
    }
}

Describe 'A program with spaces' -Tag Unit {
    It 'is refused as the command line <_>' -ForEach '/bin/sh run', '/opt/python3 app.py', '/opt/app --port 80', './app serve' {
        $line = $_
        $gateway = @{ listen = 'tcp/8080'; upstream = 7000; program = , $line }

        { New-AppRelease @release -Start $line } | Should -Throw "*start: *'$line' is taken as the name of one program*commas*"
        { New-AppRelease @release -Start /bin/true -HealthHook $line } | Should -Throw '*hooks.health: *commas*'
        { New-AppRelease @release -Start /bin/true -Port tcp/7000 -Gateway $gateway } | Should -Throw '*gateway.program: *commas*'
    }

    It 'is accepted if it exists' {
        foreach ($program in './my run', '/app/my run', "$TestDrive/My App/run") {
            New-AppRelease @release -Start $program -WarningAction Stop | Should -Not -BeNullOrEmpty
        }
    }

    It 'causes a warning if only the node can know' {
        $made = New-AppRelease @release -Start '/opt/My App/run' -WarningVariable warning 3>$null

        $made | Should -Not -BeNullOrEmpty
        "$warning" | Should -BeLike '*one program*'
    }

    It 'causes a warning as a command for a guest' {
        "$(Invoke-VmGuest web 1.0 -Node n1 'ls -l' -WhatIf 3>&1)" | Should -BeLike "-Command: *as in 'ls', '-l'."
    }
}

Describe 'A working folder' -Tag Unit {
    It 'is refused as <_>, which the release lacks' -ForEach /app/conf, /app/app.py, /app/config/more {
        $path = $_
        { New-AppRelease @release -Start /bin/true -WorkingFolder $path } | Should -Throw "*'$path' does not exist*"
    }

    It 'is accepted as <_>' -ForEach /app, /app/config, /, /application {
        New-AppRelease @release -Start /bin/true -WorkingFolder $_ | Should -Not -BeNullOrEmpty
    }
}
