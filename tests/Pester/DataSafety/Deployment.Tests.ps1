# Two hosts get signed rollouts, and then a new daemon through a hardened sshd. Three others follow a deployment file. The steps
# are in the folder Deployment.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Get-RepositoryFile 'module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $all = New-VmTestbed "deploy-$PID" -Nodes 5 -Temporary
    $hosts, $machines = $all[0, 1], $all[2, 3, 4]
}

AfterAll {
    Get-VmNode 3>$null | Disconnect-VmNode
    Remove-VmTestbed "deploy-$PID"
}

foreach ($part in 'Rollouts', 'HardenedSsh', 'Edits') {
    Describe $part -Tag DataSafety { . "$PSScriptRoot/Deployment/$part.ps1" }
}
