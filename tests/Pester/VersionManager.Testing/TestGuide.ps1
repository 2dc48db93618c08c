# Runs the PowerShell blocks of a documentation page, one at a time, in a separate PowerShell process.

<#
.SYNOPSIS
    Starts the process, and returns it with the number of blocks. The caller kills it.
#>
function Start-TestGuide {
    param(
        [Parameter(Mandatory)] [string] $Path,
        # Testbed hosts, which the page knows as n1, n2 and so on.
        [Parameter(Mandatory)] [pscustomobject[]] $Hosts,
        # Gets the reader's home folder and working folder.
        [Parameter(Mandatory)] [string] $Folder,
        # Commands to run before the first block.
        [string] $Setup,
        # Commands to run after each block.
        [string] $AfterEach,
        # The numbers of the blocks to run, from 0. By default each runs once.
        [int[]] $Order
    )
    $ssh = (New-Item -ItemType Directory "$Folder/home/.ssh").FullName
    foreach ($at in $Hosts) {
        Add-Content "$ssh/config" "Host $(Split-Path $at.Folder -Leaf)", "HostName $($at.Address)", 'User root',
            "Port $($at.SshPort)", 'IdentitiesOnly yes', "IdentityFile $($at.KeyFile)", "UserKnownHostsFile $($at.KnownHostsPath)"
    }
    $blocks = @([regex]::Matches((Get-Content $Path -Raw), '(?s)```powershell\n(.*?)```') | ForEach-Object { $_.Groups[1].Value })
    if ($Order) { $blocks = $blocks[$Order] }
    Set-Content "$Folder/page.ps1" @(
        "Import-Module '$(Get-BuiltFile 'module/VersionManager/VersionManager.psd1')'"
        '$ErrorActionPreference = "Stop"; $PSNativeCommandUseErrorActionPreference = $true'
        ". {`n$Setup`n} | Out-Host"
        foreach ($block in $blocks) { '$null = [Console]::In.ReadLine()', ". {`n$block} | Out-Host", $AfterEach, '"====="' }
    )
    [string[]] $arguments = '-NoProfile', '-NonInteractive', '-File', "$Folder/page.ps1"
    $start = [Diagnostics.ProcessStartInfo]::new((Join-Path $PSHOME pwsh), $arguments)
    $start.WorkingDirectory = (New-Item -ItemType Directory "$Folder/work").FullName
    $start.Environment['HOME'] = "$Folder/home"
    $null = $start.Environment.Remove('VM_FLEET_KEY')
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    [pscustomobject]@{ Process = [Diagnostics.Process]::Start($start); Blocks = $blocks.Count }
}

<#
.SYNOPSIS
    Runs the next block, and returns its output.
#>
function Invoke-GuideBlock {
    param([Parameter(Mandatory, Position = 0)] [pscustomobject] $Guide)
    $Guide.Process.StandardInput.WriteLine()
    $output = while ($null -ne ($line = $Guide.Process.StandardOutput.ReadLine()) -and $line -ne '=====') { $line }
    if ($null -eq $line) { throw "The page failed:`n$($output -join "`n")" }
    $output
}
