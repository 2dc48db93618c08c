# What New-AppRelease takes from a folder, and Test-AppRelease.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    foreach ($key in 'publisher', 'stranger') { & ssh-keygen -q -t ed25519 -N '' -f "$TestDrive/$key" }

    function Edit-Folder([string] $Command) { & env -C $folder sh -ec $Command }
    function Get-Manifest { Get-Content "$folder/release.json" -Raw | ConvertFrom-Json }
}

Describe 'A release folder' -Tag Unit {
    BeforeEach {
        $folder = [IO.Directory]::CreateDirectory("$TestDrive/$([guid]::NewGuid())").FullName
        Edit-Folder 'echo "#!/bin/sh" >run; chmod 755 run; echo one >data; ln -s run link; mkdir logs'
    }

    # .NET cannot delete a name that is not UTF-8.
    AfterEach { & rm -r $folder }

    Context 'New-AppRelease' {
        It 'keeps links and empty folders, and leaves out what is excluded' {
            Edit-Folder 'mkdir .git; touch .git/HEAD logs/a.log; mkfifo pipe; echo "*.log" >.releaseignore'

            $null = New-AppRelease $folder web 1.0 link -Exclude .git, pipe -WarningAction Stop

            (Get-Manifest).files.path | Should -Be data, run
            (Get-Manifest).links.target | Should -Be run
            (Get-Manifest).'$schema'.emptyFolders | Should -Be logs
        }

        It 'warns: <Text>' -ForEach @(
            @{ Change = 'mkdir .git; touch .git/HEAD; echo "!.git" >.releaseignore'; Text = "'.git'*-Exclude .git" }
            @{ Change = 'ln -s ../shared up'; Text = "'up'*outside the release" }
            @{ Change = 'ln -s "$PWD/data" here'; Text = "'here'*Make it relative" }
            @{ Change = 'printf "true\r\n" >other.sh'; Text = "'other.sh'*CRLF" }
        ) {
            Edit-Folder $Change

            New-AppRelease $folder web 1.0 run -WarningVariable warnings 3>$null | Should -HaveCount 1

            $warnings | Should -HaveCount 1
            "$warnings" | Should -BeLike "*$Text*"
        }

        It 'writes nothing after <Id>: <Text>' -ForEach @(
            @{ Change = 'sed -i "s/$/\r/" run'; Id = 'InvalidScript'; Text = "'run'*CRLF*hooks.health" }
            @{ Change = 'echo "[" >.releaseignore'; Id = 'InvalidExclusion'; Text = 'line 1' }
            @{ Change = 'touch "$(printf "K\366ln")"'; Id = 'UnsupportedFile'; Text = 'not UTF-8' }
            @{ Change = 'touch "$(printf "Icon\r")"'; Id = 'InvalidRelease'; Text = 'Icon*control characters' }
        ) {
            Edit-Folder $Change

            $raised = Assert-OneError $Id New-AppRelease -PassThru { New-AppRelease $folder web 1.0 /bin/true -HealthHook link }

            "$raised" | Should -BeLike "*$Text*"
            "$folder/release.json" | Should -Not -Exist
        }
    }

    Context 'Test-AppRelease' {
        BeforeEach { $release = New-AppRelease $folder web 1.0 link -SigningKey "$TestDrive/publisher" }

        It 'passes a release from the pipeline' {
            $checks = $release | Test-AppRelease -AllowedSigner "$TestDrive/publisher.pub" -ErrorAction Stop

            ($checks | Where-Object Passed).Check | Should -Be Manifest, Files, Content, Scripts, Signature
        }

        It 'reports <Check>: <Text>' -ForEach @(
            @{ Change = 'echo two >data'; Check = 'Files'; Text = "'data' has changed"; Usable = $false }
            @{ Change = 'rm data'; Check = 'Files'; Text = "'data' is missing"; Usable = $false }
            @{ Change = 'rm data; mkfifo data'; Check = 'Files'; Text = 'not a regular file'; Usable = $false }
            @{ Change = 'ln -sf data link'; Check = 'Files'; Text = "'link' is no longer"; Usable = $false }
            @{ Change = 'mkdir new; touch new/a new/b'; Check = 'Files'; Text = "'new' is not in"; Usable = $true }
            @{ Change = 'chmod 644 run'; Check = 'Files'; Text = 'will use 0755'; Usable = $true }
            @{ Change = 'sed -i "s/$/\r/" run'; Check = 'Scripts'; Text = 'CRLF*start'; Usable = $false }
            @{ Change = 'rm release.json; sed -i "s/$/\r/" run'; Check = 'Scripts'; Text = 'CRLF'; Usable = $false }
            @{ Change = 'sed -i s/web/shop/ release.json'; Check = 'Signature'; Text = 'does not match'; Usable = $false }
            @{ Change = 'truncate -s 3G release.json'; Check = 'Manifest'; Text = '32 MiB'; Usable = $false }
        ) {
            Edit-Folder $Change

            $found = Test-AppRelease $folder -ErrorAction SilentlyContinue -ErrorVariable raised | Where-Object Check -EQ $Check

            $found.Passed | Should -BeFalse
            $found.Detail | Should -BeLike "*$Text*"
            $raised.Count | Should -Be ($Usable ? 0 : 1)
            Test-AppRelease $folder -Quiet -ErrorAction Stop | Should -Be $Usable
        }

        It 'requires a signature by an allowed signer' {
            Test-AppRelease $folder -AllowedSigner "$TestDrive/stranger.pub" -Quiet | Should -BeFalse
            Remove-Item "$folder/release.json.sig"
            Test-AppRelease $folder -AllowedSigner "$TestDrive/publisher.pub" -Quiet | Should -BeFalse
            Test-AppRelease $folder -Quiet | Should -BeTrue
        }

        It 'stops a script at an expired release' {
            $null = New-AppRelease $folder web 1.0 run -Expires 2020-01-01 -Force

            { Test-AppRelease $folder -ErrorAction Stop } | Should -Throw '*expired*' -ErrorId 'ReleaseCheckFailed,*'
        }
    }
}
