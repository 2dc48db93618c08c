# vmcompose upgrades PostgreSQL in a Docker engine of a testbed host. The steps are in the folder Compose.

BeforeDiscovery { $lacksNewer = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll {
    . "$PSScriptRoot/Compose/Common.ps1"

    function Remove-DockerHost {
        Get-VmNode 3>$null | Disconnect-VmNode
        Remove-VmTestbed "compose-$PID"
    }
}

# This host has no Alpine images, which take minutes to build.
Describe 'CurrentEngine' -Tag DataSafety -Skip:$lacksNewer {
    BeforeAll { $machine = New-DockerHost "compose-$PID" -Tag 15, 18 }
    AfterAll { Remove-DockerHost }

    Context 'UpAndBack' { . "$PSScriptRoot/Compose/UpAndBack.ps1" }
    Context 'PhysicalCopy' { . "$PSScriptRoot/Compose/PhysicalCopy.ps1" }
    Context 'LateClient' { . "$PSScriptRoot/Compose/LateClient.ps1" }
    Context 'PinnedNames' { . "$PSScriptRoot/Compose/PinnedNames.ps1" }
}

Describe 'Debian12Engine' -Tag DataSafety -Skip:$lacksNewer {
    BeforeAll { $machine = New-DockerHost "compose-$PID" -Tag 15, 18 -Engine Debian12 }
    AfterAll { Remove-DockerHost }

    Context 'UpAndBack' { . "$PSScriptRoot/Compose/UpAndBack.ps1" }
}

Describe 'Compose' -Tag DataSafety -Skip:$lacksNewer {
    BeforeAll { $machine = New-DockerHost "compose-$PID" -Tag 15, 18, 15-alpine, 17-alpine }
    AfterAll { Remove-DockerHost }

    $parts = 'Cancelling', 'Projects', 'Changes', 'RealProjects', 'Remedies', 'ServerCases', 'SlowRestarts', 'Unreplicable'
    foreach ($part in $parts) {
        Context $part { . "$PSScriptRoot/Compose/$part.ps1" }
    }
}
