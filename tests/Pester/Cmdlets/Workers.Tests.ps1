Describe 'New-AppRelease -Worker' -Tag Unit {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        Set-Content "$TestDrive/jobs.txt" jobs
        $release = @{ Path = "$TestDrive"; Application = 'jobs'; Version = '1.0'; Force = $true; ErrorAction = 'Stop' }

        function Get-Program { Get-Content "$TestDrive/release.json" | ConvertFrom-Json | ForEach-Object { $_.start; $_.worker } }
    }

    It 'is the only program without -Start' {
        $null = New-AppRelease @release -Worker /bin/cat
        Get-Program | Should -Be /bin/cat, /bin/cat
        { New-AppRelease @release -Worker /bin/cat -Port tcp/80 } | Should -Throw '*only program*'
        { New-AppRelease @release } | Should -Throw '*Give -Start, -Worker*'
    }

    It 'binds from the pipeline' {
        $null = [pscustomobject]@{ Start = '/bin/sh'; Worker = '/bin/cat' } | New-AppRelease @release
        Get-Program | Should -Be /bin/sh, /bin/cat
        { [pscustomobject]@{ Image = "$TestDrive/missing.tar" } | New-AppRelease @release } | Should -Throw '*missing.tar*'
    }
}
