# A cluster that runs on the hosts themselves moves into guests, one host after another, as docs/guides/importing.md says.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $testbed = "adopt-$PID"
    $hosts = & (Get-RepositoryScript 'New-Testbed.ps1') -Name $testbed -Nodes 3
    $addresses = @($hosts | ForEach-Object Address)
    $nodes = @($hosts | Connect-VmNode)
    $programs = Join-Path $PSScriptRoot '../../../samples/Programs'
    $folder = "$TestDrive/serf"
    Copy-Item (Join-Path $programs serf) $folder -Recurse
    Set-Content (Join-Path $folder hosts) $addresses

    # Starts serf as a service of the host would.
    function Start-OnHost([int] $Index) {
        Copy-Item $folder (Join-Path $hosts[$Index].Folder tmp) -Recurse
        Invoke-Host $hosts[$Index] ("cd /tmp/serf; VM_ADDRESS=$($addresses[$Index]) VM_VERSION=1.0 " +
            'setsid ./start.sh </dev/null >/tmp/serf.log 2>&1 & echo $! >/tmp/serf.pid')
    }

    # Waits until a member, on its host or in its guest, reaches all three by datagrams, and they answer it.
    function Assert-Whole([int] $Index, [switch] $InGuest) {
        $null = Wait-Until -Because "member $Index reaches all others" -Is { "$_" -match 'live members: 3.*Successfully' } {
            # Until they do, serf ends with an error.
            $InGuest ? (Invoke-VmGuest serf 1.0 -Node $nodes[$Index] serf reachability -ErrorAction Ignore) :
                (Invoke-Host $hosts[$Index] 'serf reachability || :')
        }
    }
}

AfterAll {
    $nodes | Disconnect-VmNode
    & (Get-RepositoryScript 'Remove-Testbed.ps1') -Name $testbed
}

Describe 'A cluster on the hosts themselves' -Tag Long {
    It 'moves into guests host by host, and stays whole' {
        foreach ($index in 0..2) { Start-OnHost $index }
        foreach ($index in 0..2) { Assert-Whole $index }
        $with = Import-PowerShellDataFile (Join-Path $programs serf.psd1)
        $release = New-AppRelease $folder -Application serf -Version 1.0 @with
        # The last host gets its daemon last, and is an unmanaged host until then.
        $null = Install-VmNode $nodes[0, 1] -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')

        foreach ($index in 0..2) {
            $null = Install-VmNode $nodes[$index] -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
            Invoke-Host $hosts[$index] 'kill $(cat /tmp/serf.pid); mkdir /var/lib/serf-old; echo kept >/var/lib/serf-old/state'
            ($release | Publish-AppVersion -Node $nodes[$index] | Wait-AppUpgrade).State | Should -Be Succeeded
            foreach ($other in 0..2) { Assert-Whole $other -InGuest:($other -le $index) }
            # From here the first version's start script copies the service's state.
            Invoke-VmGuest serf 1.0 -Node $nodes[$index] cat /var/lib/serf-old/state | Should -Be kept
        }
    }
}
