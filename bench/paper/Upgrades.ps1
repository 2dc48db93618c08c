# The paper's tables 1 and 2: upgrades of one node at a time, with SourceRouter.

# The paper's figures, for the tables below. They are for IrisLog in User-mode Linux, on machines of 2005.
$script:paperDelta = @{ 3 = 152; 6 = 153; 9 = 160; 12 = 162 }
$script:paperStep = [ordered]@{ Copy = 15; Sync = 9; Boot = 54; Install = 20; Start = 60; Total = 160 }

# A node fetches a version from its neighbour and runs it. A row for each upgrade, with the MB that had changed since the version
# before, and those that came over the network.
function Measure-LocalUpgrade {
    param($Demo, [int[]] $Megabytes, [int] $Repetitions)
    Start-DemoTestbed -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    $before = New-SourceRouterRelease -Demo $Demo -Version 2.0
    Publish-DemoRelease -Demo $Demo -Release $before
    foreach ($size in $Megabytes * $Repetitions) {
        $version = [version]::new($before.Version.Major + 1, 0)
        $about = @{ Version = $version; Build = '2.0'; Predecessor = $before.Version; AnswerBytes = $size * 1MB }
        $release = New-SourceRouterRelease -Demo $Demo @about
        $from, $to = $Demo.VmNodes
        $null = $release | Publish-AppVersion -Node $from | Wait-AppUpgrade
        $upgrade = Sync-AppVersion $release.Application $version -Node $to -Source $Demo.Hosts[0].Address | Wait-AppUpgrade
        if ("$($upgrade.State)" -ne 'Succeeded') { throw "The upgrade to $version is $($upgrade.State): $($upgrade.Reason)" }
        Get-UpgradeRow -Upgrades $upgrade -Published $upgrade.Started |
            Select-Object @{ n = 'Isolation'; e = { $Demo.Isolation } }, @{ n = 'Megabytes'; e = { $size } },
                Copy, Sync, Boot, Install, Start, Register, Total, BytesReceived
        $null = $Demo.VmNodes | Stop-AppVersion $release.Application $before.Version -Confirm:$false -WarningAction Ignore
        $before = $release
    }
    Write-Done -Demo $Demo "$($Megabytes.Count * $Repetitions) upgrades of one node are measured"
}

function Format-LocalUpgrade {
    param($Upgrades)
    '## Table 1: local upgrade by the size of what has changed'
    ''
    '`received` is the amount of data transferred over the network.'
    ''
    '| changed | received | paper | `namespace` | `uml` |'
    '| --- | --- | --- | --- | --- |'
    foreach ($size in $script:paperDelta.Keys | Sort-Object) {
        $seconds = 'namespace', 'uml' | ForEach-Object {
            $isolation = $_
            Get-Median ($Upgrades | Where-Object { $_.Isolation -eq $isolation -and $_.Megabytes -eq $size }).Total
        }
        $received = Get-Median ($Upgrades | Where-Object Megabytes -EQ $size).BytesReceived
        '| {0} MB | {1:n1} MB | {2} s | {3:n2} s | {4:n2} s |' -f $size, ($received / 1MB), $script:paperDelta[$size],
            ($seconds[0] / 1000), ($seconds[1] / 1000)
    }
    ''
    '## Table 2: its steps, with 9 MB'
    ''
    '| step | paper | `namespace` | `uml` |'
    '| --- | --- | --- | --- |'
    $nine = $Upgrades | Where-Object Megabytes -EQ 9
    foreach ($step in $script:paperStep.Keys) {
        $seconds = 'namespace', 'uml' | ForEach-Object { (Get-Median ($nine | Where-Object Isolation -EQ $_).$step) / 1000 }
        '| {0} | {1} s | {2:n3} s | {3:n3} s |' -f $step, $script:paperStep[$step], $seconds[0], $seconds[1]
    }
}
