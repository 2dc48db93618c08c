# A Redis without the recipe moves between the host and a guest, under a client that connects for each write.

BeforeAll {
    $node = (Get-TestFleet).Nodes[1]
    $address = (Get-VmNode $node).IPAddress
    $server = 'redis-server --port 7410 --dir /var/lib/kv --appendonly yes --protected-mode no --unixsocket /tmp/kv.sock'
    # While /tmp/wait-STEP exists, the command waits after it has done its work.
    $wait = 'touch /tmp/did-$0; while [ -e /tmp/wait-$0 ]; do sleep 0.05; done'
    $service = @{
        StartCommand = 'sh', '-c', "test ! -e /tmp/broken && $server --daemonize yes && { $wait; }", 'start'
        StopCommand = 'sh', '-c', "timeout 20 redis-cli -p 7410 shutdown && { $wait; }", 'stop'
    }
    function New-Release([string] $Version, [string] $Before = '') {
        $files = @{ 'run.sh' = "#!/bin/sh`n$Before`n[ `"`$MODE`" != bad ] || exit 3`nexec $server --maxclients `${LIMIT:-500}`n" }
        New-TestRelease kv $Version $files @{ Start = 'run.sh'; Port = 'tcp/7410'; State = '/var/lib/kv' }
    }
    function Invoke-Cache([string] $Command) { Invoke-TestNode 1 "timeout 60 redis-cli -h $address -p 7410 $Command" }
    function Get-Place {
        $servers = @(Invoke-TestNode 1 'for p in $(pgrep -x redis-server); do readlink /proc/$p/ns/pid; done') -split "`n"
        $servers.Count | Should -Be 1 -Because 'one process has the data'
        $servers[0] -eq (Invoke-TestNode 1 'readlink /proc/self/ns/pid') ? 'host' : 'guest'
    }
    # Kills the daemon while a command of the host's service waits.
    function Stop-DaemonIn([string] $Step, [scriptblock] $Handover, [object[]] $ArgumentList) {
        $null = Invoke-TestNode 1 "rm -f /tmp/did-$Step; touch /tmp/wait-$Step"
        $running = Start-InSession $Handover -ArgumentList $ArgumentList
        Wait-Until { Invoke-TestNode 1 "ls /tmp/did-$Step 2>/dev/null" -AllowFailure } -TimeoutSeconds 120 -Because "$Step runs"
        $null = Invoke-TestNode 1 "pkill -KILL -f '^/usr/local/bin/vmproxy serve'; rm /tmp/wait-$Step"
        Restore-TestNode 1
        "$($running.Result().Errors)"
    }

    $null = Invoke-TestNode 1 "mkdir -p /var/lib/kv && $server --daemonize yes"
    Wait-Until { (Invoke-TestNode 1 'redis-cli -p 7410 ping 2>&1' -AllowFailure) -eq 'PONG' } -Because 'Redis starts'
    $client = "until [ -e /tmp/kv-done ]; do redis-cli -h $address -p 7410 incr n; sleep 0.1; done; echo done"
    $null = Invoke-TestNode 0 "setsid sh -c '$client' >/tmp/kv-client 2>&1 </dev/null &"
    $folder = Invoke-TestNode 1 'stat -c %i /var/lib/kv'
}

AfterAll {
    $null = Invoke-TestNode 0 'touch /tmp/kv-done'
    $null = Invoke-TestNode 1 'redis-cli -s /tmp/kv.sock shutdown nosave' -AllowFailure
}

Describe 'A service without a recipe' {
    It 'is left alone by -WhatIf, and by an import that names a folder which does not exist' {
        $release = New-Release 0.8
        Import-AppVersion -Path $release @service -Accept Loss -Node $node -WhatIf 3>$null

        { Import-AppVersion -Path $release @service -Accept Loss -StatePath /var/lib/none -Node $node -Force `
            -ErrorAction Stop 3>$null } |
            Should -Throw '*no folder /var/lib/none*'
        Get-Place | Should -Be host
    }

    It 'is started again if the guest fails' {
        $broken = New-Release 0.9 'echo broken; exit 1'
        { Import-AppVersion -Path $broken @service -Accept Loss -Node $node -Force -ErrorAction Stop 3>$null } |
            Should -Throw -ErrorId 'HandoverFailed,*' -ExpectedMessage '*previous process serves*broken*'

        Get-Place | Should -Be host
        Get-VmPort -Node $node | Where-Object Application -EQ kv | Should -BeNullOrEmpty
    }

    It 'is started again if the daemon is killed during the import' {
        $import = { param($path, $service, $node) Import-AppVersion -Path $path @service -Accept Loss -Node $node -Force }

        Stop-DaemonIn stop $import (New-Release 1.0), $service, $node | Should -BeLike '*daemon restarted*'
        Get-Place | Should -Be host
    }

    It 'is imported' {
        $imported = Import-AppVersion -Path (New-Release 1.0) @service -Accept Loss -Node $node -Force 3>$null

        $imported.Kind | Should -Be Import
        $imported.Pause | Should -BeGreaterThan ([timespan]::Zero)
        Get-Place | Should -Be guest
        (Get-AppVersion kv -Node $node | Where-Object IsDefault).Version | Should -Be '1.0'
    }

    It 'is restarted with its new settings' {
        Set-AppSetting kv LIMIT 321 -Node $node 3>$null
        $null = Restart-AppVersion kv -Node $node -ObserveSec 0

        Invoke-Cache 'config get maxclients' | Should -Be "maxclients`n321"
    }

    It 'gets its working settings back after a failed restart' {
        Set-AppSetting kv MODE bad -Node $node 3>$null

        { Restart-AppVersion kv -Node $node -ErrorAction Stop 3>$null } | Should -Throw -ErrorId 'HandoverFailed,*'
        (Get-AppSetting kv -Node $node 3>$null | Where-Object Value).Name | Should -Not -Contain MODE
        Invoke-Cache 'config get maxclients' | Should -Be "maxclients`n321"
    }

    It 'stays in its guest if the service does not start' {
        $null = Invoke-TestNode 1 'touch /tmp/broken'
        try { { Export-AppVersion kv -Node $node -Force -ErrorAction Stop } | Should -Throw -ErrorId 'HandoverFailed,*' }
        finally { $null = Invoke-TestNode 1 'rm /tmp/broken' }

        Get-Place | Should -Be guest
    }

    It 'returns to its guest if the daemon is killed during the export' {
        Stop-DaemonIn start { param($node) Export-AppVersion kv -Node $node -Force } $node | Should -BeLike '*daemon restarted*'

        Get-Place | Should -Be guest
    }

    It 'is not restarted while another program writes to its data' {
        $writer = Invoke-TestNode 1 'setsid sleep 600 3>/var/lib/kv/notes >/dev/null 2>&1 </dev/null & echo $!'
        try { { Restart-AppVersion kv -Node $node -ErrorAction Stop } | Should -Throw -ErrorId 'HandoverBlocked,*' }
        finally { $null = Invoke-TestNode 1 "kill $writer" }
    }

    It 'is exported, and no guest can be started on its data' {
        (Export-AppVersion kv -Node $node -Force).Kind | Should -Be Export

        Get-Place | Should -Be host
        Get-VmPort -Node $node | Where-Object Application -EQ kv | Should -BeNullOrEmpty
        { New-VmGuest kv 1.0 -Node $node -ErrorAction Stop } | Should -Throw -ErrorId 'ReleaseNotFound,*'
    }

    It 'is imported again, as another version' {
        $null = Import-AppVersion -Path (New-Release 1.1) @service -Accept Loss -Node $node -Force 3>$null

        Get-Place | Should -Be guest
    }

    It 'has answered every client, and has every write' {
        $null = Invoke-TestNode 0 'touch /tmp/kv-done'
        Wait-Until { (Invoke-TestNode 0 'tail -1 /tmp/kv-client') -eq 'done' } -TimeoutSeconds 120 -Because 'the client ends'
        $responses = (Invoke-TestNode 0 'head -n -1 /tmp/kv-client') -split "`n"

        $responses -notmatch '^\d+$' | Should -BeNullOrEmpty
        $responses.Count | Should -BeGreaterThan 20
        Invoke-Cache 'get n' | Should -Be $responses.Count
    }

    It 'keeps its data folder when the version is removed' {
        Stop-AppVersion kv 1.1 -RemoveState -Node $node -Force -Accept StopsApplication 3>$null

        Invoke-TestNode 1 'stat -c %i /var/lib/kv; ls /var/lib/kv' | Should -BeLike "$folder`nappendonlydir*"
    }
}
