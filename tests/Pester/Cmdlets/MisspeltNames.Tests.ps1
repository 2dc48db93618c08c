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

Describe 'A filter' -Tag Unit {
    BeforeAll {
        Reset-FakeNode $node
        Set-FakeHistory $node
        Set-FakeAnswer $node 'GET /v1/node' (New-FakeNodeInfo)
        Set-FakeAnswer $node 'GET /v1/events' '[]'
        Set-FakeAnswer $node 'GET /v1/guests/shop/2.0/log' ''
        Set-FakeAnswer $node 'GET /v1/ports' (New-FakeList ports @{ application = 'shop' })
        Set-FakeAnswer $node 'GET /v1/settings' '[{"application":"shop","name":"LOG_LEVEL","value":"debug"}]'
    }

    It 'in <Command> warns "<Warning>"' -ForEach @(
        @{ Command = 'Get-VmLog shop'; Warning = '' }
        @{ Command = 'Get-VmLog shopp'; Warning = "*'shopp'*Did you mean 'shop'?" }
        @{ Command = 'Get-VmLog billing'; Warning = "*'billing'*Known applications: shop." }
        @{ Command = 'Get-AppEvent -Kind crashed, Can*'; Warning = '' }
        @{ Command = 'Get-AppEvent -Kind Gate, Crash'; Warning = "*'Crash'. Did you mean 'Crashed'?" }
        @{ Command = 'Get-AppEvent -Kind Error'; Warning = "*'Error'. The kinds are Canary, *" }
        @{ Command = 'Get-AppEvent shop'; Warning = '' }
        @{ Command = 'Get-AppEvent shopp'; Warning = "*'shopp'. Did you mean 'shop'?" }
        @{ Command = 'Get-AppVersion shopp'; Warning = "*'shopp'. Did you mean 'shop'?" }
        @{ Command = 'Get-AppVersion SHOP, billing'; Warning = '' }
        @{ Command = 'Get-VmPort shopp'; Warning = "*'shopp'. Did you mean 'shop'?" }
        @{ Command = 'Get-AppSetting shop LOGLEVEL'; Warning = "*'LOGLEVEL'. Did you mean 'LOG_LEVEL'?" }
        @{ Command = 'Get-AppHealth shopp'; Warning = "No node reports on 'shopp'. Did you mean 'shop'?" }
    ) {
        $null = & ([scriptblock]::Create("$Command -Node $($node.name) -ErrorAction Stop -WarningVariable script:said")) 3>$null

        "$script:said" | Should -BeLike $Warning
    }
}
