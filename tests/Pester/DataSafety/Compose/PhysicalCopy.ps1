# A large server's files are copied and converted, instead of dumped. The option stands in for the size.

. "$PSScriptRoot/Clients.ps1"

It 'upgrades a copy of the files, and goes back in one pause' {
    $listFile = "SELECT pg_relation_filenode('words')"
    $file = Invoke-Query "VACUUM FULL words; $listFile"
    Write-Shop 18

    $null = Assert-Step 'upgrade --yes' -Major 18 -Pauses 2 -Variables POSTGRES_COPY_METHOD=physical

    Invoke-Query $listFile | Should -Be $file
    Wait-Follower
    Write-Shop 15
    "$(Assert-Step 'upgrade --yes' -Major 15 -Pauses 1)" | Should -Not -Match 'copies everything'
    Get-Remnant | Should -BeNullOrEmpty
}
