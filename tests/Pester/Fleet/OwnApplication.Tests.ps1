# The commands of docs/your-own-application.md, as they are written there, one block after another in a session of its own.
# A pooled client and a per-request client use each node meanwhile.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    $page = [IO.File]::ReadAllText((Resolve-Path "$PSScriptRoot/../../../docs/your-own-application.md"))
    $blocks = @([regex]::Matches($page, '(?s)```powershell\n(.*?)```') | ForEach-Object { $_.Groups[1].Value })
    $testbed = "page-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    $keys = (New-Item -ItemType Directory "$TestDrive/home/.ssh").FullName
    foreach ($index in 0..2) {
        $at = $hosts[$index]
        Add-Content "$keys/config" "Host n$($index + 1)", "HostName $($at.Address)", 'User root', 'IdentitiesOnly yes',
            "IdentityFile $($at.KeyFile)", "UserKnownHostsFile $($at.KnownHostsPath)"
    }

    # What the workload functions need to know.
    $demo = [pscustomobject]@{
        Application = 'redis'; Hosts = $hosts; Folder = "$TestDrive"; TimeoutSeconds = 60; Driver = @{}; Client = $null
    }

    # Starts a session that runs one block for each line on its input, and prints a separator with the password after it.
    function Start-Page {
        $module = (Resolve-Path "$PSScriptRoot/../../../out/module/VersionManager/VersionManager.psd1").Path
        $lines = "Import-Module '$module'", '$ErrorActionPreference = "Stop"', '$PSNativeCommandUseErrorActionPreference = 1'
        $lines += foreach ($block in $blocks) {
            '$null = [Console]::In.ReadLine()', ". {`n$block} | Out-Host", '"=====$env:REDISCLI_AUTH"'
        }
        Set-Content "$TestDrive/page.ps1" $lines
        $start = [Diagnostics.ProcessStartInfo]::new((Join-Path $PSHOME pwsh))
        '-NoProfile', '-NonInteractive', '-File', "$TestDrive/page.ps1" | ForEach-Object { $start.ArgumentList.Add($_) }
        $start.WorkingDirectory = (New-Item -ItemType Directory "$TestDrive/work").FullName
        $start.Environment['HOME'] = "$TestDrive/home"
        $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
        [Diagnostics.Process]::Start($start)
    }

    # Runs the next block, and returns its output.
    function Invoke-NextBlock {
        $session.StandardInput.WriteLine()
        $output = while ($null -ne ($line = $session.StandardOutput.ReadLine()) -and $line -notlike '=====*') { $line }
        if ($null -eq $line) { throw "The page failed:`n$($output -join "`n")" }
        $demo.Driver.Password = $line.TrimStart('=')
        $output
    }

    function Invoke-NextSwitch([string] $Stage) {
        Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1
        Invoke-NextBlock
        Set-WorkloadStage -Demo $demo -Name "after $Stage"
        Wait-Workload -Demo $demo
    }

    $session = Start-Page
}

AfterAll {
    if ($session) { $session.Kill() }
    if ($demo.Client) { $demo.Client.Process.Kill() }
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'docs/your-own-application.md' -Tag Integration {
    It 'upgrades, rolls back and upgrades again without losing a write' {
        $blocks.Count | Should -Be 7
        1..3 | ForEach-Object { Invoke-NextBlock } | Should -Contain OK
        Start-Workload -Demo $demo
        Wait-Workload -Demo $demo

        (Invoke-NextBlock) -join ' ' | Should -BeLike '*Replicates to version 2.0*'
        Invoke-NextSwitch forward | Should -Contain "$(64MB)"
        Invoke-NextSwitch back | Should -Contain 'hello again'
        Invoke-NextSwitch 'forward again' | Should -Contain 'hello again'

        $report = Complete-Workload -Demo $demo
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -Match '^(before|after)').Servers -replace '.*maxmemory |\)' |
            Should -Be '256.00M', '64.00M', '256.00M', '1.00G'
    }
}
