# A project on 15 with writing clients, in another container and at a published port.

BeforeAll {
    # The container "early" leaves a free address below the database's, which Docker would give to its successor.
    function Write-Shop([string] $Tag, [string] $Mount) {
        Write-Project $Tag -Mount $Mount -Database @'
command: [postgres, -c, max_connections=150, -c, synchronous_commit=off, -c, 'cluster_name=$$(touch /tmp/x) "a"']
read_only: true
tmpfs: [/run/postgresql:uid=999]
ports: ["127.0.0.1:15432:5432"]
networks: [inner, default]
labels: { note: '$$(id) `id`' }
'@ -Rest @'
  early: { image: "postgres:15", entrypoint: [sleep, "1000"], networks: [inner], stop_signal: SIGKILL, profiles: [early] }
  app:
    image: postgres:15
    entrypoint: [writer]
    environment: &client { PGHOST: db, PGUSER: shop, PGPASSWORD: 'se''cret $$x "y' }
    networks: [inner]
    depends_on: { db: { condition: service_healthy } }
  outside:
    image: postgres:15
    entrypoint: [writer]
    environment: { <<: *client, PGHOST: 127.0.0.1, PGPORT: 15432 }
    network_mode: host
networks: { inner: { internal: true } }
'@
    }

    function Get-ClientLog { Invoke-Project 'docker logs shop-app-1; docker logs shop-outside-1' }

    function Wait-Write {
        foreach ($client in 'app', 'outside') {
            $count = "docker logs shop-$client-1 | grep -c '^open ok' || :"
            $before = [int](Invoke-Project $count)
            $null = Wait-Until -TimeoutSeconds 60 -Because "$client writes" { [int](Invoke-Project $count) -gt $before + 2 }
        }
    }

    # Runs vmcompose. Returns its output, after checking what clients have seen.
    function Assert-Step([string] $Arguments, [int] $Major, [int] $Pauses, [string] $Variables) {
        Wait-Write
        $before = @((Get-ClientLog) -match '^open failed').Count
        Invoke-Project "$Variables vmcompose $Arguments 2>&1"
        Wait-Write
        $log = Get-ClientLog
        # A session that outlasts the drain counts as an open connection. LateClient.ps1 tests the drain.
        $log -match '^new failed' -notmatch 'terminating connection due to administrator command' | Should -BeNullOrEmpty
        @($log -match '^open failed').Count - $before | Should -Be (2 * $Pauses)
        $stored = [Collections.Generic.HashSet[string]]::new([string[]](Invoke-Query 'TABLE written'))
        $acknowledged = $log -match ' ok ' -replace '.* '
        $acknowledged.Where({ -not $stored.Contains($_) }) | Should -BeNullOrEmpty
        @($acknowledged | Sort-Object -Unique).Count | Should -Be $acknowledged.Count
        Get-Major | Should -Be $Major
        Invoke-Query 'TABLE cache; SHOW max_connections; SHOW work_mem' | Should -Be 7, 150, '9MB'
        Invoke-Project 'docker compose exec -T db pg_dump -U shop shop' |
            Where-Object { $_ -match 'vmproxy|^COPY public.words' } | Should -Be 'COPY public.words (word) FROM stdin;'
    }

    Write-Shop 15
    $null = Invoke-Project 'docker compose up -d early 2>&1'
    Start-Database
    $null = Invoke-Query "ALTER SYSTEM SET work_mem = '9MB'; SELECT pg_reload_conf()"
    $null = Invoke-Project 'docker compose up -d 2>&1; docker compose rm -sf early 2>&1'
}

AfterAll { Remove-Project }
