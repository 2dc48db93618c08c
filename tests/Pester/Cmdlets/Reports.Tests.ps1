# Get-AppEvent and Export-VmReport. Long/ReportPage.Tests.ps1 opens the page in a browser.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $names = $nodes.name
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Get-AppHealth' -Tag Unit {
    It 'warns of a misspelt application' {
        Set-FakeHistory $nodes

        Get-AppHealth shpo, shopp -Node $names -WarningVariable warnings 3>$null | Should -BeNullOrEmpty

        "$warnings" | Should -BeLike "*'shpo'*'shopp'. Did you mean 'shop'?"
    }
}

Describe 'Get-AppEvent' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes; Set-FakeHistory $nodes }

    It 'merges, folds and filters' {
        $events = Get-AppEvent -Node $names

        $events | ForEach-Object { "$($_.Kind) $($_.Nodes.Count)" } | Should -Be 'Rollout 2', 'Canary 1', 'Gate 2', 'Rollout 2'
        $events[0].User | Should -Be deploy
        Get-AppEvent -Node $names -PerNode | Should -HaveCount 7
        (Get-AppEvent sh* 2.0 -Node $names -Last 2).Kind | Should -Be Gate, Rollout
        (Get-AppEvent -Node $names -Kind can*).Nodes | Should -Be $names[0]
        Get-AppEvent shop 1.0 -Node $names | Should -BeNullOrEmpty
    }

    It 'reads older pages until it has enough matches' {
        $pages = @(52..2 | ForEach-Object { @{ sequence = $_; kind = 'Crashed'; message = 'noise' } }),
            @(@{ sequence = 1; kind = 'Request'; message = 'wanted' })
        Set-FakeAnswer $nodes[0] 'GET /v1/events' ($pages | ForEach-Object { ConvertTo-Json $_ })

        (Get-AppEvent -Node $names[0] -Kind Request -Last 1).Message | Should -Be wanted
        Get-FakeRequest $nodes[0] -Like '*before=2&*' | Should -HaveCount 1
    }

    It 'takes -Since <_>' -ForEach '0.25d', '6h', '21600s', '(New-TimeSpan -Hours 6)', '([DateTime]::UtcNow.AddHours(-6))' {
        $null = & ([scriptblock]::Create("Get-AppEvent -Node $($names[0]) -Since $_"))

        $since = [uri]::UnescapeDataString((Get-FakeRequest $nodes[0] -Like '*since=*').line) -replace '.*since=|&.*'
        [math]::Round(([DateTimeOffset]::Now - [DateTimeOffset]$since).TotalHours, 1) | Should -Be 6
    }

    It 'refuses filters that would silently match the wrong events' {
        { Get-AppEvent -Since 5 } | Should -Throw '*neither a date nor an age*'
        { Get-AppEvent -RolloutId shop } | Should -Throw '*16 lowercase*'
    }

    It 'names an old daemon and lists the others' {
        Set-FakeAnswer $nodes[1] 'GET /v1/node' (New-FakeNodeInfo -Version 0.5.0)
        $null = Get-VmNode $names

        Get-AppEvent -Node $names -ErrorVariable failed -ErrorAction SilentlyContinue | Should -HaveCount 4
        $failed.FullyQualifiedErrorId | Should -BeLike 'CapabilityMissing,*'
    }
}

Describe 'Export-VmReport' -Tag Unit {
    BeforeEach {
        Set-FakeHistory $nodes -Text '"><script>alert(1)</script>'
        $path = "$TestDrive/$(New-Guid)/report [1].html"
    }

    It 'shows the outcome and numbers in any culture, and encodes text' {
        $culture = [cultureinfo]::CurrentCulture
        try {
            $german = $culture.Clone()
            $german.NumberFormat.NumberDecimalSeparator = ','
            [cultureinfo]::CurrentCulture = $german
            $page = [IO.File]::ReadAllText((Export-VmReport shop $path -Node $names))
        }
        finally { [cultureinfo]::CurrentCulture = $culture }

        $page | Should -BeLike '*Rolled back*&lt;script&gt;*1 of 2*<td>12.5%</td>*"New">12.5%*'
        $page | Should -Not -Match '<script|NaN|\d,\d+%|id="gaps"'
    }

    It 'says which member is missing' {
        Set-FakeAnswer $nodes[1] 'GET /v1/events' (New-DroppedAnswer)

        $null = Export-VmReport -Path $path -Node $names -WarningVariable warned 3>$null

        $warned | Should -HaveCount 1
        [IO.File]::ReadAllText($path) | Should -BeLike "*no data from these members: $($names[1]).*"
    }

    It 'reports on an earlier rollout whose record and measurements are gone' {
        foreach ($resource in 'rollouts', 'app-health') { Set-FakeAnswer $nodes "GET /v1/$resource" '[]' }

        $null = Export-VmReport shop $path -Node $names -RolloutId 0123456789abcdef

        [IO.File]::ReadAllText($path) | Should -BeLike '*Rolled back*no measurements*12.5%*'
    }

    It 'keeps an existing file when it fails' {
        $file = New-Item $path -Value earlier -Force

        Assert-OneError RolloutNotFound Export-VmReport { Export-VmReport shpo $path -Node $names }
        Assert-OneError ReportNotWritten Export-VmReport { Export-VmReport shop $path -Node $names -NoClobber }
        Assert-OneError ReportNotWritten Export-VmReport { Export-VmReport shop $file.DirectoryName -Node $names }
        Get-ChildItem $file.DirectoryName -Force | Get-Content | Should -Be earlier
    }
}
