# What a user does in a built checkout.

BeforeAll {
    $root = (Resolve-Path (Join-Path $PSScriptRoot '../../..')).Path
    $pwsh = Join-Path $PSHOME pwsh
}

Describe 'A built checkout' {
    It 'imports ./VersionManager.psd1 with working cmdlets, views, help and recipes' -Tag Unit {
        $key = Join-Path $TestDrive 'fleet.pem'
        $found = & $pwsh -NoProfile -WorkingDirectory $root -Args $key -Command {
            $ErrorActionPreference = 'Stop'
            $module = Import-Module ./VersionManager.psd1 -PassThru
            $null = New-VmFleetKey $args[0]
            $null = New-AppRelease (Join-Path (Split-Path $args[0]) cache) cache 1.0 -Recipe redis
            @{
                Cmdlets = @($module.ExportedCmdlets.Keys | Sort-Object)
                Views   = @(Get-FormatData VersionManager.*).Count
                Example = (Get-Help Install-VmNode).examples.example[0].code
            }
        }
        $found.Cmdlets | Should -Be ((Import-PowerShellDataFile "$root/VersionManager.psd1").CmdletsToExport | Sort-Object)
        $found.Views | Should -BeGreaterThan 0
        $found.Example | Should -Match 'Install-VmNode'
        "$TestDrive/cache/recipe/start.sh" | Should -Exist
        $key | Should -FileContentMatch 'PRIVATE KEY'
    }

    It 'knows the packages of each benchmark' -Tag Unit {
        $benchmarks = Select-String '^    (\w+) += @\{ (Command|Script) = ' "$root/build.ps1" |
            ForEach-Object { $_.Matches.Groups[1].Value }
        $cases = (Get-Content "$root/build.sh" -Raw) -replace '(?s)^.*case \$\{2,,\} in(.*?)esac.*', '$1'
        $cases -replace '\).*' -split '\W+' -ne '' | Sort-Object | Should -Be ($benchmarks | Sort-Object)
    }

    It 'writes no colour codes to a pipe from <Script>' -Tag Long -ForEach @(
        @{ Script = 'build.sh'; Arguments = @('nonsense'); Expected = 'nonsense' }
        @{ Script = 'build.sh'; Arguments = 'bench', 'nonsense'; Expected = "(?s)no benchmark 'nonsense'.*pauses" }
        @{ Script = 'build.ps1'; Arguments = 'Test', '-Tag', 'nonsense'; Expected = 'nonsense' }
        @{ Script = 'scripts/Start-Demo.ps1'; Arguments = '-Application', 'cfs', '-Nodes', '1'; Expected = '3 nodes' }
    ) {
        $command = @(if ($Script -like '*.ps1') { $pwsh, '-NoProfile', '-File' }) + (Join-Path $root $Script) + $Arguments
        $output = (& sh -c '"$@" 2>&1' sh env -u NO_COLOR TERM=xterm "PWSH=$pwsh" @command) -join "`n"
        $output | Should -Match $Expected
        $output.IndexOf([char]27) | Should -Be -1
    }
}

# NuGet passes NUGET_PACKAGES on as it was typed.
Describe 'A package folder named <Form> a trailing slash' -Tag Long -ForEach @(
    @{ Form = 'with'; Ending = '/' }, @{ Form = 'without'; Ending = '' }
) {
    BeforeAll {
        $cache = (dotnet nuget locals global-packages --list --force-english-output) -replace '^.*?global-packages: '
        $options = '-nologo', '-nodeReuse:false', "-p:NuGetPackageRoot=$($cache.TrimEnd('/'))$Ending"
    }

    It 'provides Pester' {
        $output = dotnet msbuild "$root/tests/Pester" @options -t:LayOutPester "-p:PesterFolder=$TestDrive/"
        "$TestDrive/Pester.psd1" | Should -Exist -Because "$output"
    }

    It 'provides the optimization profile of the gateway' {
        $runtime = "linux-$([Runtime.InteropServices.RuntimeInformation]::OSArchitecture)".ToLowerInvariant()
        $found = dotnet msbuild "$root/src/GatewayService" @options -t:UseRuntimeProfile -getItem:MibcFile `
            "-p:RuntimeIdentifier=$runtime" | ConvertFrom-Json
        $found.Items.MibcFile.Identity | Select-Object -First 1 | Should -Exist
    }
}
