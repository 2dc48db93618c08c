# A client that connects just before new connections are held.

BeforeAll {
    Write-Project 15 -Database 'ports: ["127.0.0.1:15432:5432"]'
    Start-Database
    Write-Project 18 -Database 'ports: ["127.0.0.1:15432:5432"]'
}

AfterAll { Remove-Project }

It 'lets it pass the proxy of Docker, and finish a short transaction' {
    # The suspended proxy has the client in its backlog until the hold has started.
    Set-Content "$($machine.Folder)/tmp/late.sh" @'
proxy=$(pgrep -x docker-proxy)
kill -STOP $proxy
docker run --rm --network host -e PGPASSWORD="$(cat password)" postgres:15 \
    psql -XAtq -h 127.0.0.1 -p 15432 -U shop -c 'INSERT INTO written SELECT FROM pg_sleep(0.4) RETURNING id' 2>&1 &
until ss -Htn state established 'sport = 15432' | grep -q .; do sleep 0.1; done
vmcompose upgrade --yes >/tmp/vmcompose.log 2>&1 &
until nft list tables | grep -q vmcompose; do sleep 0.01; done
sleep 0.1
kill -CONT $proxy
wait
'@

    Invoke-Project 'timeout 300 sh /tmp/late.sh' | Should -Be 1

    Get-Major | Should -Be 18
    Invoke-Query 'TABLE written' | Should -Be 1
}
