# What the full tier remembers. The checkout is a folder of small files, and the suites are shell commands.

Describe 'The memory of passed suites' -Tag Unit {
    BeforeAll {
        . "$PSScriptRoot/../../../scripts/build/Tests.ps1"
        function Start-Step { [Diagnostics.Stopwatch]::StartNew() }
        function Complete-Step { }

        # It notes its name in out/ran, and fails if out/fail-NAME exists.
        function New-ShellSuite([string] $Name, [string] $Case = '<testcase name="a"/>', [string] $Before = ':') {
            $command = "echo $Name >>out/ran; echo '<testsuite>$Case</testsuite>' >`$0; [ ! -e out/fail-$Name ]"
            $suite = New-Suite $Name sh '-c', "cd $PWD; $Before; $command"
            if ($Name -like 'Long.*') { $suite.PesterTag, $suite.PesterPath = 'Long', "tests/Pester/$Name.Tests.ps1" }
            $suite
        }

        # Returns the names of the suites that it has started.
        function Invoke-Tier([object] $With = $inputs) {
            Set-Content out/ran @()
            $null = Invoke-PendingSuite @($names | ForEach-Object { New-ShellSuite $_ }) $With
            Get-Content out/ran | Sort-Object
        }

        function Get-Pending([object] $With) { $names | Where-Object { -not (Get-PassedResult (New-ShellSuite $_) $With) } }

        Push-Location (New-Item "$TestDrive/checkout" -ItemType Directory)
        $out = (New-Item out -ItemType Directory).FullName
        $names = 'Long.A', 'Long.B', 'ServerCases.C'
        $null = New-Item tests/Pester/Long.A.Tests.ps1, tests/Pester/Long.B.Tests.ps1, tests/Pester/Helper.sh -Force
        $inputs = Get-TestInput Optimized
    }

    AfterAll { Pop-Location }

    Context 'after an incomplete run' {
        BeforeEach { Remove-Item out/* -Recurse }

        It 'continues with the suite that has failed, and then with none' {
            $null = New-Item out/fail-Long.B
            Invoke-Tier | Should -Be $names
            Remove-Item out/fail-Long.B

            Invoke-Tier | Should -Be 'Long.B'
            Invoke-Tier | Should -BeNullOrEmpty
        }

        It 'has a suite that passed before an interruption' {
            $hung = New-Suite Long.B sh '-c', "touch $out/hung; exec sleep 600"
            $passing = New-ShellSuite Long.A -Before 'until [ -e out/hung ]; do sleep 0.1; done'

            $null = Invoke-PendingSuite $hung, $passing $inputs | Select-Object -First 1

            Get-Pending $inputs | Should -Be 'Long.B', 'ServerCases.C'
            $hung.Process.HasExited | Should -BeTrue
        }

        It 'reports the skips of a suite that it does not run again' {
            $skipping = New-ShellSuite Long.A '<testcase name="a"><skipped message="no server"/></testcase>'
            $null = Invoke-PendingSuite $skipping $inputs

            (Invoke-PendingSuite $skipping $inputs).Skips.Trim() | Should -Be 'a no server'
            Get-Content out/ran | Should -Be 'Long.A'
        }

        It 'forgets a pass when the suite fails with other inputs' {
            $null = Invoke-Tier
            $null = New-Item out/fail-Long.A

            $null = Invoke-Tier (Get-TestInput Shipped)

            'out/passed/Long.A.json' | Should -Not -Exist
        }

        It 'does not record a suite during which the checkout was edited' {
            try { $null = Invoke-PendingSuite (New-ShellSuite Long.A -Before 'touch edited') $inputs }
            finally { Remove-Item edited }

            Get-Pending $inputs | Should -Be $names
        }

        It 'ignores a record that is <Kind>' -ForEach @{ Kind = 'empty'; Text = '' }, @{ Kind = 'truncated'; Text = '{"In' } {
            $null = New-Item out/passed/Long.A.json -Value $Text -Force

            Get-Pending $inputs | Should -Be $names
        }
    }

    Context 'after a complete run' {
        BeforeAll {
            Remove-Item out/* -Recurse
            $null = Invoke-Tier
        }

        It 'has only the affected suites pending after a change of <File>' -ForEach @(
            @{ File = 'src/A.cs'; Pending = 'Long.A', 'Long.B', 'ServerCases.C' }
            @{ File = 'tests/Pester/Long.A.Tests.ps1'; Pending = 'Long.A' }
            @{ File = 'tests/Pester/Helper.ps1'; Pending = 'Long.A', 'Long.B' }
            @{ File = 'docs/README.md'; Pending = 'Long.A', 'Long.B' }
            @{ File = 'tests/ServerCases.Tests/Harness.cs'; Pending = 'ServerCases.C' }
            @{ File = 'src/obj/A.dll'; Pending = $null }
        ) {
            $null = New-Item $File -Value changed -Force
            try { Get-Pending (Get-TestInput Optimized) | Should -Be $Pending }
            finally { if ($File -like '*.Tests.ps1') { Clear-Content $File } else { Remove-Item $File } }
        }

        It "has suites pending after a change of a file's mode" {
            chmod +x tests/Pester/Helper.sh
            try { Get-Pending (Get-TestInput Optimized) | Should -Be 'Long.A', 'Long.B' }
            finally { chmod -x tests/Pester/Helper.sh }
        }

        It 'has all suites pending with another seed' {
            $seed, $env:VM_SEED = $env:VM_SEED, '4711'
            try { Get-Pending (Get-TestInput Optimized) | Should -Be $names } finally { $env:VM_SEED = $seed }
        }

        It 'has all suites pending on another machine' {
            function uname { 'another kernel' }

            Get-Pending (Get-TestInput Optimized) | Should -Be $names
        }

        It 'has all suites pending after a package is upgraded, and none after one is added' {
            $upgraded, $added = $inputs.PSObject.Copy(), $inputs.PSObject.Copy()
            $upgraded.Packages = [string[]]($inputs.Packages -replace '^bash\t.*', "bash`t99")
            $added.Packages = [string[]]($inputs.Packages + "new`t1")

            Get-Pending $upgraded | Should -Be $names
            Get-Pending $added | Should -BeNullOrEmpty
        }
    }
}
