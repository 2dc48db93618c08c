# Faults from the switch of vmcompose on, which the next run completes.

BeforeDiscovery { $lacksNewer = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'ComposeFaultsAfter' -Tag DataSafety -Skip:$lacksNewer {
    . "$PSScriptRoot/Compose/Faults.ps1" -Points Switching, Stopped, CleaningUp, Following, Finishing, Retiring
}
