# Export-AppVersion on fake nodes.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
}

AfterAll { Stop-FakeNode $node }

Describe 'Export-AppVersion' -Tag Unit {
    It 'fails if the recipe could not clean up' {
        Set-FakeHandover $node shop
        $done = @{ id = 'a'; application = 'shop'; version = '2.0'; kind = 'Export'; state = 'Succeeded' }
        $done.warnings = @("The recipe's step 'finish-export' failed with status 1: Drop the accounts yourself.")
        Set-FakeAnswer $node 'POST /v1/handovers/shop' (ConvertTo-Json $done)

        { Export-AppVersion shop -Node $node.name -Force -ErrorAction Stop 6>$null } |
            Should -Throw '*exported, but not cleaned up*Drop the accounts*' -ErrorId 'HandoverFailed*'
    }
}
