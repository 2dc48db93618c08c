# The first node is configured without the requirement; the other two require signed records.

Describe 'Nodes that require signed records' -Tag Integration {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $nodes = (Get-TestFleet).Nodes
        $strict = $nodes[1, 2]
        $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
        $key, $otherKey = (Join-Path $TestDrive 'operator key'), (Join-Path $TestDrive other)
        foreach ($file in $key, $otherKey) { & ssh-keygen -q -t ed25519 -N '' -f $file }
        $null = Install-VmNode $strict -AllowedOperator "$key.pub" -RequireSignedRecords @daemon

        # Each guest keeps connecting to the others, which is how nodes notice different tombstones.
        $addresses = (Get-VmNode $nodes).IPAddress
        $files = @{
            'run.sh' = "#!/bin/sh`necho kept >/data/note`n" +
            "while sleep 1; do for a in $addresses; do echo | busybox nc -w 1 `$a 7341; done; done >/dev/null 2>&1 &`n" +
            "$(Get-EchoCommand tcp/7341)`n"
        }
        $releases = @{}
        foreach ($version in '1.0', '2.0') {
            $with = @{ Start = 'run.sh'; Port = 'tcp/7341'; State = '/data'; Environment = @{ ACCEPT_FINDINGS = 'Loss' } }
            $releases[$version] = New-TestRelease -Application ledger -Version $version -Files $files -With $with
            Publish-TestVersion -Path $releases[$version] -Application ledger -Version $version 3>$null
        }

        function Get-State([string] $Version, [string[]] $Node = $nodes) {
            (Get-AppVersion -Node $Node -Application ledger -Version $Version).State | Select-Object -Unique | Join-String
        }

        function Get-Note([int] $Index) {
            Invoke-TestNode $Index 'cat /var/lib/vmproxy/guests/ledger/1.0/state/*/note 2>/dev/null' -AllowFailure
        }
    }

    AfterAll {
        $null = Install-VmNode $strict -RequireSignedRecords:$false @daemon
        $null = Stop-AppVersion ledger 2.0 -Node $nodes -DrainSec 0 -Force -Accept Access, Loss, WrongResult 3>$null
        Get-AppVersion -Node $nodes[1] -Application 'signed-*' | Where-Object State -EQ Running | Sort-Object IsDefault |
            ForEach-Object {
                $null = Stop-AppVersion $_.Application $_.Version -Node $nodes -DrainSec 0 -Force -Accept Access 3>$null
            }
    }

    It 'show the setting, which needs a key' {
        $nodes | ForEach-Object { (Get-VmNode $_).RequiresSignedRecords } | Should -Be $false, $true, $true
        { Install-VmNode $nodes[0] -RequireSignedRecords @daemon -ErrorAction Stop } | Should -Throw '*needs -AllowedOperator*'
    }

    It 'keep a command without a trusted key from changing any node' {
        $all = @{ Node = $nodes; Force = $true; ErrorAction = 'Stop' }
        { Stop-AppVersion ledger 1.0 @all } | Should -Throw -ErrorId 'RecordUnsigned,*'
        { Undo-AppUpgrade ledger 2.0 @all } | Should -Throw -ErrorId 'RecordUnsigned,*'
        { Stop-AppVersion ledger 1.0 @all -SigningKey $otherKey } | Should -Throw -ErrorId 'RecordUntrusted,*'
        { Stop-AppVersion ledger 1.0 @all -SigningKey "$key.missing" } | Should -Throw -ErrorId 'SigningFailed,*'
        (Get-State 1.0), (Get-State 2.0) | Should -Be Running, Running
    }

    It 'follow a signed rollback and republication on the other node' {
        $null = Undo-AppUpgrade ledger 2.0 -Node $nodes[0] -SigningKey $key -Force
        Wait-Until { (Get-State 2.0) -eq 'Withdrawn' } -Because 'the withdrawal spreads'
        { Publish-AppVersion $releases['2.0'] -Node $nodes[1] -ErrorAction Stop 3>$null } |
            Should -Throw -ErrorId 'RecordUnsigned,*'
        $null = Publish-AppVersion $releases['2.0'] -Node $nodes[0] -SigningKey $key 3>$null
        Wait-Until { (Get-State 2.0) -eq 'Running' } -Because 'the republication spreads'
    }

    It 'keep the version and its state after an unsigned stop on the other node' {
        $body = '{"drainSeconds":0,"obsolete":true,"removeState":true,"force":true}'
        $null = Invoke-TestNode 0 "vmproxy call POST /v1/versions/ledger/1.0/stop --data '$body'"
        Wait-Until { (Get-State 1.0 $nodes[0]) -eq 'Obsolete' } -Because 'that node obeys'
        Wait-Until { @((Get-VmNode $strict).Warnings -like 'Ignored*ledger 1.0*').Count -eq 2 } -Because 'the others report it'
        Get-State 1.0 $strict | Should -Be Running
        0..2 | ForEach-Object { Get-Note $_ } | Should -Be '', kept, kept
        Invoke-TestNode 1 'vmproxy call GET /v1/metrics' | Should -Match 'records_ignored_total\{code="RecordUnsigned"\} 1\b'
    }

    It 'obey the signed stop, also one that was down' {
        Stop-TestNode 2
        try { $null = Stop-AppVersion ledger 1.0 -Node $nodes[0, 1] -RemoveState -DrainSec 0 -SigningKey $key -Force 3>$null }
        finally { Restore-TestNode 2 }
        Wait-Until { (Get-State 1.0) -eq 'Obsolete' } -Because 'the signed tombstone spreads'
        0..2 | ForEach-Object { Get-Note $_ } | Should -Be '', '', ''
        @((Get-VmNode $strict).Warnings) -like 'Ignored*ledger*' | Should -BeNullOrEmpty
    }

    It 'switch <Application> forward and back with a key only' -ForEach @(
        @{ Application = 'signed-cluster'; Port = 'tcp/7342'; Clustered = $true }
        @{ Application = 'signed-alone'; Port = 'tcp/7343'; Clustered = $false }
    ) {
        $unsigned = @{ Node = $nodes; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
        $signed = $unsigned + @{ SigningKey = $key }
        $with = @{
            Start = 'run.sh'; Port = $Port; Clustered = $Clustered
            Strategy = 'Cutover'; MigrateHook = '/bin/true'; ReverseHook = '/bin/true'; MigrationStart = 'Manual'
        }
        foreach ($version in '1.0', '2.0') {
            $release = New-TestRelease -Application $Application -Version $version -With $with
            $null = Publish-AppVersion $release -Node $nodes | Wait-AppUpgrade 3>$null 6>$null
        }
        { Switch-AppVersion $Application 2.0 @unsigned } | Should -Throw -ErrorId 'RecordUnsigned,*'
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '1.0 1.0 1.0'
        $null = Switch-AppVersion $Application 2.0 @signed
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '2.0 2.0 2.0'
        $null = Undo-AppUpgrade $Application 2.0 @signed
        "$((Get-AppTraffic $Application -Node $nodes).Active)" | Should -Be '1.0 1.0 1.0'
    }
}
