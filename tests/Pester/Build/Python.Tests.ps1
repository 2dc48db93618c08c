# The Python code of the demos, samples, tests and benchmarks.

Describe 'The Python code' -Tag Unit {
    It 'passes flake8, mypy and the tests of the history checker' {
        $output = & (Join-Path $PSScriptRoot '../../Python/check-python.sh') 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
    }

    It 'has the modules that the benchmarks run' {
        $root = "$PSScriptRoot/../../.."
        $calls = Select-String "DemoPython (?:-Arguments )?'?(\w+\.[\w.]+)" "$root/bench/cutover/*.ps1"
        $files = $calls.Matches | ForEach-Object { $_.Groups[1].Value.Replace('.', '/') + '.py' }

        $files | Should -Not -BeNullOrEmpty
        $files | Where-Object { $true -notin (Test-Path "$root/$_", "$root/scripts/$_") } | Should -BeNullOrEmpty
    }
}
