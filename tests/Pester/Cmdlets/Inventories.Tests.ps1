# Inventories, tags, wildcards and node order. Ansible inventories are read by the real ansible-inventory.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Disconnect-VmNode *
    $nodes = Start-FakeNode -Name inv1, inv2, inv3 -NotConnected
    $ssh = @{ ConfigPath = $nodes[0].configPath }
    $file = "$TestDrive/hosts"
    Set-Content "$TestDrive/known" (Get-Content $nodes.knownHosts)
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Connect-VmNode' -Tag Unit {
    AfterEach { Disconnect-VmNode * }

    It 'reads a host list, from a file or the pipeline' {
        Set-Content $file '# fleet', '', 'root@inv2  ', " inv1:$($nodes[0].port) # primary", "`t"

        (Get-Content $file | Connect-VmNode @ssh -ErrorAction Stop).Name | Should -Be inv2, "inv1:$($nodes[0].port)"
        (Connect-VmNode -Inventory $file @ssh).Name | Should -Be inv2, "inv1:$($nodes[0].port)"
    }

    It 'reads CSV with empty cells and a <_> column, from a file or the pipeline' -ForEach HostName, Host {
        Set-Content $file "Name,$_,Port,User,KeyFile,Tags", 'a,inv1 ,,,,web;eu', ',,,,,', ',inv2, ,root', 'c,inv3,,stranger,,'

        foreach ($connect in { Import-Csv $file | Connect-VmNode @ssh }, { Connect-VmNode -Inventory $file @ssh }) {
            $ErrorActionPreference = 'Continue'
            $first, $second, $failure = & $connect 2>&1
            $first.Name, $second.Name | Should -Be a, inv2
            $first.Tags | Should -Be web, eu
            $failure.FullyQualifiedErrorId | Should -BeLike 'AuthenticationFailed,*'
            "$failure" | Should -BeLike '*stranger*'
        }
    }

    It 'reads exported nodes, from a file or the pipeline' {
        Connect-VmNode inv1 -Tag web, eu @ssh | Export-Csv $file
        $login = $ssh + @{ KeyFilePath = $nodes[0].keyFile; KnownHostsPath = "$TestDrive/known" }

        foreach ($connect in { Import-Csv $file | Connect-VmNode @login }, { Connect-VmNode -Inventory $file @login }) {
            Disconnect-VmNode *
            $again = & $connect
            $again.Name, $again.SshPort + $again.Tags | Should -Be inv1, $nodes[0].port, web, eu
        }
    }

    It 'connects to nothing if two hosts have one name' {
        Set-Content $file 'Name,HostName', 'a,inv1', 'A,inv2'

        Assert-OneError DuplicateNodeName Connect-VmNode { Import-Csv $file | Connect-VmNode @ssh }
        { Connect-VmNode -Inventory $file @ssh } | Should -Throw '*line 2*line 3*'
        Get-VmNode * | Should -BeNullOrEmpty
    }

    It 'keeps the settings and tags of listed hosts that are given again by name' {
        Set-Content $file 'Name,Host,User,Tags', 'a,inv1,,web', 'b,inv2,stranger,web'
        $null = Connect-VmNode -Inventory $file @ssh -ErrorAction SilentlyContinue

        $again = Connect-VmNode a, b -Tag canary -ErrorAction SilentlyContinue -ErrorVariable failures

        $again.Tags | Should -Be web, canary
        "$failures" | Should -BeLike '*stranger*'
    }

    It 'sorts the numbers in names by value' {
        Set-Content $file 'Name,Host', 'n10,inv1', 'n9,inv2'
        $null = Connect-VmNode -Inventory $file @ssh

        (Get-VmNode).Name | Should -Be n9, n10
    }

    It 'rejects a name with a line break' {
        Set-Content $file 'Name,Host', '"a', 'b",inv1'

        Assert-OneError InventoryInvalid Connect-VmNode { Connect-VmNode -Inventory $file @ssh }
    }

    It 'rejects a missing inventory and an empty argument' {
        Assert-OneError InventoryNotFound Connect-VmNode { Connect-VmNode -Inventory "$TestDrive/none" }
        Assert-OneError ParameterArgumentValidationError Connect-VmNode { Connect-VmNode inv1 -UserName '' @ssh }
    }
}

Describe 'Connect-VmNode with Ansible' -Tag Long {
    AfterEach { Disconnect-VmNode * }

    It 'reads an Ansible inventory with nested groups and group variables' {
        Set-Content $file '[web]', "w[1:2] ansible_port=$($nodes[0].port)", '[prod:children]', 'web', '[prod:vars]',
            'ansible_host=127.0.0.1', 'ansible_user=root', "ansible_ssh_private_key_file=$($nodes[0].keyFile)"

        $connected = Connect-VmNode -Inventory $file -UserName stranger -KnownHostsPath "$TestDrive/known" @ssh

        $connected.Name | Should -Be w1, w2
        $connected[0].Tags | Should -Be prod, web
    }

    It 'reads an Ansible inventory <Source> in <Encoding> with CRLF, and its variable folders' -ForEach @(
        @{ Source = 'file'; Encoding = 'utf8BOM' }
        @{ Source = 'folder'; Encoding = 'unicode' }
    ) {
        $folder = "$TestDrive/$Source"
        $null = New-Item -ItemType Directory "$folder/group_vars", "$folder/host_vars"
        Set-Content "$folder/hosts" "[web]`r`nw1`r`n" -Encoding $Encoding -NoNewline
        Set-Content "$folder/group_vars/web.yml" "ansible_host: inv2`r`n" -Encoding $Encoding -NoNewline
        Set-Content "$folder/host_vars/w1.yml" 'ansible_user: root'

        $connected = Connect-VmNode -Inventory ($Source -eq 'file' ? "$folder/hosts" : $folder) -UserName stranger @ssh

        $connected.Name, $connected.SshPort, "$($connected.Tags)" | Should -Be w1, $nodes[1].port, web
    }

    It 'fails if Ansible can read only a part of a folder' {
        $folder = New-Item -ItemType Directory "$TestDrive/parts"
        Set-Content "$folder/good" 'inv1'
        Set-Content "$folder/bad" '[web', 'inv2'

        Assert-OneError InventoryInvalid Connect-VmNode { Connect-VmNode -Inventory $folder @ssh }
    }
}

Describe 'A fleet with a host that cannot be connected' {
    BeforeAll {
        Set-Content $file 'Name,Host,User,Tags', 'inv1,,,web', 'inv2,,,web', 'inv3,,,db', 'down,inv1,stranger,db'
        $null = Connect-VmNode -Inventory $file @ssh -ErrorAction SilentlyContinue
        $folder = (New-Item -ItemType Directory "$TestDrive/release").FullName
        $null = New-FakeDaemonFile "$folder/run"
        $null = New-AppRelease $folder web 2.0 run
    }
    BeforeEach {
        Set-FakeRollout $nodes
        Set-FakeAnswer $nodes 'GET /v1/upgrades' (New-FakeList upgrades @{})
    }
    AfterAll { Disconnect-VmNode * }

    It 'is selected by wildcards and tags' -Tag Unit {
        (Get-AppUpgrade -Node inv3, inv*).Node | Should -Be inv3, inv1, inv2
        (Get-AppUpgrade -Tag w*).Node | Should -Be inv1, inv2
        (Get-VmNode -Tag web).Name | Should -Be inv1, inv2
        Assert-OneError AuthenticationFailed Get-AppUpgrade -Target down { Get-AppUpgrade -Tag db }
    }

    It 'is counted by Show-VmFleet' -Tag Unit {
        "$(Show-VmFleet -Once -ErrorAction SilentlyContinue)" | Should -BeLike '*of 4 nodes respond*'
    }

    It 'changes nothing if a selector matches nothing' -Tag Unit {
        foreach ($selection in @{ Node = 'inv*', 'x*' }, @{ Node = '*'; Tag = 'web', 'typo' }, @{ Node = 'inv1'; Tag = 'db' }) {
            Assert-OneError NoNodeMatches Publish-AppVersion { Publish-AppVersion $folder @selection }
        }
        Assert-OneError NoNodeMatches Get-VmNode { Get-VmNode -Tag web, typo | Publish-AppVersion $folder }
        Get-FakeRequest $nodes -Changing | Should -BeNullOrEmpty
    }

    It 'counts the host against the failure budget, and plans waves by tag' -Tag Long {
        { Invoke-AppUpgrade $folder } | Should -Throw '*unreachable: 1 of 4*'

        $plan = Invoke-InSession -ArgumentList $folder {
            Invoke-AppUpgrade $args[0] -Canary 0 -Wave db, web -FailureBudget 1 -WhatIf
        }

        "$($plan.Lines)" | Should -BeLike '*Wave*on inv3,*Wave*on inv1, inv2,*'
        (Invoke-AppUpgrade $folder -FailureBudget 1 -ObserveSec 0 3>$null 6>$null).State | Should -Be Completed
    }

    It 'outputs in node order although the first node responds last' -Tag Unit {
        Set-FakeAnswer $nodes[0] 'GET /v1/upgrades' (New-HeldAnswer (New-FakeList upgrades @{}))
        $running = Start-InSession { Get-AppUpgrade -ThrottleLimit 2 }
        Wait-Until { Get-FakeRequest $nodes[2] } -Because 'inv2 has finished and made room for inv3'

        Submit-HeldAnswer $nodes[0]

        $running.Result().Output.Node | Should -Be inv1, inv2, inv3
    }
}
