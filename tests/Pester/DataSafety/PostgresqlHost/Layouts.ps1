# Servers as operators lay them out are imported and exported.

AfterAll { Invoke-Host $machine 'systemctl stop "postgresql@*" "own*"' }

Context 'A primary with a synchronous standby, a tablespace, a WAL folder and an archive script' {
    BeforeAll {
        $null = Invoke-HostScript $machine "$PSScriptRoot/replicated-cluster.sh"
        $primary, $standby = (Get-Client 5440), (Get-Client 5441)

        function Assert-Serving([string] $Name) {
            $wal = Invoke-Sql $primary "INSERT INTO written VALUES ('$Name')", 'SELECT pg_walfile_name(pg_switch_wal())'
            Wait-Until { $Name -in (Invoke-Sql $standby 'TABLE written') } -TimeoutSeconds 120 -Because 'the standby replays'
            Wait-Until { $wal -in (Invoke-Host $machine 'ls /var/lib/pg-archive') } -TimeoutSeconds 120 -Because 'it archives'
            Invoke-Host $machine 'cat /var/log/postgresql/archive.log' | Should -Contain "$wal north hall a-long-token"
            $current = Invoke-Sql $primary 'SELECT pg_walfile_name(pg_current_wal_lsn())'
            Invoke-Host $machine 'ls /var/lib/pg-wal' | Should -Contain $current
            foreach ($user in 'shop', 'near') {
                $psql = "$older/psql -XAt 'host=$($machine.Address) port=5440 user=$user password=secret dbname=postgres'"
                Invoke-Sql @{ Node = $machine; Command = $psql } 'SELECT user' | Should -Be $user
                Invoke-Sql @{ Command = $psql } 'SELECT user' | Should -Be $user
            }
            { Invoke-Host $machine "$older/psql -w -h $($machine.Address) -p 5440 -U postgres" } |
                Should -Throw '*no pg_hba.conf entry*'
        }
    }

    It 'is imported and restarted, and its standby follows' {
        Import-Server primary @{ Unit = "postgresql@$major-primary" } | Should -BeLike '*a switch refuses them*'
        Assert-Serving imported
        Get-ChildItem "$TestDrive/primary" -File | Select-String a-long-token | Should -BeNullOrEmpty

        $null = Restart-AppVersion primary -ObserveSec 0 -Force @on
        Assert-Serving restarted
    }

    It 'returns to its unit' {
        $null = Export-AppVersion primary -Force @on

        Assert-Serving exported
        Invoke-Sql $primary 'TABLE written' | Should -Be imported, restarted, exported
        Invoke-Host $machine "systemctl is-active postgresql@$major-primary" | Should -Be active
        Invoke-Host $machine 'grep -rl VersionManager /etc/postgresql || find /var/lib -maxdepth 1 -name \*.placeholder' |
            Should -BeNullOrEmpty
    }
}

Context 'An imported cluster whose version is stopped' {
    It 'keeps its data through <Name>, and is exported to a new cluster' -ForEach @(
        @{ Name = 'drop'; Port = 5442; Command = 'pg_dropcluster --stop MAJOR drop' }
        # The package's own script, as it runs after postgresql-common has been removed.
        @{
            Name = 'purge'; Port = 5443
            Command = "eval `"`$(sed -n '/^clean_dir()/,/^purge_package/p' /var/lib/dpkg/info/postgresql-MAJOR.postrm |
                sed '`$d; s,/usr/bin/pg_dropcluster,/removed,')`"; VERSION=MAJOR; drop_cluster purge"
        }
    ) {
        $null = Invoke-Host $machine "install -d -o postgres /var/lib/$Name-wal
            pg_createcluster --start -p $Port $major $Name -- --no-sync --waldir=/var/lib/$Name-wal"
        Invoke-Sql (Get-Client $Port) 'CREATE TABLE kept AS SELECT 42'
        $null = Import-Server "after$Name" @{ Unit = "postgresql@$major-$Name" }
        $null = Stop-AppVersion "after$Name" 1.0 -NotObsolete -Force -Accept Access, Loss, WrongResult @on

        $null = Invoke-Host $machine ($Command -creplace 'MAJOR', $major)

        Invoke-Host $machine 'pg_lsclusters -h' | Select-String " $Name " | Should -BeNullOrEmpty
        $null = New-VmGuest "after$Name" 1.0 @on
        $null = Export-AppVersion "after$Name" -Force @on
        Invoke-Sql (Get-Client $Port) 'TABLE kept', 'SHOW data_directory' | Should -Be 42, "/var/lib/postgresql/$major/$Name"
        Invoke-Host $machine "systemctl is-active postgresql@$major-after$Name" | Should -Be active
    }
}

Context 'A server with its own unit, its configuration beside its data, its socket in /tmp, and pgBackRest' {
    BeforeAll {
        $data, $own = '/var/lib/pg-own/data', (Get-Client 5444 -Socket /tmp)
        $null = Invoke-HostScript $machine "$PSScriptRoot/own-unit.sh" @{ PROGRAMS = $older }
        $original = Invoke-Host $machine "sha256sum $data/postgresql.conf"
    }

    It 'archives to the repository that only pgBackRest''s configuration names' {
        $null = Import-Server own @{ Unit = 'own' }

        $wal = Invoke-Sql $own 'CREATE TABLE kept AS SELECT 42', 'SELECT pg_walfile_name(pg_switch_wal())'

        Wait-Until -TimeoutSeconds 120 -Because "$wal is archived" {
            Invoke-Host $machine "find /var/lib/pg-repository -ignore_readdir_race -name '$wal-*.lz4'"
        }
    }

    It 'cannot be started by pg_ctl while it is imported' {
        { Invoke-Host $machine "setpriv --reuid=postgres --regid=postgres --init-groups $older/pg_ctl start -D $data >&2" } |
            Should -Throw '*VersionManager has taken over*'
    }

    It 'is restarted, and returns to its unit with its configuration unchanged' {
        $null = Restart-AppVersion own -ObserveSec 0 -Force @on
        $null = Export-AppVersion own -Force @on

        Invoke-Sql $own 'TABLE kept' | Should -Be 42
        Invoke-Host $machine "sha256sum $data/postgresql.conf" | Should -Be $original
    }
}

# Debian's tools, the recipe and the daemon all tell by this folder whether systemd runs.
Context 'A cluster on a host without systemd' {
    BeforeAll {
        $null = Invoke-Host $machine "mv /run/systemd/system /run/systemd/hidden
            pg_createcluster --start -p 5445 $major plain -- --no-sync"
        $plain = Get-Client 5445
    }

    AfterAll {
        Invoke-Host $machine "for name in plain later; do pg_ctlcluster $major `$name stop || :; done
            mv /run/systemd/hidden /run/systemd/system"
    }

    It 'is imported' {
        Invoke-Sql $plain "CREATE TABLE kept AS SELECT 'before'"

        $null = Import-Server plain @{ Port = 5445 }

        Invoke-Sql $plain "INSERT INTO kept VALUES ('imported')", 'SHOW wal_level' | Should -Be logical
    }

    It 'is not switched to a release that would close its socket to the host''s users' {
        $file = "$TestDrive/plain/postgresql.conf"
        Set-Content $file ((Get-Content $file) -notmatch '^unix_socket_permissions')
        Publish-Successor (New-Successor plain 2.0 $older @{ Port = 'tcp/5445' })

        try { { Switch-AppVersion plain 2.0 -WhatIf @on } | Should -Throw "*unix_socket_permissions*'0777' to '0700'*" }
        finally { $null = Stop-AppVersion plain 2.0 -Force -Accept Access, Loss, WrongResult @on }
    }

    It 'returns to Debian''s tools' {
        $null = Export-AppVersion plain -Force @on

        Invoke-Sql $plain 'TABLE kept', 'SHOW wal_level' | Should -Be before, imported, replica
        Invoke-Host $machine "pg_ctlcluster $major plain status" | Should -Not -BeNullOrEmpty
    }

    It 'is exported from a later version to a new cluster' {
        $null = Import-Server later @{ Port = 5445 }
        Invoke-Host $machine 'mkdir /var/lib/later-disk'
        $null = Set-AppFolder later Disk /var/lib/later-disk @on
        Publish-Successor (New-Successor later 2.0 $older @{ Port = 'tcp/5445' })
        $null = Switch-AppVersion later 2.0 -MaxPause 0:03:00 -Force @on
        Invoke-Sql $plain "INSERT INTO kept VALUES ('switched')"
        Wait-Until { (Get-AppTraffic later @on).Cutover.State -ne 'Running' } -TimeoutSeconds 180 -Because 'it cleans up'

        $null = Export-AppVersion later -Force @on

        Invoke-Sql $plain 'TABLE kept' | Should -Be before, imported, switched
        Invoke-Host $machine "pg_ctlcluster $major later status" | Should -Not -BeNullOrEmpty
        { Invoke-Host $machine "pg_ctlcluster $major plain start" } | Should -Throw '*disabled*'
    }
}
