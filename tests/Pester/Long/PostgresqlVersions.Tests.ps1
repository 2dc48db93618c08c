# Repeats the way from import to export with other servers, from conda-forge.

Describe 'PostgreSQL 13 under a unit of its own' -Tag Long {
    It 'is imported, upgraded with a copy of its release, and exported once its data is on a granted disk' {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-Module (Get-RepositoryScript 'demo/VersionManager.Demo.psm1')
        Import-Module (Get-RepositoryScript 'cutover/VersionManager.Cutover.psm1')
        Import-TestedModule
        $old, $new = 13, 18 | ForEach-Object { Install-CondaPackage "postgresql=$_" }
        Use-VmTestbed -Nodes 1 -Option @{ Systemd = $true } {
            param($machine)
            $quiet = @{ Node = $machine.Name; ErrorAction = 'Stop'; WarningAction = 'Ignore'; InformationAction = 'Ignore' }
            $sql = { Invoke-VmTestbedCommand $machine "cd /; runuser -u postgres -- $new/psql -XAtq -h /tmp -c `"$args`"" }
            $null = Invoke-VmTestbedCommand $machine @"
install -d -o postgres /var/lib/own /var/lib/disk && cd / &&
    runuser -u postgres -- $old/initdb -N --auth-local peer --auth-host reject /var/lib/own/data &&
printf '[Service]\nUser=postgres\nKillSignal=SIGINT\nExecStart=$old/postgres -D /var/lib/own/data\n' \
    >/etc/systemd/system/own.service && systemctl start own && until $old/pg_isready; do sleep 0.1; done
"@
            & $sql 'CREATE TABLE kept AS SELECT 7'
            $null = $machine | Connect-VmNode | Install-VmNode
            $null = Import-AppVersion db -Recipe postgresql -Unit own -Path "$TestDrive/old" -Force @quiet
            Copy-Item "$TestDrive/old" "$TestDrive/new" -Recurse
            $upgrade = {
                $null = New-AppRelease "$TestDrive/new" db $args[0] -Recipe postgresql -MigrationStart Manual -Force `
                    -Environment @{ POSTGRES_BIN = $new } | Publish-AppVersion @quiet
                $null = Wait-AppUpgrade db $args[0] -TimeoutSec 120 @quiet
                $null = Switch-AppVersion db $args[0] -MaxPause 1m @quiet
            }

            & $upgrade '18.0'
            { Export-AppVersion db -Force @quiet } | Should -Throw '*cannot be renamed out of*Set-AppFolder*'
            $null = Set-AppFolder db Disk /var/lib/disk @quiet
            & $upgrade '18.1'
            $null = Export-AppVersion db -Force @quiet

            & $sql "SELECT *, current_setting('server_version_num')::int / 10000 FROM kept" | Should -Be '7|18'
        }
    }
}
