# Measures whether a node's long-lived processes grow with the number of deployments.

# Returns the rows of a Markdown table, with ten samples after the first.
function Measure-DeploymentMemory {
    param([pscustomobject] $Demo, [int] $Deployments)
    $processes = [ordered]@{ daemon = '[v]mproxy serve'; 'nft helper' = '[v]mproxy nft-server'; gateway = '[v]mgateway' }
    "| deployments | $($processes.Keys -join ' | ') |", ('|' + ' ---: |' * ($processes.Count + 1))
    $plan = @{ Node = $Demo.VmNodes; ObserveSec = 0; MinimumSample = 0; Keep = 0; RemoveState = $true; AcceptDataLoss = $true }
    $step = [math]::Ceiling($Deployments / 10)
    foreach ($count in 1..$Deployments) {
        $null = New-ShopRelease -Demo $Demo | Invoke-AppUpgrade @plan 6>$null
        if ($count -gt 1 -and $count % $step -and $count -lt $Deployments) { continue }
        # The daemon returns memory after two idle intervals of 5 s.
        Start-Sleep -Seconds 12
        $cells = foreach ($pattern in $processes.Values) {
            $status = Invoke-VmTestbedCommand $Demo.Hosts[0] "cat /proc/`$(pgrep --oldest --full '$pattern')/status"
            $sizes = 'VmRSS', 'RssAnon' | ForEach-Object { [int][regex]::Match("$status", "(?<=${_}:\s*)\d+").Value / 1024 }
            [string]::Format([cultureinfo]::InvariantCulture, '{0:0.0} ({1:0.0})', $sizes)
        }
        "| $count | $($cells -join ' | ') |"
    }
}
