# The packages, installed outside the checkout: the module by an operator who is not root, and its companion by a team's CI.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Push-Location (Join-Path $PSScriptRoot '../../..')
    $out = Join-Path $PWD 'out'
    . ./scripts/build/Steps.ps1
    . ./scripts/build/Package.ps1

    # The operator can enter neither the test drive nor root's home, which has PowerShell.
    $folder = [IO.Directory]::CreateTempSubdirectory('vm-package-').FullName
    New-ModulePackage -Destination "$folder/repository"
    Copy-Item $PSHOME "$folder/pwsh" -Recurse
    $node = & (Get-RepositoryScript New-Testbed.ps1) -Name "package-$PID" -Nodes 1
    Copy-Item $node.KeyFile "$folder/key"
    Copy-Item $node.KnownHostsPath "$folder/known_hosts"
    chown -R nobody $folder
    # The tool manifest's pwsh runs on the SDK's newer runtime.
    $runtime = "DOTNET_ROOT=$env:DOTNET_ROOT", 'DOTNET_ROLL_FORWARD=Major'

    function Invoke-AsOperator([scriptblock] $Script) {
        $command = "`$ErrorActionPreference = 'Stop'; `$address = '$($node.Address)'; $Script"
        $output = setpriv --reuid=nobody --regid=nogroup --clear-groups env -i -C $folder HOME=$folder PATH=/usr/bin:/bin `
            NO_COLOR=1 $runtime "$folder/pwsh/pwsh" -NoProfile -NonInteractive -Command $command 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
        $output
    }
}

AfterAll {
    & (Get-RepositoryScript Remove-Testbed.ps1) -Name "package-$PID"
    Remove-Item $folder -Recurse -Force
    Pop-Location
}

Describe 'The package' -Tag Long {
    It 'has checksums that sha256sum accepts' {
        $files = Get-ChildItem "$folder/repository" -Name -Exclude SHA256SUMS

        $files | Should -Contain "VersionManager.Testbed.$(Get-ModuleVersion).nupkg"
        $files | Should -Contain "vmproxy_$(Get-ModuleVersion)_$(dpkg --print-architecture).deb"
        env -C "$folder/repository" sha256sum --check SHA256SUMS | Sort-Object |
            Should -Be ($files -replace '$', ': OK' | Sort-Object)
    }

    It 'has vmcompose, which needs no other file' {
        $program = "$folder/repository/vmcompose-linux-$((dpkg --print-architecture) -replace 'amd64', 'x64')"

        env -i -C / $program --version | Should -Be "vmcompose $(Get-ModuleVersion)"
    }

    It 'installs from a local repository, with its notices and the pages that messages cite' {
        $module = Invoke-AsOperator {
            Register-PSResourceRepository local "$HOME/repository" -Trusted
            Install-PSResource VersionManager -Repository local -Quiet
            (Get-Module VersionManager -ListAvailable).ModuleBase
        }

        $cited = git grep -ohE 'docs/[a-z/-]+\.md' -- 'src/*.cs' module | Sort-Object -Unique
        $recipes = (git ls-files module/recipes) -replace '^module/'
        $recipes | Should -Not -BeNullOrEmpty
        $others = 'LICENSE', 'docs/release.schema.json', 'samples/Django/README.md'
        foreach ($file in $others + $cited + $recipes) { "$module/$file" | Should -Exist }
        "$module/bin/$(Get-HostRuntime)/vmrecipe" | Should -Exist
        $deb = dpkg-deb --contents (Get-Item "$folder/repository/*_$(dpkg --print-architecture).deb")
        foreach ($file in @('copyright', 'THIRD-PARTY-NOTICES.txt') + $cited) {
            $deb -like "* ./usr/share/doc/vmproxy/$file" | Should -HaveCount 1 -Because $file
        }
        Get-Content "$module/THIRD-PARTY-NOTICES.txt" -Raw | Should -BeLike '*Npgsql*SSH.NET*NativeAOT*Apache License*'
    }

    It 'installs a node, and upgrades Redis with its data' {
        $null = Invoke-AsOperator {
            $null = Connect-VmNode $address -UserName root -KeyFilePath key -KnownHostsPath known_hosts | Install-VmNode
            foreach ($version in '1.0', '2.0') {
                $null = New-Item "$version/redis.conf" -Force -Value "protected-mode no`n"
                New-AppRelease $version cache $version -Recipe redis | Invoke-AppUpgrade -ObserveSec 0 -Retire
                redis-cli -h $address RPUSH written $version
            }
        }

        redis-cli -h $node.Address LRANGE written 0 -1 | Should -Be '1.0', '2.0'
        Get-ChildItem "$($node.Folder)/var/lib/vmproxy/releases/cache" -Name | Should -Be '2.0'
    }
}

Describe 'The companion package' -Tag Long {
    BeforeAll {
        # A runner has PowerShell, Pester and the team's repository.
        $runner = "$folder/runner"
        $modules = "$runner/.local/share/powershell/Modules"
        $installed = "$modules/VersionManager.Testbed/$(Get-ModuleVersion)"
        $null = New-Item $modules, "$runner/temp", "$runner/work/tests" -ItemType Directory
        Copy-Item "$out/modules/Pester" $modules -Recurse
        $workflow = Get-Content module/testbed/examples/upgrade-test.yml -Raw

        # Runs a step of the shipped workflow as GitHub does. This process is root already, and sudo would change HOME.
        function Invoke-WorkflowStep([string] $Name) {
            $step = [regex]::Match($workflow, "- name: $Name\n(?: {8}.*\n)*? {8}run: \|\n((?: {10}.*\n)+)")
            $step.Success | Should -BeTrue -Because "the workflow has the step '$Name'"
            $output = env -i -C "$runner/work" HOME=$runner "PATH=$folder/pwsh:/usr/sbin:/usr/bin:/sbin:/bin" NO_COLOR=1 `
                $runtime "RUNNER_TEMP=$runner/temp" "PACKAGES=file://$folder/repository" `
                bash -e -c ('sudo() { "$@"; }; ' + $step.Groups[1].Value) 2>&1
            $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
            $output
        }
    }

    It 'installs together with VersionManager, by the steps of the workflow' {
        $null = 'Download VersionManager', 'Install VersionManager' | ForEach-Object { Invoke-WorkflowStep $_ }

        "$modules/VersionManager/$(Get-ModuleVersion)/VersionManager.psd1" | Should -Exist
        "$installed/LICENSE" | Should -Exist
        Get-Content "$installed/examples/upgrade-test.yml" -Raw | Should -BeExactly $workflow
    }

    It 'runs the shipped example unchanged, and leaves only the logs' {
        Copy-Item "$installed/examples/Upgrade.Tests.ps1" "$runner/work/tests"

        $time = Measure-Command { $output = Invoke-WorkflowStep 'Test the upgrade' }

        Write-Host ('The example took {0:n1} s, from the start of PowerShell to its exit.' -f $time.TotalSeconds)
        "$output" | Should -BeLike '*Tests Passed: 1, Failed: 0, Skipped: 0*'
        $logs = Get-Item "$runner/work/testbed-logs/*"
        "$logs/n3/var/lib/vmproxy/guests/cache/2.0/log" | Should -FileContentMatch 'Ready to accept connections'
        "/tmp/vm-testbed-$($logs.Name)", "/run/netns/vmt-$($logs.Name)-*" | Should -Not -Exist
    }

    It 'exports only its commands, and tells a user who is not root what to do' {
        $exported, $failure = Invoke-AsOperator {
            Register-PSResourceRepository companion "$HOME/repository" -Trusted
            Install-PSResource VersionManager.Testbed -Repository companion -Quiet -WarningAction Ignore
            $module = Import-Module VersionManager.Testbed -PassThru
            $null = Test-ModuleManifest (Join-Path $module.ModuleBase VersionManager.Testbed.psd1)
            "$($module.ExportedCommands.Keys | Sort-Object)"
            try { Use-VmTestbed {} } catch { "$($_.FullyQualifiedErrorId): $_" }
        }

        -split $exported | Should -Be Get-VmTestbed, Invoke-VmTestbedCommand, Invoke-VmTestClient, New-VmTestbed,
            Remove-VmTestbed, Test-VmCutover, Use-VmTestbed, Wait-Until
        $failure | Should -BeLike 'RootRequired: *sudo*'
    }

    It 'has a workflow that actionlint accepts' {
        $actionlint = (Get-Command actionlint -CommandType Application -TotalCount 1 -ErrorAction Ignore)?.Path
        if (-not $actionlint) {
            if (-not (Get-Command micromamba -ErrorAction Ignore)) {
                throw 'This test needs actionlint on PATH, or micromamba to install it from conda-forge.'
            }
            scripts/cutover/install-conda-package.sh actionlint /opt/versionmanager-demo/actionlint
            $actionlint = '/opt/versionmanager-demo/actionlint/bin/actionlint'
        }

        $findings = $workflow | & $actionlint - 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($findings -join "`n")
        # Without shellcheck, actionlint would pass over the scripts in silence.
        "$($workflow.Replace('"$RUNNER_TEMP/packages"', '$RUNNER_TEMP') | & $actionlint -)" | Should -BeLike '*SC2086*'
    }
}

Describe 'Installing from the checkout' -Tag Long {
    It 'replaces an earlier installation, which PowerShell then finds by name' {
        $before, $env:XDG_DATA_HOME = $env:XDG_DATA_HOME, "$TestDrive/data"
        try {
            $null = New-Item "$(Install-BuiltModule)/stale"
            $target = Install-BuiltModule
            $companion, $found = & (Join-Path $PSHOME pwsh) -NoProfile -Command {
                (Import-Module VersionManager.Testbed -PassThru).ModuleBase
                (Get-Module VersionManager).ModuleBase
            }
        }
        finally {
            $env:XDG_DATA_HOME = $before
        }

        $found | Should -Be $target
        $target, $companion | Should -BeLike "$TestDrive/data/*"
        "$target/stale" | Should -Not -Exist
    }
}
