# The manual's links, and the pages that the source cites, work in the checkout and in each installed layout.

BeforeAll {
    $root = (Resolve-Path "$PSScriptRoot/../..").Path
    Push-Location -LiteralPath $root
    . ./scripts/build/Package.ps1

    function Get-DeadLink {
        param([string] $Folder, [string[]] $Page = (Get-ChildItem $Folder -Recurse -Filter *.md).FullName)
        $pages = [Collections.Generic.Dictionary[string, object]]::new()
        foreach ($path in $Page) { $pages[$path] = Read-ManualPage $path }
        foreach ($path in $Page) {
            foreach ($link in $pages[$path].Links) {
                $exists = $link.Target.StartsWith("$Folder/") -and [IO.Path]::Exists($link.Target)
                if (-not $exists -or ($link.Anchor -and $link.Anchor -cnotin $pages[$link.Target].Anchors)) {
                    "$([IO.Path]::GetRelativePath($Folder, $path)): $($link.Text)"
                }
            }
        }
    }

    # Lists the sources without Git, which a source archive lacks. Stored files cite the manuals of earlier releases.
    $skipped = 'bin', 'obj', 'out', '.git', 'node_modules', 'StoredFiles', 'Corpus' -replace '^', '--exclude-dir='
    $markdown = (grep -rl @skipped '--include=*.md' '^' .) -replace '^\./' | ForEach-Object { "$root/$_" }
    $cited = grep -rIohE @skipped '\bdocs/[A-Za-z0-9/-]+\.md' . | Sort-Object -Unique -CaseSensitive

    # Only the layout matters here, so empty files stand in for the build.
    Set-Variable out "$TestDrive/out"
    $null = New-Item "$out/module/VersionManager/empty", "$out/vmproxy", "$out/vmgateway", "$out/notices" -Force
}

AfterAll { Pop-Location }

Describe 'The link check' -Tag Unit {
    It 'reports missing files and anchors, and ignores code and URLs' {
        $folder = (New-Item "$TestDrive/pages" -ItemType Directory).FullName
        Set-Content "$folder/a.md" '# A', '[1](b.md#the-nodes-11-nat) [2](#a) `[3](code.md)` [4](https://example.com/x.md)'
        Set-Content "$folder/b.md" "# The node's 1:1 NAT", '[1](a.md#b) [2](c.md) ![3](d.png) [4](../out)'

        Get-DeadLink $folder | Should -Be 'b.md: a.md#b', 'b.md: c.md', 'b.md: d.png', 'b.md: ../out'
    }
}

Describe 'The manual in the checkout' -Tag Unit {
    It 'has no dead link' {
        $markdown | Should -Contain "$root/README.md"
        (Get-DeadLink $root $markdown) -join "`n" | Should -BeNullOrEmpty
    }

    It 'has every page that the source cites' {
        $cited | Should -Not -BeNullOrEmpty
        $cited | Where-Object { -not (Test-Path $_) } | Should -BeNullOrEmpty
    }

    It 'lists every page in an index' {
        $listed = Get-ChildItem docs -Recurse -Filter README.md | ForEach-Object { (Read-ManualPage $_.FullName).Links.Target }
        (Get-ChildItem docs/*/*.md).FullName | Where-Object { $_ -notin $listed } | Should -BeNullOrEmpty
    }
}

Describe 'The manual in <Layout>' -Tag Unit -ForEach @(
    @{ Layout = 'the module'; Path = 'module'; Install = { Copy-BuiltModule "$TestDrive/module" } }
    @{
        Layout = 'the Debian package'; Path = 'deb/usr/share/doc/vmproxy'
        Install = { Copy-DebianContent -Root "$TestDrive/deb" -Programs $out -Notices "$out/notices" }
    }
) {
    BeforeAll {
        & $Install
        $installed = "$TestDrive/$Path"
    }

    It 'has no dead link, and every page that the source cites' {
        (Get-DeadLink $installed) -join "`n" | Should -BeNullOrEmpty
        $cited | Where-Object { -not (Test-Path "$installed/$_") } | Should -BeNullOrEmpty
    }

    It 'has the ASP.NET Core sample without build output' {
        Get-ChildItem "$installed/samples/AspNetCore" -Recurse -Filter *.csproj | Should -Not -BeNullOrEmpty
        Get-ChildItem $installed -Recurse -Directory -Include bin, obj | Should -BeNullOrEmpty
    }
}
