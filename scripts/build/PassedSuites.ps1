# Remembers in out/passed which suites of the full tier have passed, and with which inputs. It uses build.ps1's $out.

# Reads what can change the result of a suite: the machine, its packages, and each file of the current folder.
function Get-TestInput {
    param([string] $Flavor)
    $generated = '.git', '.vs', '.vscode', '.idea', '.mypy_cache', '__pycache__', 'node_modules', 'bin', 'obj', 'out' |
        ForEach-Object { '-name', $_, '-o' }
    # Each line ends with a path: one has the mode and a link's target, and another the content's hash.
    $files = [string[]]@(find . '(' @generated -path ./bench/results -o -lname 'out/*' ')' -prune -o `
            '!' -type d -printf '%m %l %p\n' -type f -exec sha256sum '{}' +)
    if ($LASTEXITCODE -ne 0) { throw 'The files of the checkout cannot be read.' }
    [Array]::Sort($files, [StringComparer]::Ordinal)
    $machine = @(
        [Environment]::MachineName, (Get-Content /etc/machine-id -ErrorAction Ignore), (uname --kernel-release), (id --user)
        $Flavor, (dotnet --list-sdks), $PSVersionTable.PSVersion, [bool](Get-Command micromamba -ErrorAction Ignore)
        # These choose seeds, servers and programs.
        Get-ChildItem env:VM* | Where-Object Name -NE VM_STEP_LOG | Sort-Object Name | ForEach-Object { "$($_.Name)=$($_.Value)" }
    )
    $packages = @(if (Get-Command dpkg-query -ErrorAction Ignore) { dpkg-query --show })
    [pscustomobject]@{ Flavor = $Flavor; Machine = "$machine"; Packages = [string[]]$packages; Files = $files }
}

# A suite does not depend on the tests of other suites, and the server cases read no documentation.
function Get-SuiteInputHash {
    param([object] $Suite, [object] $TestInput)
    $isPester = [bool]$Suite.PesterTag
    $unrelated = $isPester ? ' \./tests/(Pester/.*\.Tests\.ps1$|[^/]+\.Tests/.*\.cs$)'
        : ' \./(docs/|[^/]+\.md$|tests/Pester/|tests/(?!ServerCases\.)[^/]+\.Tests/)'
    $own = $isPester ? (Get-FileHash -LiteralPath $Suite.PesterPath).Hash : ''
    $text = "$($TestInput.Machine) $own $($TestInput.Files -cnotmatch $unrelated)"
    [Convert]::ToHexString([Security.Cryptography.SHA256]::HashData([Text.Encoding]::UTF8.GetBytes($text)))
}

# Returns the result of a suite if it has passed with these inputs. Packages that were added since do not count.
function Get-PassedResult {
    param([object] $Suite, [object] $TestInput)
    $path = Join-Path $out "passed/$($Suite.Name).json"
    if (-not (Test-Path -LiteralPath $path)) { return }
    # A power cut can leave the file empty or truncated.
    try { $record = Get-Content -LiteralPath $path -Raw | ConvertFrom-Json } catch [ArgumentException] { return }
    if (-not $record -or $record.Inputs -ne (Get-SuiteInputHash $Suite $TestInput)) { return }
    if ([Collections.Generic.HashSet[string]]::new($TestInput.Packages).IsSupersetOf([string[]]$record.Packages)) {
        $record.Result
    }
}

# Runs the suites that have not passed with these inputs, and returns the results of all. Each pass is saved at once.
function Invoke-PendingSuite {
    param([object[]] $Suites, [object] $TestInput)
    $pending = @{}
    foreach ($suite in $Suites) {
        $result = Get-PassedResult $suite $TestInput
        if ($result) { $result } else { $pending[$suite.Name] = $suite }
    }
    [Console]::Error.WriteLine("$($Suites.Count - $pending.Count) of $($Suites.Count) suites have passed with the same inputs.")
    $folder = [IO.Directory]::CreateDirectory((Join-Path $out 'passed')).FullName
    Invoke-Suite @(Get-OrderedSuite @($pending.Values)) | ForEach-Object {
        $path = Join-Path $folder "$($_.Name).json"
        $inputs = Get-SuiteInputHash $pending[$_.Name] $TestInput
        # The suite has read the checkout as it was then, and somebody may have edited that since the start.
        if ($_.Failed -eq 0 -and $inputs -eq (Get-SuiteInputHash $pending[$_.Name] (Get-TestInput $TestInput.Flavor))) {
            @{ Inputs = $inputs; Packages = $TestInput.Packages; Result = $_ } | ConvertTo-Json -Depth 3 |
                Set-Content -LiteralPath $path
        }
        # Otherwise a return to earlier inputs would bring back a pass from before this failure.
        else { [IO.File]::Delete($path) }
        $_
    }
}
