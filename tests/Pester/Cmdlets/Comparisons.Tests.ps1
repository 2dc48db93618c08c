# Compare-AppVersion and the preflight of Invoke-AppUpgrade -Compare. Long/Comparisons.Tests.ps1 has real shadows.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2
    $quick = @{ Application = 'shop'; Node = $nodes.name; DurationSec = 0; SampleTimeoutSec = 0; ErrorAction = 'Stop' }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Compare-AppVersion' -Tag Unit {
    BeforeEach { Reset-FakeNode $nodes; Set-FakeComparison $nodes }

    It 'adds the samples of the nodes, and sends them the ignore rules' {
        $result = Compare-AppVersion @quick -Ignore '$.now'

        $result.Verdict, $result.Compared, $result.InSync | Should -Be Same, 1200, $true
        (Get-FakeRequest $nodes -Changing).body | Should -Be '{"ignore":["$.now"]}', '{"ignore":["$.now"]}'
    }

    It 'names the field in its view, and keeps markup as text in its page' {
        $text = '"><script>alert(1)</script>'
        $example = @{ request = "GET /$text"; active = $text }
        Set-FakeComparison $nodes[1] -Comparison @{
            differing = 6; differences = @(@{ route = 'GET /orders/{id}'; field = '$.tax'; count = 6; examples = @($example) })
            noise = @(@{ route = $text; field = $text; reason = $text })
        }

        $result = Compare-AppVersion @quick -ReportPath "$TestDrive/comparison.html"

        $result | Out-String -Width 130 | Should -BeLike '*Different*6 of 1200*$.tax in GET /orders/{id}*'
        $page = Get-Content "$TestDrive/comparison.html" -Raw
        $page | Should -BeLike '*$.tax*&lt;script&gt;*'
        $page | Should -Not -BeLike '*<script*'
        $copy = [Management.Automation.PSSerializer]::Deserialize([Management.Automation.PSSerializer]::Serialize($result))
        $copy.Differences[0].Examples[0].Active | Should -Be $text
    }

    It 'is inconclusive if a shadow <Why>' -ForEach @(
        @{ Why = 'failed'; Change = @{ Shadow = @{}, @{ state = 'Failed'; failure = 'GuestFailed' } } }
        @{ Why = 'was removed or replaced'; Change = @{ Shadow = @{}, @{ id = 'b' } } }
        @{ Why = 'is out of sync'; Change = @{ Comparison = @{ droppedWrites = 1 } } }
    ) {
        Set-FakeComparison $nodes[1] @Change

        $result = Compare-AppVersion @quick -MinimumSample 1

        $result.Verdict, $result.InSync | Should -Be Inconclusive, $false
        $result.OutOfSync | Should -BeLike "$($nodes[1].name): the shadow $Why*"
    }

    It 'waits for a response that the shadow still owes' {
        $counts = '"shadowId":"a","version":"2.0","compared":600,"differences":[],"noise":[]'
        Set-FakeAnswer $nodes[1] 'GET /v1/comparisons/shop' "{$counts,`"pending`":1}", "{$counts,`"differing`":1}"

        (Compare-AppVersion @quick).Verdict | Should -Be Different
    }

    It 'rejects a malformed ignore rule' {
        { Compare-AppVersion @quick -Ignore 'GET /orders' } | Should -Throw '*names no field*'
    }

    It 'fails with <Id>' -ForEach @(
        @{ Id = 'ShadowNotFound'; Path = 'shadows'; Body = '[]'; Message = '*Publish-AppVersion -Shadow*' }
        @{ Id = 'ComparisonUnavailable'; Path = 'gateways'; Body = '[]'; Message = '*no HTTP gateway*' }
    ) {
        Set-FakeAnswer $nodes "GET /v1/$Path" $Body

        { Compare-AppVersion @quick } | Should -Throw $Message -ErrorId "$Id,*"
    }
}

Describe 'Invoke-AppUpgrade -Compare' -Tag Unit {
    BeforeAll {
        Set-FakeRollout $nodes
        $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
        $null = New-FakeDaemonFile "$folder/run"
        $null = New-AppRelease $folder web 2.0 run
    }

    It 'changes nothing if it cannot compare' {
        { Invoke-AppUpgrade $folder -Node $nodes.name -Compare } |
            Should -Throw '*HTTP gateway*' -ErrorId 'PreflightFailed,*'
        { Invoke-AppUpgrade $folder -Node $nodes.name -CompareSample 5 } | Should -Throw '*-CompareSample needs -Compare*'
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
    }
}
