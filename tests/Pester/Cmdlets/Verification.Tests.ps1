# What the cmdlets show of the comparisons between a copy and its source, and Compare-AppVersion -Data.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $node = $nodes[0]
    $compare = 'POST /v1/traffic/web/compare'
    $records = @(
        New-FakeVerification @{ phase = 'precopy'; repaired = @('shop.a', 'shop.b'); notCompared = @('shop.c: busy', '7 more') }
        New-FakeVerification @{ phase = 'final'; objects = 1; items = 5 }
    )
    $summary = '1,000,000 items in 42 objects, partly verified, 2 repaired, 8 not compared.'

    function Set-Outcome([hashtable] $Cutover, [string] $Active = '2.0') {
        Set-FakeCutover $node -After (New-FakeList traffic @{ active = $Active; cutover = New-FakeCutover $Cutover })
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'The result of a cutover' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes }

    It 'does not count what a waiting copy has left for the pause' {
        Set-Outcome @{ verification = (New-FakeVerification @{ phase = 'waiting'; notCompared = @('v: later') }), $records[1] }

        "$(Switch-AppVersion web -Node $node.name | Format-AtWidth 100)" | Should -BeLike '*100% verified.*'
    }

    It 'has the records, a summary and a warning about repairs, also in a file' {
        Set-Outcome @{ verification = $records }

        $result = Switch-AppVersion web -Node $node.name -WarningVariable warned 3>$null

        "$warned" | Should -BeLike '*192.0.2.1*repaired: shop.a, shop.b'
        "$($result | Format-AtWidth 100)" | Should -BeLike "*Verification: $summary*"
        "$($result.Verification | Format-AtWidth 120)" | Should -Match 'precopy +42 +1,000,000 +partial rows.*Repaired: shop.a'
        $result, (Get-AppTraffic web -Node $node.name) | Export-Clixml "$TestDrive/kept.xml"
        $kept, $traffic = Import-Clixml "$TestDrive/kept.xml"
        foreach ($copy in $kept, $traffic.Cutover, ($result | ConvertTo-Json -Depth 3 | ConvertFrom-Json)) {
            $copy.Verification.Phase | Should -Be precopy, final
            $copy.Verification[0].Repaired | Should -Be shop.a, shop.b
        }
        $kept.Verification | Format-AtWidth 120 | Should -Be ($result.Verification | Format-AtWidth 120)
    }

    It 'says <Text>' -ForEach @{ Reported = @(); Text = 'Nothing was compared' }, @{ Reported = $null; Text = 'Unknown' } {
        Set-Outcome @{ verification = $Reported }
        $result = Switch-AppVersion web -Node $node.name
        $result.Verification.Count | Should -Be 0
        "$($result | Format-AtWidth 80)" | Should -BeLike "*Verification: $Text.*"
    }

    It 'warns about repairs also if it is aborted' {
        Set-Outcome @{ verification = $records; state = 'Aborted' } -Active 1.0
        Switch-AppVersion web -Node $node.name -WarningVariable warned -ErrorVariable failed -ErrorAction SilentlyContinue 3>$null
        $failed.FullyQualifiedErrorId | Should -BeLike 'CutoverAborted,*'
        "$warned" | Should -BeLike '*repaired: shop.a, shop.b'
    }

    It 'is returned by Undo-AppUpgrade' {
        $back = New-FakeCutover @{ from = '2.0'; to = '1.0'; verification = $records }
        Set-FakeCutover $node -From 2.0 -To 1.0 -After (New-FakeList traffic @{ active = '1.0'; cutover = $back })
        Set-FakeAnswer $node 'POST /v1/versions/web/rollback' '{"application":"web","from":"2.0","to":"1.0"}'

        $result = Undo-AppUpgrade web 2.0 -Node $node.name -Force -WarningVariable warned 3>$null

        $result.Verification.Phase | Should -Be precopy, final
        "$warned" | Should -BeLike '*repaired: shop.a, shop.b*'
        "$($result | Format-AtWidth 160)" | Should -BeLike "*$summary*"
    }
}

Describe 'Get-AppTraffic' -Tag Unit {
    It 'shows how far the copy is verified' {
        Reset-FakeNode $node
        $record = New-FakeVerification @{ coverage = 0.9999 }
        Set-FakeCutover $node -Before @{ rollbackReady = $false; verification = $record; cutover = New-FakeCutover }
        "$(Get-AppTraffic web -Node $node.name | Format-AtWidth 120)" | Should -BeLike '*Rollback not ready. 99.9% verified.*'
    }
}

Describe 'Compare-AppVersion -Data' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes
    }

    It 'returns each record, and an error for a difference' {
        Set-FakeAnswer $node $compare (ConvertTo-Json (New-FakeVerification @{ differences = @('shop.a') }))

        $results = Compare-AppVersion web -Data -Node $nodes.name -ErrorVariable failed -ErrorAction SilentlyContinue

        $results.Node | Should -Be $nodes.name
        $results[0].Differences | Should -Be shop.a
        $failed.FullyQualifiedErrorId | Should -BeLike 'CopyDiffers,*'
        $failed.TargetObject | Should -Be $node.name
        "$failed" | Should -BeLike '*shop.a*'
    }

    It 'warns about repairs and an incomplete comparison' {
        Set-FakeAnswer $node $compare (ConvertTo-Json (New-FakeVerification @{ coverage = 0.4; repaired = @('shop.a') }))
        $null = Compare-AppVersion web -Data -Node $node.name -WarningVariable warned -ErrorAction Stop 3>$null
        "$warned" | Should -BeLike '*repaired: shop.a*only 40%*'
    }

    It 'fails on a node that compares nothing, unless another member of its cluster does: <_>' -ForEach $false, $true {
        Set-FakeCutover $nodes -Clustered:$_
        Set-FakeAnswer $node $compare (New-FakeProblem ComparisonUnavailable 'It reported no comparison.')

        $results = Compare-AppVersion web -Data -Node $nodes.name -WarningVariable warned -ErrorVariable failed `
            -ErrorAction SilentlyContinue 3>$null

        $results.Node | Should -Be $nodes[1].name
        "$($_ ? $warned : $failed)" | Should -BeLike '*reported no comparison*'
        $_ ? $failed : $warned | Should -BeNullOrEmpty
    }

    It 'fails for an unknown application' {
        { Compare-AppVersion other -Data -Node $node.name -ErrorAction Stop } | Should -Throw -ErrorId 'ComparisonUnavailable,*'
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }

    It 'shows progress, and stops at Ctrl-C' {
        $comparing = New-FakeList traffic @{ comparisonStatus = 'table t'; comparisonProgress = 0.5 }
        Set-FakeAnswer $node 'GET /v1/traffic' $comparing, $comparing, (New-HeldAnswer)
        Set-FakeAnswer $node $compare (New-HeldAnswer)

        $running = Start-InSession { param($name) Compare-AppVersion web -Data -Node $name } -ArgumentList $node.name
        Wait-Until { 'table t' -in $running.Shell.Streams.Progress.StatusDescription } -Because 'the progress is to be shown'
        $running.Stop()

        $running.Result().State | Should -Be Stopped
    }
}

Describe 'Sync-AppVersion -Data' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes }

    It 'returns while the rebuild runs, and shows its progress' {
        Set-FakeCutover $node
        $rebuilding = @{ rollbackReady = $false; isRebuilding = $true; rollbackStatus = 'Rebuilding 1.0: Starting' }
        $traffic = (New-FakeList traffic ($rebuilding + @{ cutover = New-FakeCutover }) | ConvertFrom-Json).items[0]
        Set-FakeAnswer $node 'POST /v1/traffic/web/rebuild' (ConvertTo-Json $traffic)

        "$(Sync-AppVersion web 1.0 -Data -Node $node.name | Format-AtWidth 120)" | Should -BeLike '*Rebuilding 1.0: Starting*'
    }

    It 'takes no source' {
        { Sync-AppVersion web 1.0 -Data -Source 192.0.2.2 -Node $node.name } | Should -Throw '*takes no -Source*'
    }
}
