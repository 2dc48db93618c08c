# A node's own firewall beside the daemon's rules.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes
    $folder = 'cat /var/lib/vmproxy/guests/asker/1.0/state/*/'

    # Answers questions, and asks the other nodes without end, each question on a stream of its own; logs the results.
    $script = @"
#!/usr/bin/perl
use strict; use IO::Socket::INET;
`$| = 1;
my `$server = IO::Socket::INET->new(LocalPort => 7130, Listen => 64, ReuseAddr => 1) or die "listen: `$!";
if (fork == 0) {
    while (my `$client = `$server->accept) { my `$line = <`$client>; print `$client "you said `$line"; close `$client }
    exit 1;
}
`$SIG{ALRM} = sub { die "it took 10 s\n" };
for (my `$n = 0; ; `$n++) {
    for my `$peer (qw($(($fleet.Hosts | ForEach-Object Address) -join ' '))) {
        my `$answer = eval {
            alarm 10;
            my `$stream = IO::Socket::INET->new(PeerAddr => `$peer, PeerPort => 7130) or die "connect: `$!\n";
            print `$stream "`$n\n";
            <`$stream>;
        };
        my `$why = `$@ || 'no answer';
        alarm 0;
        my `$good = defined(`$answer) && `$answer eq "you said `$n\n";
        open my `$file, '>>', '/var/lib/asker/' . (`$good ? 'answered' : 'failed') or die;
        print `$file `$good ? "`$peer\n" : "`$peer `$why";
        close `$file;
    }
    select undef, undef, undef, 0.05;
}

"@
    function Get-Asked {
        param([string] $Outcome)
        foreach ($index in 0..2) { [int](Invoke-TestNode $index "${folder}$Outcome 2>/dev/null | wc -l") }
    }
}

Describe 'The firewall rule of docs/guides/several-sites.md' -Tag Integration {
    AfterAll {
        $null = Invoke-TestNode 0 'nft delete table inet sites' -AllowFailure
        $null = Stop-AppVersion walled 1.0 -Node $nodes[0] -DrainSec 0 -Force -Accept Access, Loss, WrongResult
    }

    It "closes a gateway's port to all but the node" {
        $files = @{ 'run.sh' = "#!/bin/sh`nexec busybox httpd -f -p 7131`n"; 'index.html' = 'served' }
        $with = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/8081'; upstream = 7131 } }
        Publish-TestVersion (New-TestRelease walled 1.0 $files $with) -Application walled -Version 1.0 -Node $nodes[0]
        $get = "curl -sS -m 30 http://$($fleet.Hosts[0].Address):8081/"
        Invoke-TestNode 1 $get | Should -Be served
        $page = Get-Content (Get-RepositoryFile docs/guides/several-sites.md) -Raw

        $null = Invoke-TestNode 0 "echo '$([regex]::Match($page, '(?ms)^table inet sites.*?^}').Value)' | nft -f -"

        { Invoke-TestNode 1 $get } | Should -Throw '*curl: (7)*'
        Invoke-TestNode 0 'curl -sS -m 30 http://127.0.0.1:8081/' | Should -Be served
    }
}

Describe 'A host whose input policy is drop' -Tag Integration {
    BeforeAll {
        $address, $admitted = $fleet.Hosts[0].Address, $fleet.Hosts[1].Address
        $null = Invoke-TestNode 0 "nft 'table inet wall { chain input { type filter hook input priority 0; policy drop
            ct state established,related accept; iifname { lo, vg* } accept; th dport { 22, 7077 } accept; }; }'"
        $files = @{ 'run.sh' = "#!/bin/sh`nexec busybox httpd -f -p 7132`n"; 'index.html' = 'served' }
        Publish-TestVersion (New-TestRelease screened 1.0 $files @{ Start = 'run.sh'; Port = 'tcp/7132' }) `
            -Application screened -Version 1.0 -Node $nodes[0]
        $get = "curl -sS --connect-timeout 3 http://${address}:7132/"
    }

    AfterAll {
        $null = Invoke-TestNode 0 'nft delete table inet wall' -AllowFailure
        $null = Stop-AppVersion screened 1.0 -Node $nodes[0] -DrainSec 0 -Force -Accept StopsApplication
    }

    It "keeps a published application's port closed to other hosts" {
        Invoke-TestNode 0 $get | Should -Be served

        { Invoke-TestNode 1 $get } | Should -Throw '*curl: (28)*'
    }

    It 'admits the host to which the port is opened, and no other' {
        $null = Invoke-TestNode 0 "nft add rule inet wall input ip saddr $admitted tcp dport 7132 accept"

        Invoke-TestNode 1 $get | Should -Be served
        { Invoke-TestNode 2 $get } | Should -Throw '*curl: (28)*'
    }
}

# Other programs on a node flush rules that they do not know: 'systemctl restart nftables' all packet rules, a restart of
# systemd-networkd the routing rules.
Describe 'A node whose firewall is flushed' -Tag Long {
    It 'puts its rules back, and serves again at once' {
        Publish-TestVersion -Path (New-TestRelease asker 1.0 -Files @{ 'run.sh' = $script } -With @{
                Start = 'run.sh'; Port = 'tcp/7130'; State = '/var/lib/asker'
            }) -Application asker -Version 1.0
        $null = Wait-Until { Get-Asked answered } -Is { ($_ | Measure-Object -Minimum).Minimum -gt 60 } -Because 'nodes speak'

        foreach ($round in 1..3) {
            foreach ($index in 0..2) { $null = Invoke-TestNode $index 'nft flush ruleset; ip rule del priority 7077' }
            # What was asked at that very moment may have failed; what is asked from now on does not.
            Start-Sleep -Seconds 2
            $answered = Get-Asked answered
            $failed = Get-Asked failed
            $null = Wait-Until { Get-Asked answered } -Because 'nodes speak again' -Is {
                $_[0] -gt $answered[0] + 60 -and $_[1] -gt $answered[1] + 60 -and $_[2] -gt $answered[2] + 60
            }
            Get-Asked failed | Should -Be $failed
        }

        foreach ($index in 0..2) {
            Invoke-TestNode $index 'vmproxy call GET /v1/metrics' | Should -Match 'vmproxy_network_restored_total [1-9]'
            Invoke-TestNode $index 'vmproxy call GET /v1/health' | Should -BeNullOrEmpty
        }
    }

    AfterAll {
        foreach ($node in $nodes) {
            Stop-AppVersion -Node $node -Application asker -Version 1.0 -DrainSec 0 -Force -Accept Access, Loss, WrongResult `
                -WarningAction SilentlyContinue
        }
    }
}
