# The commands of the module VersionManager.Testbed, as far as they need no hosts. Testbed.Tests.ps1 has the rest.

BeforeDiscovery {
    $commands = (Get-ChildItem "$PSScriptRoot/../../module/testbed/commands").BaseName
}

BeforeAll {
    Import-Module "$PSScriptRoot/../../module/testbed/VersionManager.Testbed.psd1"
    $hosts = 'a', 'b' | ForEach-Object { [pscustomobject]@{ Name = "host-$_"; Address = $_ } }
}

Describe 'The shipped command <_>' -Tag Unit -ForEach $commands {
    It 'has an approved verb, typed and described parameters, and an example' {
        $command, $help = (Get-Command $_), (Get-Help $_)

        (Get-Verb).Verb | Should -Contain $command.Verb
        $help.examples.example[0].code | Should -BeLike "*$_*"
        foreach ($parameter in $help.parameters.parameter | Where-Object Name -NotIn WhatIf, Confirm) {
            $parameter.description.Text | Should -Not -BeNullOrEmpty -Because $parameter.Name
            $parameter.type.name | Should -Not -Be Object -Because $parameter.Name
        }
    }
}

Describe 'The shipped commands' -Tag Unit {
    It 'are those that were released' {
        (Get-ChildItem "$PSScriptRoot/../../module/testbed/commands").BaseName | Sort-Object | Should -Be @(
            'Get-VmTestbed', 'Invoke-VmTestbedCommand', 'Invoke-VmTestClient', 'New-VmTestbed', 'Remove-VmTestbed'
            'Test-VmCutover', 'Use-VmTestbed', 'Wait-Until'
        )
    }
}

Describe 'docs/guides/testing-upgrades.md' -Tag Unit {
    It 'shows the shipped example' {
        $example = Get-Content "$PSScriptRoot/../../module/testbed/examples/Upgrade.Tests.ps1" -Raw
        (Get-Content "$PSScriptRoot/../../docs/guides/testing-upgrades.md" -Raw).Contains($example) | Should -BeTrue
    }
}

Describe 'New-VmTestbed' -Tag Unit {
    It 'refuses the name <_>' -ForEach '../etc', 'a b', ('x' * 25) {
        { New-VmTestbed $_ } | Should -Throw -ErrorId InvalidTestbedName
    }

    It 'names the packages of missing programs, and makes nothing' {
        $before, $env:PATH = $env:PATH, "$TestDrive"
        try { $failure = { New-VmTestbed "tools-$PID" -DelayMilliseconds 1 } | Should -Throw -ErrorId ToolMissing -PassThru }
        finally { $env:PATH = $before }

        "$failure" | Should -BeLike '*: ip, ssh, *apt-get install iproute2 openssh-client * gcc *'
        "/tmp/vm-testbed-tools-$PID" | Should -Not -Exist
    }
}

Describe 'The cases of Test-VmCutover' -Tag Unit {
    BeforeAll {
        function Get-Case([hashtable] $With = @{}, [scriptblock] $HasHook = { $true }) {
            & (Get-Command Test-VmCutover).Module { param($all) Get-CutoverCase @all } `
                ($With + @{ Phase = 'check', 'final', 'cleanup'; HasHook = $HasHook })
        }

        filter Format-Case { "$($_.Phase) $($_.Fault) $($_.Way)".Trim() }
    }

    It 'are one for each phase with a seed' {
        Get-Case @{ Seed = 2 } | Format-Case |
            Should -Be 'final None 0', 'final None 1', 'check KilledAtEnd 0', 'final KilledAtEnd 1', 'cleanup Repeated 0'
    }

    It 'are all covered by six seeds in a row' {
        $all = Get-Case | Format-Case | Sort-Object

        $all | Should -HaveCount 20
        7..12 | ForEach-Object { Get-Case @{ Seed = $_ } } | Where-Object Fault | Format-Case | Sort-Object -Unique |
            Should -Be $all
    }

    It 'always start from the active version, with the seed <_>' -ForEach 0, 1 {
        -join (Get-Case @{ Seed = $_ }).Way | Should -Match '^(01)+0?$'
    }

    It 'go back without a fault if there is no reverse hook, and leave out a phase without a hook' {
        Get-Case -HasHook { $args[0] -eq 'final' -and $args[1] -eq 0 } | Format-Case |
            Should -Be 'final None 0', 1, 'final KilledHalfway 0', 1, 'final KilledAtEnd 0', 1, 'final Repeated 0', 1
    }
}

Describe 'Invoke-VmTestClient' -Tag Unit {
    It 'sends requests to each host before and after the action, with the arguments and in the current folder' {
        $folder = [IO.Directory]::CreateDirectory("$TestDrive/a [folder]").FullName
        $request = { param($address, $number, $flag) sh -c 'echo "$1 $(cat "$2")" >>"$0"' $address $number $flag }
        Set-Content "$TestDrive/flag" before
        Push-Location -LiteralPath $folder
        try { $clients = Invoke-VmTestClient $hosts $request -ArgumentList ../flag -During { Set-Content ../flag after } }
        finally { Pop-Location }

        $clients.Name | Should -Be host-a, host-b
        foreach ($client in $clients) {
            $lines = Get-Content -LiteralPath "$folder/$($client.Address)"
            $lines[0], $lines[-1] | Should -Be '1 before', "$($client.Succeeded) after"
            $client.Acknowledged | Should -Be (1..$lines.Count)
            $client.Failed | Should -Be 0
        }
    }

    It 'counts a request as failed that <Case>' -ForEach @(
        @{ Case = 'throws'; Code = 'throw "no luck"'; Message = 'no luck' }
        @{ Case = 'writes an error'; Code = 'Write-Error "no luck"'; Message = 'no luck' }
        @{ Case = 'returns false'; Code = '$false'; Message = 'returned false' }
        @{ Case = 'breaks'; Code = 'break'; Message = 'break' }
        @{ Case = 'runs a failing program'; Code = 'sh -c "echo no luck >&2; exit 3"; true'; Message = '3*no luck' }
    ) {
        $request = [scriptblock]::Create("if (`$args[1] -eq 2) { $Code }")

        $client = Invoke-VmTestClient $hosts[0] $request -During {}

        $client.Failed | Should -Be 1
        $client.Errors | Should -BeLike "request 2 to host-a: *$Message*"
        $client.Acknowledged | Should -Not -Contain 2
    }

    It 'does not start the action if the first request fails' {
        { Invoke-VmTestClient $hosts { throw 'refused' } -During { New-Item "$TestDrive/started" } } |
            Should -Throw '*refused*' -ErrorId FirstRequestFailed
        "$TestDrive/started" | Should -Not -Exist
    }

    It 'reports a request that exits the client' {
        { Invoke-VmTestClient $hosts[0] { if ($args[1] -eq 2) { exit 1 } } -During {} } | Should -Throw -ErrorId ClientExited
    }

    It 'passes on the error of the action, and kills a request that hangs' {
        $file = "$TestDrive/pid"
        $request = { if ($args[1] -gt 1) { sh -c 'echo $$ >"$0.new"; mv "$0.new" "$0"; exec sleep 600' $args[2] } }
        $action = {
            Wait-Until { Test-Path $file } -Because 'the second request starts'
            throw 'the upgrade failed'
        }

        { Invoke-VmTestClient $hosts[0] $request -ArgumentList $file -During $action } | Should -Throw 'the upgrade failed'

        Wait-Until { -not (Test-Path "/proc/$(Get-Content $file)") } -Because 'the request is killed'
    }

    It 'gives up on a request that does not finish' {
        { Invoke-VmTestClient $hosts[0] { Start-Sleep 600 } -During {} -TimeoutSeconds 1 } | Should -Throw -ErrorId RequestTimeout
    }
}
