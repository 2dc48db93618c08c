# Keeps a testbed's logs beyond its removal.

# Copies the logs of the hosts, daemons and guests to Destination/NAME. The copies get default modes, so that a CI step without
# root can upload them. Keys and application data are not copied.
function Save-TestbedLog {
    param([string] $Name, [string] $Destination)
    $folder = Get-TestbedFolder $Name
    if (-not (Test-Path $folder)) { return }
    $target = [IO.Directory]::CreateDirectory((Join-Path $Destination $Name)).FullName
    $logs = 'n[0-9]+/(init\.log|run/sshd\.log|var/log/.*|var/lib/vmproxy/(guests/[^/]+/[^/]+/log|gateway/[^/]+\.log))'
    Invoke-Tool env -C $folder find . -regextype posix-extended -type f -regex "\./$logs" -not -path '*/var/log/journal/*' `
        -exec cp --parents '--no-preserve=mode' -t $target '{}' +
    if (-not (Test-Path (Join-Path $folder systemd))) { return }
    foreach ($journal in Get-Item "$folder/n*/var/log/journal") {
        $text = Invoke-Tool journalctl --directory $journal.FullName --output short-iso-precise --no-hostname
        Set-Content -LiteralPath (Join-Path $target $journal.Parent.Parent.Parent.Name journal.log) -Value $text
    }
}
