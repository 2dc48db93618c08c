# Servers without a recipe move between a host and its guests, with and without systemd. The steps are in the folder Handovers.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
}

foreach ($part in 'Commands', 'Units') {
    Describe $part -Tag DataSafety { . "$PSScriptRoot/Handovers/$part.ps1" }
}
