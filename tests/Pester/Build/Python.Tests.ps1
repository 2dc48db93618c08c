# The Python code of the demos, samples, tests and benchmarks.

Describe 'The Python code' -Tag Unit {
    It 'passes flake8, mypy and the tests of the history checker' {
        $output = & (Join-Path $PSScriptRoot '../../Python/check-python.sh') 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
    }
}
