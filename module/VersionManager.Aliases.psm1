# An [Alias] attribute resolves by the bare name, so it would call PowerCLI's Get-VMGuest if that was imported later.
Set-Alias -Name Get-AppGuest -Value VersionManager\Get-VmGuest
Export-ModuleMember -Alias Get-AppGuest
