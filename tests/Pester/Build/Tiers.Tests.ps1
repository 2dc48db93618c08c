# Every test runs in CI or in the full tier.

BeforeAll {
    Push-Location "$PSScriptRoot/../../.."
    $out = "$TestDrive"
    . ./scripts/build/Tests.ps1
    $ci = @(Get-TaggedSuite Unit, Demo, Servers, Integration) + @(Get-CiDataSuite)
    $full = @(Get-FullTierSuite)

    function Get-Block([object] $Ast) {
        $Ast.FindAll({ $args[0] -is [Management.Automation.Language.CommandAst] }, $false) |
            Where-Object { $_.GetCommandName() -in 'Describe', 'Context', 'It' }
    }

    # Returns the lines of the blocks that have none of these tags, and contain no further block.
    function Find-UntaggedLine([object] $Block, [string[]] $Tags) {
        $words = @($Block.CommandElements.Extent.Text)
        $own = $words -contains '-Tag' ? $words[$words.IndexOf('-Tag') + 1] -split '\W+' : @()
        # Only a suite with the tag Long runs a block that has it.
        if ('Long' -in $own) { $own = 'Long' }
        if ($own | Where-Object { $_ -in $Tags }) { return }
        $inner = $Block.CommandElements.ScriptBlock | Where-Object { $_ } | ForEach-Object { Get-Block $_ }
        if ($inner) { $inner | ForEach-Object { Find-UntaggedLine $_ $Tags } } else { $Block.Extent.StartLineNumber }
    }

    # Returns the blocks of a file that no suite runs.
    function Find-UnrunBlock([string] $Path, [object[]] $Suites) {
        $tags = $Suites.Where{ $_.PesterPath -and $Path.Contains($_.PesterPath) }.PesterTag
        $blocks = Get-Block ([Management.Automation.Language.Parser]::ParseFile($Path, [ref]$null, [ref]$null))
        if (-not $blocks) { "${Path}: no Describe" }
        $blocks | ForEach-Object { Find-UntaggedLine $_ $tags } | ForEach-Object { "${Path}:$_" }
    }
}

AfterAll { Pop-Location }

Describe 'The tiers' -Tag Unit {
    It 'have every Pester test' {
        $files = Get-ChildItem tests/Pester -Recurse -Filter '*.Tests.ps1'

        $files | Should -Not -BeNullOrEmpty
        $files | ForEach-Object { Find-UnrunBlock $_.FullName ($ci + $full) } | Should -BeNullOrEmpty
    }

    It 'would lack a test with <Kind>' -ForEach @(
        @{ Kind = 'no tag'; Tag = '' }
        @{ Kind = 'a misspelt tag'; Tag = '-Tag Units' }
        @{ Kind = 'the tag Long, if only Unit is run'; Tag = '-Tag Unit, Long' }
    ) {
        Set-Content "$TestDrive/A.Tests.ps1" "Describe a { It b -Tag Unit { }", "It c $Tag { } }"

        Find-UnrunBlock "$TestDrive/A.Tests.ps1" (New-PesterSuite Unit $TestDrive) | Should -Be "$TestDrive/A.Tests.ps1:2"
    }

    It 'have no suite for a file that only quotes a tag, as this one does' {
        ($ci + $full).PesterPath | Should -Not -Contain $PSCommandPath
    }

    It 'have every xUnit project' {
        $projects = Get-ChildItem tests -Recurse -Depth 1 -Filter '*.Tests.csproj' | ForEach-Object BaseName

        $projects | Should -Contain ServerCases.Tests
        $projects | Where-Object { (Get-XunitProgram $_) -notin $ci.Program } | Should -BeNullOrEmpty
    }

    It 'have each class of server cases exactly once' {
        $assigned = ($ci + $full).Name -like 'ServerCases.*' | Sort-Object

        $assigned | Should -Be ((Get-ServerSuite).Name | Sort-Object)
    }

    It 'have the suites that the manual names for a change' {
        $patterns = (Select-String -Path docs/internals/testing.md -Pattern "``'([^']+)'``" -AllMatches).Matches |
            ForEach-Object { $_.Groups[1].Value }

        $patterns | Should -Not -BeNullOrEmpty
        { Select-Suite $full $patterns } | Should -Not -Throw
    }

    It 'give each suite one time limit, and both cores to those with an emulated machine' {
        $suites = Get-FullTierSuite
        $emulating = $suites | Where-Object { $_.PesterPath -and (Select-String -LiteralPath $_.PesterPath 'stock-vm\.sh') }

        Set-ExhaustiveRun $suites

        $suites.TimeLimit | Should -HaveCount $suites.Count
        $emulating.RunsAlone | Should -Be $true, $true
    }

    It "open every release's stored data in CI" {
        $ci.Name | Should -Contain ServerCases.Compatibility.StoredData
        $ci.Name | Should -Contain DataSafety.StoredHost
    }
}
