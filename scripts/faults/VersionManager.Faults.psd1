# The fault suite: seeded runs of an upgrade during which something breaks.
@{
    RootModule        = 'VersionManager.Faults.psm1'
    ModuleVersion     = '0.1.0'
    GUID              = 'c1f0a5de-3b43-4f57-9d0f-7be0a4b7c6a9'
    Author            = 'VersionManager contributors'
    Description       = 'The fault suite of Start-FaultSuite.ps1: its fleet, its faults, and what must hold after each.'
    PowerShellVersion = '7.4'
    FunctionsToExport = @(
        'Close-FaultFleet'
        'Get-CutoverFaultName'
        'Get-FaultName'
        'Invoke-CutoverFaultRun'
        'Invoke-FaultRun'
        'New-CutoverFaultFleet'
        'New-FaultFleet'
        'Save-CutoverFaultLog'
        'Save-FaultLog'
        'Write-CutoverFaultResult'
        'Write-CutoverFaultSummary'
        'Write-FaultResult'
        'Write-FaultSummary'
    )
    CmdletsToExport   = @()
    VariablesToExport = @()
    AliasesToExport   = @()
}
