# The Debian package of the node programs. Dot-source it after Steps.ps1, in the checkout's root; it uses build.ps1's $out.

. (Join-Path $PSScriptRoot 'Manual.ps1')

# The built node programs: their folder, Debian architecture and the glibc version that they need.
function Get-NodeBuild {
    foreach ($folder in Get-Item (Join-Path $out 'vmproxy'), (Join-Path $out 'vmproxy-linux-*') -ErrorAction Ignore) {
        $headers = env LC_ALL=C readelf --file-header --version-info "$folder/vmproxy" "$folder/vmgateway" | Out-String
        if ($LASTEXITCODE -ne 0) { throw "readelf cannot read the node programs in $folder." }
        $architecture = switch -Regex ($headers) {
            'Machine: +AArch64' { 'arm64' }
            'Machine: .*X86-64' { 'amd64' }
        }
        if ($architecture -isnot [string]) { throw "The node programs in $folder are not both for amd64 or both for arm64." }
        $needs = [regex]::Matches($headers, 'Name: GLIBC_(\d+\.\d+)') | ForEach-Object { [version]$_.Groups[1].Value }
        @{ Folder = $folder.FullName; Architecture = $architecture; Glibc = $needs | Sort-Object | Select-Object -Last 1 }
    }
}

# Writes vmproxy_VERSION_ARCHITECTURE.deb into a folder.
function New-DebianPackage {
    param([hashtable] $Build, [string] $Version, [string] $Notices, [string] $Destination)
    $root = [IO.Directory]::CreateTempSubdirectory('vm-deb-').FullName
    try {
        $maintainer = "VersionManager contributors <$($env:DEBEMAIL ? $env:DEBEMAIL : 'nobody@versionmanager.invalid')>"
        Copy-DebianContent -Root $root -Programs $Build.Folder -Notices $Notices
        Write-DebianChangelog -Path "$root/usr/share/doc/vmproxy/changelog" -Version $Version -Maintainer $maintainer
        Write-DebianControl -Root $root -Field @{
            VERSION = $Version; ARCHITECTURE = $Build.Architecture; GLIBC = $Build.Glibc; MAINTAINER = $maintainer
        }
        Invoke-Step "Packing the .deb for $($Build.Architecture)" {
            # The modes must not depend on the umask. dpkg on Debian 11 cannot read zstd, which is Ubuntu's default.
            $compressor = $env:DPKG_DEB_COMPRESSOR_TYPE ?? 'xz'
            chmod -R 'u=rwX,go=rX,a-s' $root && chmod 755 $root/usr/bin/* $root/DEBIAN/p* &&
                dpkg-deb --root-owner-group "-Z$compressor" --build $root $Destination
        }
    }
    finally {
        Remove-Item -LiteralPath $root -Recurse -Force
    }
}

function Copy-DebianContent {
    param([string] $Root, [string] $Programs, [string] $Notices)
    $bin, $units, $doc, $overrides = 'usr/bin', 'lib/systemd/system', 'usr/share/doc/vmproxy', 'usr/share/lintian/overrides' |
        ForEach-Object { [IO.Directory]::CreateDirectory("$Root/$_").FullName }
    Copy-Item -LiteralPath "$Programs/vmproxy", "$Programs/vmgateway" -Destination $bin
    Copy-Item scripts/build/debian/*.service $units
    Copy-Item scripts/build/debian/lintian-overrides "$overrides/vmproxy"
    Copy-Manual -Destination $doc
    # Debian allows no executable files in a package's documentation.
    Get-ChildItem -LiteralPath $doc -Recurse -File -Force | ForEach-Object { $_.UnixFileMode = 'UserRead, UserWrite' }
    Copy-Item -LiteralPath $Notices -Destination $doc
    $others = '', "The programs contain third-party software. See $(Split-Path $Notices -Leaf) in this folder."
    (Get-Content LICENSE) + $others | Set-Content -LiteralPath "$doc/copyright"
}

function Write-DebianChangelog {
    param([string] $Path, [string] $Version, [string] $Maintainer)
    $time = $env:SOURCE_DATE_EPOCH ? [DateTimeOffset]::FromUnixTimeSeconds($env:SOURCE_DATE_EPOCH) : [DateTimeOffset]::UtcNow
    $date = $time.ToString('r') -replace 'GMT', '+0000'
    "vmproxy ($Version) unstable; urgency=medium", '', '  * See CHANGELOG.md.', '', " -- $Maintainer  $date" |
        Set-Content -LiteralPath $Path
    gzip -9 --no-name $Path
    if ($LASTEXITCODE -ne 0) { throw 'gzip cannot compress the changelog.' }
}

# Writes the folder DEBIAN, for the files that are in the root.
function Write-DebianControl {
    param([string] $Root, [hashtable] $Field)
    $files = Get-ChildItem -LiteralPath $Root -Recurse -File | Sort-Object FullName
    $values = $Field + @{ SIZE = [long](($files | Measure-Object Length -Sum).Sum / 1KB) }
    $folder = [IO.Directory]::CreateDirectory("$Root/DEBIAN").FullName
    (Get-Content scripts/build/debian/control) -replace '@([A-Z]+)@', { $values[$_.Groups[1].Value] } |
        Set-Content -LiteralPath "$folder/control"
    Copy-Item ('preinst', 'postinst', 'prerm', 'postrm' -replace '^', 'scripts/build/debian/') $folder
    # For dpkg --verify, which knows no other algorithm.
    $files | ForEach-Object { [IO.Path]::GetRelativePath($Root, $_.FullName) } |
        ForEach-Object { env -C $Root md5sum $_ } | Set-Content -LiteralPath "$folder/md5sums"
}
