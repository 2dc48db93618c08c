# Data that a guest would lose or hide is reported.

BeforeAll {
    function Publish-Echo([string] $Application, [int] $Port, [hashtable] $With, [string] $Before = '') {
        $files = @{ 'run.sh' = "#!/bin/sh`n$Before`n$(Get-EchoCommand "tcp/$Port")`n" }
        $release = New-TestRelease $Application 1.0 $files ($With + @{ Start = 'run.sh'; Port = "tcp/$Port" })
        Publish-TestVersion $release $Application 1.0 $node
    }
}

Describe 'Writes outside the state folders' {
    BeforeAll { Publish-Echo stray 7404 @{ State = '/data'; User = 'root' } -Before 'echo once >/etc/stray.conf' }

    It 'are not reported if they are temporary, or made at the start' {
        $write = 'mkdir -p /var/cache/a; for f in /data/a /tmp/a.pid /run/a /var/tmp/a.tmp /var/cache/a/b; do date >$f; done'
        Invoke-VmGuest stray 1.0 -Node $node -Command sh, -c, $write

        (Get-AppHealth stray -Node $node -WarningAction Stop).Warning | Should -BeNullOrEmpty
    }

    It 'are reported with their folder' {
        $write = 'mkdir -p /srv/uploads/1; date | tee /srv/uploads/a >/srv/uploads/1/b'
        Invoke-VmGuest stray 1.0 -Node $node -Command sh, -c, $write

        foreach ($view in 'Get-AppHealth', 'Get-AppVersion') {
            $shown = & $view stray -Node $node -WarningVariable warnings -WarningAction SilentlyContinue
            $shown.Warning | Should -BeLike 'It writes to /srv/uploads, outside its state folders.*'
            $warnings | Should -BeLike "${node}: stray 1.0: It writes to /srv/uploads,*"
        }
        Invoke-TestNode 0 'vmproxy status' | Should -BeLike '*warning: It writes to /srv/uploads,*'
    }

    It 'prevent every command that would lose them' {
        Invoke-VmGuest stray 1.0 -Node $node -Command sh, -c, 'mkdir /tmp/uploads; date >/tmp/uploads/a'
        $release = New-TestRelease stray 2.0 @{ 'run.sh' = "#!/bin/sh`n" } @{ Start = 'run.sh'; Port = 'tcp/7404' }
        $on = @{ Node = $node; Force = $true; ErrorAction = 'Stop' }
        $refusal = "*stray 1.0 has written files to /srv/uploads on $node*-Accept FilesInMemory*"

        { Invoke-AppUpgrade $release @on } | Should -Throw $refusal
        { Publish-AppVersion $release @on } | Should -Throw $refusal
        { Restart-AppVersion stray @on } | Should -Throw $refusal
        { Remove-VmGuest stray 1.0 @on } | Should -Throw $refusal
        { Stop-AppVersion stray 1.0 -Accept StopsApplication @on } | Should -Throw $refusal
    }

    It 'are gone after a restart that accepts it, and those in /tmp need no consent' {
        $null = Restart-AppVersion stray -Node $node -Force -ObserveSec 0 -Accept FilesInMemory 3>$null
        Invoke-VmGuest stray 1.0 -Node $node -Command sh, -c, 'test ! -e /srv/uploads && mkdir /tmp/up && date >/tmp/up/a'

        (Get-AppHealth stray -Node $node 3>$null).Warning | Should -BeLike 'It writes to /tmp/up,*'
        Restart-AppVersion stray -Node $node -Force -ObserveSec 0 -ErrorAction Stop | Should -HaveCount 1
    }
}

Describe 'A state folder over data of the host' {
    BeforeAll { $null = Invoke-TestNode 0 'data=/var/lib/postgresql/15/shop; mkdir -p $data && echo 15 >$data/PG_VERSION' }

    It 'is refused if a recipe is told to use that data' {
        $with = @{ Recipe = 'postgresql'; Environment = @{ PGDATA = '/var/lib/postgresql/15/shop'; POSTGRES_PASSWORD = 'test' } }
        $release = New-TestRelease hiding 15.0 @{ 'notes.txt' = '' } $with

        { Publish-AppVersion $release -Node $node | Wait-AppUpgrade -TimeoutSec 120 -ErrorAction Stop } |
            Should -Throw "*hides the node's own files in /var/lib/postgresql/15/shop*"
        Get-VmGuest -Node $node | Where-Object Application -EQ hiding | Should -BeNullOrEmpty
    }

    It 'needs consent for any other release, and is reported' {
        $with = @{ State = '/var/lib/postgresql/15/shop'; Start = 'run.sh'; Port = 'tcp/7405' }
        $release = New-TestRelease covering 1.0 @{ 'run.sh' = "#!/bin/sh`n$(Get-EchoCommand tcp/7405)`n" } $with
        { Publish-AppVersion $release -Node $node -ErrorAction Stop } | Should -Throw '*-Accept HostFilesHidden*'

        $null = Publish-AppVersion $release -Node $node -Accept HostFilesHidden 3>$null | Wait-AppUpgrade -ErrorAction Stop

        (Get-AppHealth covering -Node $node 3>$null).Warning | Should -BeLike '*hides*/var/lib/postgresql/15/shop*'
    }
}

Describe 'A missing working folder' {
    It 'is created in a state folder, for the release''s user' {
        Publish-Echo working 7406 @{ State = '/data'; WorkingFolder = '/data/a/b'; User = 'nobody' }

        Invoke-VmGuest working 1.0 -Node $node -Command sh, -c, 'touch here ../there && pwd' | Should -Be /data/a/b
    }
}
