# A node loses its power while a migration hook copies files. The demos of CFS and IrisLog do the same under load.

Describe 'A migration that a power cut interrupts' -Tag Integration {
    BeforeAll {
        Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
        Import-TestedModule
        $node = (Get-TestFleet).Nodes[0]
        $with = @{ Start = 'run.sh'; Port = 'tcp/7140'; State = '/data' }
        $files = @{
            'run.sh'     = "#!/bin/sh`n$(Get-EchoCommand $with.Port)`n"
            'migrate.sh' = @'
#!/bin/sh -e
cp "$VM_PREDECESSOR_STATE"/0/file-1* /data
if mkdir /data/begun; then sleep 600; fi
cp "$VM_PREDECESSOR_STATE"/0/file-* /data
'@
        }

        function Invoke-InGuest([string] $Version, [string] $Command) {
            Invoke-VmGuest archive $Version -Node $node -Command sh, -c, $Command -ErrorAction Stop
        }

        function Get-DefaultVersion { (Get-AppVersion archive -Node $node | Where-Object IsDefault).Version }
    }

    AfterAll {
        Get-AppVersion archive -Node $node | Where-Object State -EQ Running | Sort-Object IsDefault |
            Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0 -SkipMigration -WarningAction Ignore
    }

    It 'runs again, and the new version has every file before it gets clients' {
        Publish-TestVersion (New-TestRelease archive 1.0 $files $with) -Application archive -Version 1.0 -Node $node
        Invoke-InGuest 1.0 'for n in $(seq 10 59); do echo $n >/data/file-$n; done'
        $release = New-TestRelease archive 2.0 $files ($with + @{ MigrateHook = 'migrate.sh' })
        $null = Publish-AppVersion $release -Node $node -Accept CopyMissesWrites
        $begun = 'ls -d /var/lib/vmproxy/guests/archive/2.0/state/0/begun 2>/dev/null'
        Wait-Until { Invoke-TestNode 0 $begun -AllowFailure } -Because 'the hook has copied some files'
        Get-DefaultVersion | Should -Be '1.0'

        Stop-TestNode 0
        Restore-TestNode 0

        Wait-Until { (Get-DefaultVersion) -eq '2.0' } -Because 'the migration finishes' -TimeoutSeconds 120
        Invoke-InGuest 2.0 'cat /data/file-*' | Should -Be (10..59)
    }
}
