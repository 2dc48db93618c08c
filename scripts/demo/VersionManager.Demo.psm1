# The demos, which each take an application from 1.0 to 2.0 on a testbed and return a summary, and the paper's evaluation.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
foreach ($part in Get-ChildItem $PSScriptRoot -Filter '*.ps1') { . $part.FullName }
