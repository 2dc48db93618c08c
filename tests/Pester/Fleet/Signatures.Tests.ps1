# A node whose owner is an attacker offers releases that no trusted publisher signed. The other nodes refuse each, and run nothing
# of it.

BeforeDiscovery {
    $attacks = @(
        @{ Name = 'unsigned'; Reason = 'has no signature' }
        @{ Name = 'by-a-stranger'; Reason = 'does not trust the key' }
        @{ Name = 'by-a-retired-key'; Reason = 'is not valid at this time' }
        @{ Name = 'changed-document'; Reason = 'does not belong to its release.json' }
        @{ Name = 'changed-tree'; Reason = "'run.sh' did not arrive as the manifest describes it" }
        @{ Name = 'expired'; Reason = 'expired at 2020-01-01' }
        @{ Name = 'swapped'; Reason = 'The release announced as swapped 1.0 is a release of genuine 1.0' }
    )
}

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $node, $rogue = $fleet.Nodes[0, 2]
    $daemon = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy' }
    $keys = Join-Path $TestDrive 'keys'
    $null = New-Item -ItemType Directory $keys
    foreach ($name in 'publisher', 'retired', 'stranger') { & ssh-keygen -q -t ed25519 -N '' -f "$keys/$name" }
    $allowed = Join-Path $keys 'allowed_signers'
    $publisher, $retired = Get-Content "$keys/publisher.pub", "$keys/retired.pub"
    Set-Content $allowed "* $publisher", "* valid-before=`"20200101`" $retired"
    # Other tests may have left versions of other signers running.
    $installed = Install-VmNode $node -AllowedSigner $allowed -AcceptUntrustedVersion @daemon

    # A release whose program writes to the node's own disk when it runs.
    function New-SignedRelease([string] $Application, [string] $Key, [hashtable] $With = @{}) {
        if ($Key) { $With.SigningKey = "$keys/$Key" }
        New-TestRelease -Application $Application -Version 1.0 -With ($With + @{ Start = 'run.sh'; Port = 'tcp/7260' })
    }

    # Publishes a release to the attacker's own node, which runs any, and returns its folder there.
    function Publish-ToRogue([string] $Path) {
        $published = Publish-AppVersion $Path -Node $rogue -NoStart
        Join-Path $fleet.Hosts[2].Folder "var/lib/vmproxy/releases/$($published.Application)/1.0"
    }

    $null = Publish-ToRogue (New-SignedRelease unsigned)
    $null = Publish-ToRogue (New-SignedRelease by-a-stranger stranger)
    $null = Publish-ToRogue (New-SignedRelease by-a-retired-key retired)
    $changed = "$(Publish-ToRogue (New-SignedRelease changed-document publisher))/release.json"
    [IO.File]::WriteAllText($changed, [IO.File]::ReadAllText($changed).Replace('tcp/7260', 'tcp/7261'))
    $changed = "$(Publish-ToRogue (New-SignedRelease changed-tree publisher))/tree/run.sh"
    [IO.File]::WriteAllText($changed, [IO.File]::ReadAllText($changed).Replace('/bin/cat', '/bin/tac'))
    # No daemon takes these two from an operator, so the attacker puts them in the place of others.
    $places = foreach ($name in 'expired', 'swapped') { Publish-ToRogue (New-SignedRelease $name publisher) }
    $others = (New-SignedRelease expired publisher @{ Expires = '2020-01-01T00:00:00Z' }), (New-SignedRelease genuine publisher)
    foreach ($index in 0, 1) { Copy-Item "$($others[$index])/release.json*" $places[$index] }
}

AfterAll {
    # The fleet's other tests sign nothing.
    $null = Invoke-TestNode 0 'rm /etc/vmproxy/allowed_signers'
}

Describe 'A node that trusts publishers' -Tag Integration {
    It 'says so, and that another node does not' {
        "$($installed.Action)" | Should -Be Configured
        (Install-VmNode $node -AllowedSigner $allowed @daemon).Action | Should -Be Unchanged
        (Get-VmNode $node, $rogue).RequiresSignature | Should -Be $true, $false
        # Nodes answer in any order.
        $checks = Test-VmNode $node, $rogue | Where-Object Check -EQ Signatures | Group-Object Node -AsHashTable
        $checks[$node].Passed, $checks[$rogue].Passed | Should -Be $true, $false
        Invoke-TestNode 2 'vmproxy status' | Should -BeLike '*warning: this node runs any release*'
    }

    It 'refuses a release that is <Name>, and runs nothing of it' -ForEach $attacks {
        $null = Sync-AppVersion $Name 1.0 -Node $node -Source $fleet.Hosts[2].Address
        Wait-Until { Get-AppUpgrade $Name -Node $node } -Is { "$($_.State)" -eq 'Failed' } -Because 'it is refused for good' |
            ForEach-Object Reason | Should -BeLike "*$Reason*"

        (Get-AppVersion $Name -Node $node).Reason | Should -BeLike "*$Reason*"
        Get-VmGuest $Name -Node $node | Should -BeNullOrEmpty
        Invoke-TestNode 0 "ls /var/lib/vmproxy/releases/$Name /var/lib/vmproxy/incoming/$Name/1.0 2>/dev/null" -AllowFailure |
            Should -BeNullOrEmpty
        (Invoke-TestNode 0 "grep Security: /var/log/vmproxy.log") -split "`n" |
            Where-Object { $_ -like "*node $($fleet.Hosts[2].Address)*" -and $_ -like "*$Name*" } | Should -Not -BeNullOrEmpty
    }

    It 'refuses an unsigned release of an operator, too' {
        Assert-OneError ReleaseUnsigned Publish-AppVersion -Category SecurityError {
            Publish-AppVersion (New-SignedRelease by-mistake) -Node $node
        }
    }

    It 'runs what a trusted publisher signed' {
        Publish-TestVersion (New-SignedRelease genuine publisher) -Application genuine -Version 1.0 -Node $node
    }

    It 'keeps its signers unless told to accept that a version cannot restart, which it does once they are corrected' {
        Set-Content "$keys/git" "publisher@example.com $publisher"
        $git = @{ AllowedSigner = "$keys/git"; WarningAction = 'Ignore' } + $daemon
        try {
            Assert-OneError VersionUntrusted Install-VmNode -PassThru { Install-VmNode $node @git } |
                Should -BeLike '*genuine 1.0 (no allowed key)*'
            Invoke-TestNode 0 'cat /etc/vmproxy/allowed_signers' | Should -Not -Match example.com

            $null = Install-VmNode $node @git -AcceptUntrustedVersion
            $null = Invoke-TestNode 0 "kill -KILL $((Get-VmGuest genuine -Node $node).Pid)"
            Wait-Until { (Get-AppUpgrade genuine -Node $node).Reason -like '*does not trust*' } -Because 'it cannot restart'
            $null = Install-VmNode $node -AllowedSigner $allowed -AcceptUntrustedVersion @daemon

            (Wait-AppUpgrade genuine 1.0 -Node $node -TimeoutSec 120).State | Should -Be Succeeded
            'hello' | busybox nc -w 20 $fleet.Hosts[0].Address 7260 | Should -Be hello
        }
        finally { Stop-AppVersion genuine 1.0 -Node $node -Force -Accept Access, Loss, WrongResult -DrainSec 0 }
    }
}
