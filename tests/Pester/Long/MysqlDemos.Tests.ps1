# The steps of the MySQL and MariaDB scenarios again: in the demos, under a heavier load, and Test-VmCutover with MySQL.

BeforeDiscovery { $noMysql = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'The mysql recipe' -Tag Long -Skip:$noMysql {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
        Import-TestedModule
        $path = $env:PATH
    }

    AfterAll { $env:PATH, $env:MYSQL_PWD = $path, $null }

    It 'passes the demo <Options> without a violation' -ForEach @(
        @{ Options = '-Application', 'mysql'; Handovers = 'import', 'export' }
        @{ Options = '-Application', 'mysql', '-Topology', 'replicas', '-Nodes', '3'; Handovers = 'import' }
        @{ Options = '-Application', 'mariadb', '-Topology', 'replicas', '-Nodes', '3'; Handovers = 'import' }
    ) {
        $demo = @(Get-RepositoryScript 'Start-Demo.ps1') + $Options + '-Json'
        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File @demo 2>"$TestDrive/errors"
        $LASTEXITCODE | Should -Be 0 -Because (@(Get-Content "$TestDrive/errors") + $output -join "`n")
        ($output | ConvertFrom-Json).Handovers.Handover | Should -Be $Handovers
    }

    It 'passes Test-VmCutover' {
        $env:PATH, $env:MYSQL_PWD = "${path}:$(Get-ProgramFolder mysql 2.0)", "$(New-Guid)"
        $folders = foreach ($version in '1.0', '2.0') {
            $environment = @{ MYSQL_BIN = Get-ProgramFolder mysql $version; MYSQL_ROOT_PASSWORD = $env:MYSQL_PWD }
            $environment.MYSQL_NODE_CONFIG, $environment.MYSQL_ROOT_HOST = 'skip_name_resolve', '%'
            (New-AppRelease "$TestDrive/$version" db $version -Recipe mysql -User nobody -Environment $environment).Path
        }
        $test = @{
            Initialize = { param($address) mysql -h $address -u root -e 'CREATE SCHEMA app; CREATE TABLE app.written (n bigint)' }
            Write      = { param($address, $number) mysql -h $address -u root -e "INSERT app.written VALUES ($number)" }
            Read       = { param($address) mysql -h $address -u root -NBe 'TABLE app.written' }
        }
        $cases = Use-VmTestbed -Nodes 1 {
            param($hosts)
            $null = $hosts | Connect-VmNode | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
            Test-VmCutover $hosts @folders @test -Aborts 3
        }
        $cases | Where-Object Problems | ForEach-Object { "$($_.Phase) $($_.Fault) $($_.To): $($_.Problems)" } |
            Should -BeNullOrEmpty
        $cases | Should -HaveCount 44
    }
}
