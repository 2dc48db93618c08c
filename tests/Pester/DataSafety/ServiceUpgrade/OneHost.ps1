# A forking Redis with a pid file, and its options in an environment file, stands for a program without a recipe.

BeforeAll {
    $machine = New-VmTestbed "single-$PID" -Nodes 1 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $null = Invoke-Host $machine 'install -d -o redis -m 750 /var/lib/store
        for version in 1 2; do install -D /usr/bin/redis-server /usr/local/store-$version/store; done
        printf "%s\n" "port 6400" "protected-mode no" "daemonize yes" "pidfile /run/store/store.pid" "dir /var/lib/store" \
            "appendonly yes" "unixsocket /run/store/store.sock" "set-proc-title no" >/etc/store.conf
        echo "OPTIONS=/etc/store.conf --maxclients 77" >/etc/default/store
        printf "%s\n" [Service] Type=forking User=redis RuntimeDirectory=store PIDFile=/run/store/store.pid \
            EnvironmentFile=/etc/default/store "ExecStart=/usr/local/store-1/store \$OPTIONS" \
            "ExecStop=/usr/local/store-1/stop \$MAINPID" >/etc/systemd/system/store.service
        printf "%s\n" "#!/bin/sh" "kill \$1; while kill -0 \$1 2>/dev/null; do sleep 0.05; done" |
            install /dev/stdin /usr/local/store-1/stop
        sleep 1; systemctl daemon-reload; systemctl start store'
    $newer = @{ Unit = 'store'; Program = '/usr/local/store-2/store' }
    $older = @{ Unit = 'store'; Program = '/usr/local/store-1/store' }

    function Invoke-Store { redis-cli -h $machine.Address -p 6400 @args }

    function Assert-Done([hashtable] $With) { (Invoke-Upgrade $With).Errors | Should -BeNullOrEmpty }

    $null = Invoke-Host $machine 'ln -s /etc/store.conf /var/lib/store/link-of-root'
    Invoke-Store set first 1 | Should -Be OK
}

AfterAll { Remove-VmTestbed "single-$PID" }

It 'refuses a folder that the plan would not carry' {
    $null = Invoke-Host $machine 'install -d -o redis /var/lib/other /var/lib/empty; sleep 2
        install -o redis /dev/null /var/lib/other/new'

    "$((Invoke-Upgrade $newer).Errors)" | Should -BeLike '*/var/lib/other*FolderNotCarried*'
    "$((Invoke-Upgrade ($newer + @{ Data = '/var/lib/empty', '/var/lib/other' })).Errors)" |
        Should -BeLike '*/var/lib/store*FolderNotCarried*'

    $null = Invoke-Host $machine 'rm -r /var/lib/other /var/lib/empty'
}

It 'refuses with <Id>' -ForEach @(
    @{ Id = 'ServiceNotRunning'; With = @{ Unit = 'missing' } }
    @{ Id = 'ProgramNotExecutable'; With = @{ Program = '/etc/store.conf' } }
    @{ Id = 'ConfigurationNotFound'; With = @{ ConfigFile = '/etc/missing.conf' } }
    @{ Id = 'PreviousDataMissing'; With = @{ RollbackData = 'Previous' } }
    @{ Id = 'DataPathChanges'; With = @{ ConfigFile = '/etc/moved.conf' }; Do = 'grep -v ^dir /etc/store.conf >/etc/moved.conf' }
    @{ Id = 'DataNotRenamable'; With = @{ Data = '/dev/shm' } }
    @{ Id = 'DataOfOtherUser'; Do = 'touch /var/lib/store/note'; Undo = 'rm /var/lib/store/note' }
    @{ Id = 'ConfigurationEdited'; Do = 'touch -d "1 min" /etc/store.conf'; Undo = 'touch -d "-1 day" /etc/store.conf' }
    @{
        Id = 'OldProgramReplaced'; Undo = 'systemctl restart store'
        Do = 'install /usr/bin/redis-server /usr/local/store-1/store'
    }
    @{
        Id = 'UnixSocketCloses'; Undo = 'systemctl stop reader'
        Do = 'systemd-run --quiet --unit reader redis-cli -s /run/store/store.sock monitor; sleep 1'
    }
    @{
        Id = 'UntrustedLink'; With = @{ ConfigFile = '/etc/moved.conf' }; Undo = 'mv /etc/real.conf /etc/store.conf'
        Do = 'mv /etc/store.conf /etc/real.conf; ln -s real.conf /etc/store.conf; chown -h redis /etc/store.conf'
    }
) {
    $arguments = $newer.Clone()
    ($_['With'] ?? @{}).GetEnumerator().ForEach({ $arguments[$_.Key] = $_.Value })
    $null = Invoke-Host $machine ($_['Do'] ?? ':')

    $run = Invoke-Upgrade $arguments

    $null = Invoke-Host $machine ($_['Undo'] ?? ':')
    $run.Errors.FullyQualifiedErrorId | Should -BeLike 'ServiceUpgradeRefused,*'
    "$($run.Errors)" | Should -BeLike "*nothing was changed*$Id*"
}

It 'does not finish while a client is missing, and goes back to the old files on request' {
    # It sends on one connection, and never opens another.
    $stubborn = Start-Process bash -PassThru -ArgumentList '-c', "`"exec 3<>/dev/tcp/$($machine.Address)/6400
        while echo PING >&3 && read -r <&3; do sleep 0.05; done 2>/dev/null`""
    try { $run = Invoke-Upgrade $newer } finally { $stubborn.Kill() }

    "$($run.Errors)" | Should -BeLike '*send far less*-Program /usr/local/store-1/store*-Accept ClientsMissing*'
    Invoke-Store set second 2 | Should -Be OK
    "$((Invoke-Upgrade $older).Errors)" | Should -BeLike '*RollbackDataNeeded*'

    Assert-Done ($older + @{ RollbackData = 'Previous'; Accept = 'ClientsMissing' })

    Get-RunningProgram store | Should -Be $older.Program
    Invoke-Store --scan | Should -Be first
}

It 'takes a new program and configuration, and keeps the variables' {
    $null = Invoke-Host $machine '{ cat /etc/store.conf; echo hz 42; } >/etc/store-new.conf'

    Assert-Done ($newer + @{ ConfigFile = '/etc/store-new.conf' })

    Get-RunningProgram store | Should -Be $newer.Program
    (Invoke-Store get first), (Invoke-Store config get hz)[1], (Invoke-Store config get maxclients)[1] | Should -Be 1, 42, 77
    Invoke-Host $machine 'tail -qn 1 /etc/store.conf /etc/store.conf.1.0; stat -c "%U %a" /var/lib/store' |
        Should -Be 'hz 42', 'set-proc-title no', 'redis 750'
}

It 'serves again by itself if the new version passes no trial and does not come up' {
    $null = Invoke-Host $machine 'install -D /bin/false /usr/local/store-3/store'
    Invoke-Store set before 1 | Should -Be OK

    $run = Invoke-Upgrade @{ Unit = 'store'; Program = '/usr/local/store-3/store'; Accept = 'TrialFailed' }

    "$($run.Warnings)" | Should -BeLike '*TrialFailed*'
    "$($run.Errors)" | Should -BeLike '*ExecStart failed with status 1*'
    Get-RunningProgram store | Should -Be $newer.Program
    Invoke-Store del before | Should -Be 1
}

It 'goes back with the current files, and removes its drop-in' {
    Invoke-Store set third 3 | Should -Be OK

    Assert-Done ($older + @{ RollbackData = 'Current' })

    Get-RunningProgram store | Should -Be $older.Program
    Invoke-Store get third | Should -Be 3
    Invoke-Host $machine 'ls /etc/systemd/system/store.service.d 2>/dev/null || :' | Should -BeNullOrEmpty
}

It 'goes back with the current files before the upgrade is finished' {
    Assert-Done ($newer + @{ KeepRollback = $true })
    Invoke-Store set fourth 4 | Should -Be OK

    Assert-Done ($older + @{ RollbackData = 'Current' })

    Get-RunningProgram store | Should -Be $older.Program
    Invoke-Store get fourth | Should -Be 4
}

It 'goes back to the files that a finished upgrade has left' {
    Assert-Done $newer
    Invoke-Store set fifth 5 | Should -Be OK

    Assert-Done ($older + @{ RollbackData = 'Previous' })

    Invoke-Store --scan | Sort-Object | Should -Be first, fourth, third
}

Context 'a program that starts as root, and saves its state only when it stops' {
    BeforeAll {
        Copy-Item "$clients/counter.py" "$($machine.Folder)/tmp"
        $null = Invoke-Host $machine 'install -d -o nobody /usr/local/counter; install /tmp/counter.py /usr/local/counter
            install -D /tmp/counter.py /usr/local/counter-2/counter.py
            printf "%s\n" [Service] WorkingDirectory=/usr/local/counter ExecStart=/usr/local/counter/counter.py \
                >/etc/systemd/system/counter.service
            systemctl start counter'
        $counter = @{ Unit = 'counter'; Program = '/usr/local/counter-2/counter.py' }

        function Get-Count { curl --silent --retry 20 --retry-connrefused --retry-delay 1 "http://$($machine.Address):6500/" }

        Get-Count | Should -Be 1
    }

    It 'is refused with hooks' {
        $run = Invoke-Upgrade ($counter + @{ Hooks = Get-RepositoryFile samples/Mongodb/hooks })

        "$($run.Errors)" | Should -BeLike '*ServiceChangesUser*'
    }

    It 'keeps what it has counted under the daemon' {
        Assert-Done ($counter + @{ KeepRollback = $true })
        Get-Count | Should -Be 2
        Assert-Done $counter

        Get-Count | Should -Be 3
        Invoke-Host $machine 'stat -c %U /usr/local/counter /usr/local/counter/count' | Should -Be nobody, nobody
    }
}

Context 'a host whose own daemon requires signatures' {
    BeforeAll {
        $key = "$TestDrive/publisher"
        $null = Invoke-Tool ssh-keygen -q -t ed25519 -N '' -f $key
        $null = Install-VmNode -Node $machine.Name -AllowedSigner "$key.pub" -ErrorAction Stop 3>$null 6>$null
    }

    It 'is refused without a key' {
        "$((Invoke-Upgrade $newer).Errors)" | Should -BeLike '*-SigningKey*~/.ssh/vm-publisher*'
    }

    It 'is upgraded with the key, and keeps its daemon' {
        Assert-Done ($newer + @{ SigningKey = $key })

        Get-RunningProgram store | Should -Be $newer.Program
        Invoke-Store get first | Should -Be 1
        (Get-VmNode $machine.Name).RequiresSignature | Should -BeTrue
    }
}
