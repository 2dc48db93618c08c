# The modules as './build.sh install' lays them out for root. Testbed hosts hide /root behind a folder of their own.

Describe 'The installed modules' -Tag Integration {
    BeforeAll {
        $root = (Resolve-Path "$PSScriptRoot/../../..").Path
        $user = mktemp --directory /root/vm-installed-XXXXXX
        # Stands for a package's data, which hosts see in the lower layer of an overlay.
        $data = mktemp --directory /var/lib/vm-installed-XXXXXX
        $null = New-Item "$data/database/table" -Force
        $variables = "HOME=$user", "XDG_DATA_HOME=$user/.local/share"

        $script = "$TestDrive/use.ps1"
        $use = {
            param([string] $Data, [string] $Result)
            $ErrorActionPreference = 'Stop'
            $null = & {
                Set-Variable out "$PWD/out"
                . ./scripts/build/Package.ps1
                Install-BuiltModule
            }
            Set-Location $HOME
            Import-Module VersionManager.Testbed
            # As MariaDB's full rollback does. mv would fall back to a copy.
            $rename = "cd $Data && mkdir old && perl -le 'rename q(database), q(old/database) or print `$!' && find . -type f"
            Use-VmTestbed -Nodes 1 -Option @{ Systemd = $true } {
                param($hosts)
                $null = $hosts | Connect-VmNode | Install-VmNode
                @{
                    Modules = (Get-Module VersionManager, VersionManager.Testbed -All).ModuleBase
                    Daemon  = Invoke-VmTestbedCommand $hosts 'systemctl is-active vmproxy'
                    Renamed = Invoke-VmTestbedCommand $hosts $rename
                }
            } | ConvertTo-Json | Set-Content $Result
        }
        Set-Content $script "$use"
        $output = env -u PSModulePath -C $root @variables "$PSHOME/pwsh" -NoProfile -File $script $data "$TestDrive/found" 2>&1
        if ($LASTEXITCODE -ne 0) { throw ($output -join "`n") }
        $found = Get-Content "$TestDrive/found" -Raw | ConvertFrom-Json
    }

    AfterAll { $user, $data | Where-Object { $_ } | Remove-Item -Recurse -Force }

    It 'boot a host with systemd, and install the daemon on it' {
        $found.Modules | Should -BeLike "$user/.local/share/powershell/Modules/*"
        $found.Daemon | Should -Be 'active'
    }

    It "let a host rename a folder that came from this machine, and leave this machine's as it is" {
        $found.Renamed | Should -Be './old/database/table'
        Get-ChildItem $data -Name | Should -Be 'database'
    }

    It 'keep the testbed out of the module VersionManager' {
        "$user/.local/share/powershell/Modules/VersionManager/*/recipes" | Should -Exist
        "$user/.local/share/powershell/Modules/VersionManager/*/testbed" | Should -Not -Exist
    }
}
