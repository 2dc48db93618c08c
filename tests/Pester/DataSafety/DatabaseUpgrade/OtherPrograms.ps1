# The newer programs are not Debian's, so the server gets a unit of its own, whose variables name its data.

BeforeAll {
    $machine = New-StockHost other
    $null = $machine | Connect-VmNode
    Invoke-Host $machine 'rm /var/lib/test-programs/18'
}

AfterAll { Remove-VmTestbed "other-$PID" }

It 'ends in a new unit, and names the settings that stay raised' {
    "$((Invoke-Upgrade $newer @{ WhatIf = $true }).Lines)" | Should -BeLike '*wal_level = logical*'

    $run = Invoke-UnderClients { Invoke-Upgrade $newer }

    $run.Errors | Should -BeNullOrEmpty
    $run.Output[0].Unit | Should -BeLike 'postgresql-18-*'
    Invoke-Sql (Get-Client $machine) 'SHOW wal_level' | Should -Be logical
}

It "goes back to Debian's programs, with every write, and starts them at boot" {
    Invoke-Host $machine 'systemctl disable --quiet postgresql'

    $run = Invoke-UnderClients { Assert-Upgrade 15 }

    $run.Output[0].Unit | Should -BeLike 'postgresql@15-*'
    Invoke-Host $machine "systemctl is-enabled $($run.Output[0].Unit)" | Should -Be enabled
}
