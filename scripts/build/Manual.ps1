# The manual that the packages install. Dot-source it in the checkout's root.

# PowerShell ships Markdig for ConvertFrom-Markdown, which does not name headings as GitHub does.
Add-Type -AssemblyName Markdig.Signed

# Returns a Markdown file's anchors, and its links to local files. Takes and returns full paths.
function Read-ManualPage {
    param([string] $Path)
    $pipeline = [Markdig.MarkdownExtensions]::UseAutoIdentifiers([Markdig.MarkdownPipelineBuilder]::new(), 'GitHub').Build()
    $html = [Markdig.Markdown]::ToHtml([IO.File]::ReadAllText($Path), $pipeline)
    $links = foreach ($match in [regex]::Matches($html, ' (?:href|src)="(?!\w+:)([^"]+)"')) {
        $file, $anchor = [uri]::UnescapeDataString($match.Groups[1].Value) -split '#', 2
        $target = $file ? [IO.Path]::GetFullPath($file, [IO.Path]::GetDirectoryName($Path)) : $Path
        @{ Text = $match.Groups[1].Value; Target = $target; Anchor = $anchor }
    }
    @{ Links = @($links); Anchors = [regex]::Matches($html, ' id="([^"]+)"').ForEach({ $_.Groups[1].Value }) }
}

# Copies the manual, the guides' samples and everything that they link to, with the paths that they have in the checkout.
function Copy-Manual {
    param([string] $Destination)
    $start = 'README.md', 'docs', 'bench/results', 'samples/AspNetCore', 'samples/Django', 'samples/Programs'
    $pending = [Collections.Generic.Queue[string]]::new([string[]]$start.ForEach({ Join-Path $PWD.ProviderPath $_ }))
    $seen = [Collections.Generic.HashSet[string]]::new()
    while ($pending.Count) {
        $path = $pending.Dequeue()
        if (-not $seen.Add($path)) { continue }
        $relative = [IO.Path]::GetRelativePath($PWD.ProviderPath, $path)
        if ($relative.StartsWith('..')) { throw "The manual links to $path, which is outside the checkout." }
        if ([IO.Directory]::Exists($path)) {
            Get-ChildItem -LiteralPath $path -Force | Where-Object Name -NotIn bin, obj, node_modules, __pycache__, .gitignore |
                ForEach-Object { $pending.Enqueue($_.FullName) }
            continue
        }
        if (-not [IO.File]::Exists($path)) {
            Write-Warning "The manual refers to $relative, which does not exist."
            continue
        }
        $copy = [IO.FileInfo](Join-Path $Destination $relative)
        $copy.Directory.Create()
        [IO.File]::Copy($path, $copy.FullName)
        if ($path.EndsWith('.md')) { foreach ($link in (Read-ManualPage $path).Links) { $pending.Enqueue($link.Target) } }
    }
}
