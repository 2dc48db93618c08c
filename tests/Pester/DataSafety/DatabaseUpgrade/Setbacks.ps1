# Upgrades that end on the old version, on a host with the operator's own daemon and on one without.

BeforeAll {
    $machine = New-StockHost setback
    $null = $machine | Connect-VmNode
    $shop = Get-Client $machine
    $original = Get-HostFact $machine
}

AfterAll { Remove-VmTestbed "setback-$PID" }

It 'waits for a unit whose server is already up, as just after a boot' {
    # The sleep keeps the unit starting until the command looks at it, and ends within the command's wait of 30 s.
    Invoke-Host $machine 'unit=postgresql@15-main.service; mkdir /run/systemd/system/$unit.d
        start="pg_ctlcluster --skip-systemctl-redirect %i start; sleep 20"
        printf "%s\n" [Service] ExecStart= "ExecStart=/bin/sh -c \"$start\"" >/run/systemd/system/$unit.d/slow.conf
        systemctl daemon-reload; systemctl stop $unit; systemctl start --no-block $unit
        timeout 120 sh -c "until pg_isready -q; do sleep 0.1; done"
        rm -r /run/systemd/system/$unit.d; systemctl daemon-reload
        systemctl show --property SubState --value $unit' | Should -Be start

    $run = Invoke-Upgrade 18 @{ WhatIf = $true }

    Invoke-Host $machine 'systemctl start postgresql@15-main'
    $run.Errors | Should -BeNullOrEmpty
}

It 'refuses transaction ids that a logical copy would repeat, before any restart' {
    function Set-Epoch([int] $Epoch) {
        Invoke-Host $machine "systemctl stop postgresql@15-main
            runuser -u postgres -- $older/pg_resetwal --epoch=$Epoch /var/lib/postgresql/15/main >/dev/null
            systemctl start postgresql@15-main"
    }
    Set-Epoch 1
    try {
        $physical = Invoke-Upgrade 18 @{ WhatIf = $true }
        $logical = Invoke-Upgrade 18 @{ WhatIf = $true; Setting = @{ POSTGRES_COPY_METHOD = 'logical' } }
        # The command reads another suite's version from Debian's mirror, so this runs only its check.
        $folder = (New-Item "$($machine.Folder)/tmp/suite/bin/host" -ItemType Directory -Force).Parent.Parent.FullName
        Copy-Item (Get-RepositoryFile 'module/recipes/postgresql/sql') $folder -Recurse
        Copy-Item (Get-RepositoryFile 'out/vmproxy/vmrecipe') "$folder/bin/host"
        $ofSuite = Invoke-Host $machine "chmod -R a+rX /tmp/suite; cd /; VM_SUITE_VERSION=17.6 VM_APPLICATION=db VM_PORT=5432 \
            VM_SUITE_PROGRAMS=/usr/lib/postgresql/17/bin VM_ADDRESS=$($machine.Address) POSTGRES_COPY_METHOD=logical \
            VM_HOST_LISTENERS=1 /tmp/suite/bin/host/vmrecipe any host plan-upgrade 2>&1 | tail -n 1; rm -r /tmp/suite"
    }
    finally { Set-Epoch 0 }

    $physical.Errors | Should -BeNullOrEmpty
    "$($logical.Errors)" | Should -BeLike '*nothing was changed*POSTGRES_COPY_METHOD is physical*CountersRepeat*'
    "$ofSuite" | Should -BeLike '*CountersRepeat*'
}

It 'hands the server back as it was when the switch fails' {
    $run = Invoke-UnderClients { Invoke-Upgrade 18 @{ MaxPause = '1ms' } }

    "$($run.Errors)" | Should -BeLike '*pause*'
    "$($run.Lines)" | Should -BeLike '*the upgrade is undone*'
    Compare-HostFact $original (Get-HostFact $machine) | Should -BeNullOrEmpty
}

It 'goes back from -KeepRollback to the original cluster, with the writes made on 18' {
    $run = Invoke-UnderClients { Assert-Upgrade 18 @{ KeepRollback = $true } }
    "$($run.Warnings)" | Should -Not -BeLike '*have no effect*'
    @(Invoke-Host $machine 'ls /usr/local/bin') -like 'vm*' | Should -Be vmproxy
    Invoke-Host $machine 'mkdir -p /etc/postgresql/18/main; touch /etc/postgresql/18/main/postgresql.conf'
    "$((Invoke-Upgrade 18 @{ WhatIf = $true }).Errors)" | Should -BeLike '*pg_dropcluster*18 main*'
    Invoke-Host $machine 'rm -r /etc/postgresql/18'
    "$((Invoke-Upgrade 17).Errors)" | Should -BeLike '*Finish it with -To 18, or go back with -To 15*'

    $null = Invoke-UnderClients { Assert-Upgrade 15 }

    Compare-HostFact $original (Get-HostFact $machine) | Should -BeNullOrEmpty
}

It "leaves the operator's daemon and its application, and copies to the data's own disk" {
    Invoke-Host $machine 'systemctl stop postgresql@15-main; mv /var/lib/postgresql /var/lib/moved
        mount -t tmpfs -o X-mount.mkdir tmpfs /var/lib/postgresql; cp -aT /var/lib/moved /var/lib/postgresql
        systemctl start postgresql@15-main'
    "$((Invoke-Upgrade 18).Errors)" -match 'run: (.*) \[DiskNotRoots\]' | Should -BeTrue
    Invoke-Host $machine "$($Matches[1]); systemctl enable --quiet postgresql@15-main"
    $on = @{ Node = $machine.Name; ErrorAction = 'Stop'; InformationAction = 'Ignore' }
    $null = Install-VmNode @on
    $folder = (New-Item "$TestDrive/idle/notes" -Force).DirectoryName
    $null = New-AppRelease $folder idle 1.0 -Start /bin/sleep, infinity | Publish-AppVersion @on | Wait-AppUpgrade 6>$null

    $null = Invoke-UnderClients { Assert-Upgrade 18 }

    Get-Cluster | Should -Be '15/main 5433 down', '18/main 5432 online'
    (Assert-Upgrade 18 @{ Unit = 'postgresql@15-main' }).Output[0].Unit | Should -Be postgresql@18-main.service
    Invoke-Host $machine 'systemctl is-enabled postgresql@18-main' | Should -Be enabled
    Invoke-Host $machine 'ls /var/lib/postgresql' | Should -Be 15, 18
    (Get-AppVersion @on | Where-Object State -NE Obsolete).Application | Should -Be idle
    @(Get-AppSetting @on) + @(Get-AppFolder @on | Where-Object IsGranted) | Should -BeNullOrEmpty
}
