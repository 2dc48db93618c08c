# Switch-AppVersion for a clustered application: the coordinator, and excluding and including members.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Count 2

    function Get-Switch([object[]] $Node = $nodes) {
        Get-FakeRequest $Node -Like 'POST */switch' | ForEach-Object { ConvertFrom-Json $_.body }
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Switch-AppVersion in a cluster' -Tag Unit {
    BeforeEach {
        Reset-FakeNode $nodes
        Set-FakeCutover $nodes -Clustered
        $null = Connect-VmNode $nodes.name -ConfigPath $nodes[0].configPath
    }

    It 'sends one request that lists all nodes' {
        @($nodes.name | Switch-AppVersion web).Count | Should -Be 1
        (Get-Switch).members | Should -Be 192.0.2.1, 192.0.2.2
    }

    It 'excludes a member by <_> without contacting it' -ForEach 'name', 'object', 'address' {
        $member = @{ name = $nodes[0].name; object = Get-VmNode $nodes[0].name; address = '192.0.2.1' }[$_]
        Reset-FakeNode $nodes[0]

        $null = $nodes.name | Switch-AppVersion web -Exclude $member -Confirm:$false -WarningAction Ignore

        (Get-Switch $nodes[1]).exclude | Should -Be 192.0.2.1
        Get-FakeRequest $nodes[0] | Should -BeNullOrEmpty
    }

    It 'asks before excluding, and states the risk' {
        $result = Invoke-InSession -Answer No -ArgumentList (, $nodes.name) {
            param($names) $names | Switch-AppVersion web -Exclude $names[1]
        }
        $result.Questions | Should -BeLike '*only partitioned, or whose daemon alone is down, is unsafe*'
        Get-Switch | Should -BeNullOrEmpty
    }

    It 'includes a member at the active version, through another member' {
        Set-FakeCutover $nodes -Clustered -To '1.0' -Before @{ excluded = @('192.0.2.1') }
        $null = $nodes.name | Switch-AppVersion web -Include $nodes[0].name

        $request = Get-Switch $nodes[1]
        $request.version, $request.include[0] | Should -Be '1.0', 192.0.2.1
    }

    It 'needs a node that is not excluded' {
        Set-FakeCutover $nodes -Clustered -Before @{ excluded = @('192.0.2.1') }
        $name = $nodes[0].name
        Assert-OneError CutoverBlocked Switch-AppVersion { Switch-AppVersion web -Node $name -Include $name }
        Assert-OneError CutoverBlocked Switch-AppVersion { Switch-AppVersion web -Node $name -Exclude $name }
    }

    Context 'with a member that this session never reached' {
        BeforeAll {
            $homeBefore, $env:HOME = $env:HOME, "$TestDrive"
            # The host key is unknown there, so connecting fails.
            $config = "Host down`nHostName 192.0.2.2`nHost stranger`nHostName 127.0.0.1`nPort $($nodes[1].port)`n"
            $null = New-Item "$TestDrive/.ssh/config" -Value $config -Force
        }
        AfterAll { $env:HOME = $homeBefore }

        It 'finds its address in ssh_config' {
            $null = Switch-AppVersion web -Node $nodes[0].name -Exclude down -Force -WarningAction Ignore
            (Get-Switch).exclude | Should -Be 192.0.2.2
        }

        It 'lists the members if the name matches none' {
            $failure = Assert-OneError MemberNotFound Switch-AppVersion -PassThru {
                Switch-AppVersion web -Node $nodes[0].name -Exclude stranger -Force
            }
            "$failure" | Should -BeLike '*192.0.2.1, 192.0.2.2*'
        }
    }
}
