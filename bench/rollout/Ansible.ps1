# Times playbook.yml on the same hosts, under the same load.

function Measure-AnsibleUpgrade {
    param([pscustomobject] $Demo, [string] $Case, [object[]] $Serial)
    $version = "$([version]::new(++$Demo.Driver.Releases, 0))"
    $configuration = Join-Path $Demo.Folder 'shop.conf'
    Write-ShopConfiguration -Path $configuration -Version $version -Orders /var/log/orders.log
    $node = $Demo.Hosts[0]
    $variables = @{
        batches = $Serial; release = $version; configuration = $configuration
        ansible_user = $node.UserName; ansible_ssh_private_key_file = $node.KeyFile
        ansible_ssh_common_args = "-o UserKnownHostsFile=$($node.KnownHostsPath)"
        ansible_control_path_dir = Join-Path $Demo.Folder 'ssh'
        ansible_python_interpreter = '/usr/bin/python3'; ansible_pipelining = $true
    }
    $arguments = @(
        '--forks', $Demo.Nodes, '--inventory', "$($Demo.Hosts.ForEach({ $_.Address }) -join ','),"
        '--extra-vars', (ConvertTo-Json $variables -Compress), (Join-Path $PSScriptRoot 'playbook.yml')
    )
    $clock = [Diagnostics.Stopwatch]::new()
    $null = Invoke-UnderLoad $Demo {
        $clock.Start()
        Invoke-Tool env LC_ALL=C.UTF-8 ansible-playbook @arguments
        $clock.Stop()
    }
    New-Sample -Case $Case -Seconds $clock.Elapsed.TotalSeconds -Responses @()
}
