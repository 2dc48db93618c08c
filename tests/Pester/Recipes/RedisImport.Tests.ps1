# The redis recipe loads the data files that a start script copies in, or refuses to start.

BeforeAll {
    . "$PSScriptRoot/RedisServers.ps1"

    $origin = New-Server
    Start-Server $origin
    $null = Send-Command $origin 'SET key imported', SAVE
    Stop-Background
    $files = $origin.Environment.VM_STATE
    Set-Content "$files/old.aof" "*3`r`n`$3`r`nSET`r`n`$3`r`nkey`r`n`$8`r`nimported`r`n" -NoNewline
    Set-Content "$files/script.aof" "*3`r`n`$4`r`neval`r`n`$8`r`nreturn 1`r`n`$1`r`n0`r`n" -NoNewline

    # Gives a server a start script that copies a file on every start.
    function Set-StartScript([hashtable] $Server, [string] $From, [string] $To = $From) {
        $Server.Start = 'sh', '-ec', 'cp -a "$1" "$VM_STATE/$2"; exec "$0"', "$script:Recipe/start.sh", "$files/$From", $To
    }
}

Describe 'Data that is copied into a Redis release' -Tag DataSafety {
    AfterEach { Stop-Background }

    It 'is loaded once by release <Release> from <To>' -ForEach @(
        @{ Release = '2.0'; From = 'dump.rdb'; To = 'dump.rdb'; Config = @() }
        @{ Release = '3.0'; From = 'dump.rdb'; To = 'a b.rdb'; Config = 'dbfilename "a b.rdb"', 'appendonly yes' }
        @{ Release = '1.0'; From = 'old.aof'; To = 'appendonly.aof'; Config = @() }
    ) {
        $server = New-Server $Release $Config
        Set-StartScript $server $From $To

        Start-Server $server
        $null = Send-Command $server 'APPEND key !'
        Start-Server $server

        Send-Command $server 'GET key' | Should -Be 'imported!'
    }

    It 'is refused as <To> with <Config>' -ForEach @(
        @{ From = 'appendonlydir'; To = 'appendonlydir'; Config = 'appendonly no'; Reason = "'appendonly no'" }
        @{ From = 'script.aof'; To = 'appendonly.aof'; Config = 'appendonly yes'; Reason = 'has scripts' }
    ) {
        $server = New-Server -Config $Config
        Set-StartScript $server $From $To

        { Start-Server $server } | Should -Throw "*$Reason*"
    }

    It 'is refused beside an append-only file until it is removed, unlike a snapshot of the server' {
        $server = New-Server -Config 'appendonly yes'
        Start-Server $server
        $null = Send-Command $server 'SET key own', SAVE
        Start-Server $server
        Remove-Item "$($server.Environment.VM_STATE)/dump.rdb"
        Set-StartScript $server dump.rdb

        { Start-Server $server } | Should -Throw '*ignore*dump.rdb*'
        $server.Remove('Start')
        { Start-Server $server } | Should -Throw '*ignore*dump.rdb*'

        Remove-Item "$($server.Environment.VM_STATE)/dump.rdb"
        Start-Server $server
        Send-Command $server 'GET key' | Should -Be own
    }

    It "is missed if 'dir' has data" {
        { Start-Server (New-Server -Config "dir `"$files`"") } | Should -Throw '*has data that this version would not load*'
    }
}
