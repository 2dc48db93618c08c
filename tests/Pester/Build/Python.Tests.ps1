# The Python code of the cutover demos.

Describe 'scripts/cutover' -Tag Unit {
    It 'passes flake8, mypy and the tests of the history checker' {
        $output = & (Join-Path $PSScriptRoot '../../../scripts/cutover/check-python.sh') 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
    }
}
