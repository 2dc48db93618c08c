# The server's names in a client's /etc/hosts, between the restart and the switch.

AfterEach { Remove-Project }

# The container "early" leaves a free address below the database's. Too many reserved ones rule out a placeholder there.
It 'keeps <Pins> pinned lines after the restart, with <Reserved> reserved addresses' -ForEach @(
    @{ Reserved = 1; Pins = 1 }
    @{ Reserved = 40; Pins = 0 }
) {
    $auxiliary = (1..$Reserved | ForEach-Object { "host${_}: 10.99.0.$($_ + 1)" }) -join ', '
    $rest = @"
  early: { image: "postgres:15", entrypoint: [sleep, "1000"], stop_signal: SIGKILL, profiles: [early] }
  app: { image: "postgres:15", entrypoint: [sleep, "1000"], stop_signal: SIGKILL }
networks: { default: { ipam: { config: [{ subnet: 10.99.0.0/24, aux_addresses: { $auxiliary } }] } } }
"@
    Write-Project 15 -Rest $rest
    $null = Invoke-Project 'docker compose up -d early 2>&1'
    Start-Database
    $null = Invoke-Project 'docker compose up -d 2>&1; docker compose rm -sf early 2>&1'
    Write-Project 18 -Rest $rest

    Start-Suspended Copying 'upgrade --yes'

    Invoke-Project 'docker exec shop-app-1 grep -c vmcompose /etc/hosts || :' | Should -Be $Pins
    Invoke-Project 'docker exec shop-app-1 pg_isready -h db -t 30' | Should -BeLike '*accepting connections'
}
