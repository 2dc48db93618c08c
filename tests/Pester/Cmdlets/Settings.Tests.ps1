# Set-AppSetting, Get-AppSetting, Remove-AppSetting.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = Start-FakeNode
    $name = $node.name
    $secret = [Net.NetworkCredential]::new('', 'hunter2').SecurePassword
}

AfterAll { Stop-FakeNode $node }

Describe 'Settings' -Tag Unit {
    BeforeEach { Reset-FakeNode $node }

    It 'tells secrets from plain values by their type' {
        Set-AppSetting web EMPTY '' -Node $name
        Set-AppSetting web PORT 80 -Node $name
        Get-VmNode $name | Set-AppSetting web PASSWORD $secret

        (Get-FakeRequest $node -Changing).body | Should -Be @(
            '{"value":"","isSecret":false}', '{"value":"80","isSecret":false}', '{"value":"hunter2","isSecret":true}')
    }

    It 'keeps the secret out of its messages' {
        $text = Set-AppSetting web PASSWORD -Secret $secret -Node $name -Verbose *>&1 | Out-String

        $text | Should -Match 'the secret PASSWORD of web'
        $text | Should -Not -Match hunter2
    }

    It 'rejects <Call> without sending or quoting it' -ForEach @(
        @{ Call = { Set-AppSetting web PASSWORD=hunter2 x -Node $name }; Cause = 'letters' }
        @{ Call = { Set-AppSetting web PASSWORD -Value $secret -Node $name }; Cause = '-Secret' }
        @{ Call = { Set-AppSetting web PASSWORD -Secret hunter2 -Node $name }; Cause = 'SecureString' }
        @{ Call = { Set-AppSetting web PASSWORD ('hunter2' * 5000) -Node $name }; Cause = '32 KB' }
    ) {
        $raised = $Call | Should -Throw "*$Cause*" -PassThru

        "$raised" | Should -Not -Match hunter2
        Get-FakeRequest $node -Changing | Should -BeNullOrEmpty
    }

    It 'filters settings, marks secrets and pipes them to Remove-AppSetting' {
        $settings = @{ application = 'web'; name = 'DB_PASSWORD'; isSecret = $true }, @{ application = 'web'; name = 'ZONE' }
        Set-FakeAnswer $node 'GET /v1/settings' (ConvertTo-Json $settings)

        $found = Get-AppSetting web DB_* -Node $name
        $found | Remove-AppSetting -Force

        $found | Out-String | Should -Match 'DB_PASSWORD +\(secret\)'
        (Get-FakeRequest $node -Changing).line | Should -Be 'DELETE /v1/settings/web/DB_PASSWORD'
    }
}
