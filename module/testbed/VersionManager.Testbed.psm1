# One file a concern. The functions in commands/ are the package's public interface.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
# The module checks exit codes itself, whatever the session prefers.
$PSNativeCommandUseErrorActionPreference = $false

foreach ($part in Get-ChildItem -LiteralPath $PSScriptRoot, (Join-Path $PSScriptRoot commands) -Filter *.ps1) { . $part.FullName }
