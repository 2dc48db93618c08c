# Commands that would otherwise succeed silently for an application that does not exist.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
}

AfterAll { Stop-FakeNode $node }

Describe 'On a node that runs shop 2.0' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $node
        Set-FakeAnswer $node 'GET /v1/node' (New-FakeNodeInfo)
        Set-FakeAnswer $node 'GET /v1/versions' '[{"application":"shop","version":"2.0","state":"Running"}]'
    }

    It 'Get-AppWrite <Application> <Version> warns "<Warning>"' -ForEach @(
        @{ Application = 'shop'; Version = '2.0'; Warning = '' }
        @{ Application = 'shop'; Version = '2.1'; Warning = '*does not know shop 2.1.' }
        @{ Application = 'shopp'; Version = '2.0'; Warning = "*does not know shopp 2.0. Did you mean 'shop'?" }
    ) {
        Set-FakeAnswer $node "GET /v1/writes/$Application/$Version" '{"items":[]}'
        Set-FakeAnswer $node "GET /v1/writes/$Application/$Version/gaps" '[]'

        "$(Get-AppWrite $Application $Version -Node $node.name -ErrorAction Stop 3>&1)" | Should -BeLike $Warning
    }

    It 'Set-AppGateway <Application> warns "<Warning>"' -ForEach @(
        @{ Application = 'shop'; Warning = '' }
        @{ Application = 'billing'; Warning = '' }
        @{ Application = 'shopp'; Warning = "*does not know 'shopp' yet. Did you mean 'shop'?" }
    ) {
        "$(Set-AppGateway $Application -Journal -Node $node.name -ErrorAction Stop 3>&1)" | Should -BeLike $Warning
    }
}
