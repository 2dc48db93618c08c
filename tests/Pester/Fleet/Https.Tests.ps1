# HTTPS on a real host: certificates from openssl in certbot's layout, busybox as the application and curl as the client.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = (Get-TestFleet).Nodes[0]
    $folder = '/run/secure-certificates'
    $curl = "curl --silent --show-error --noproxy '*' --max-time 60 --cacert $folder/root.pem --resolve shop.test:7343:127.0.0.1"
    $https, $http = 'https://shop.test:7343/cgi-bin/who.sh', 'http://127.0.0.1:7380/cgi-bin/who.sh'

    $new = 'openssl req -x509 -nodes -days 2 -newkey'
    $ec = 'ec -pkeyopt ec_paramgen_curve:P-256'
    $leaf = '-CA issuer.pem -CAkey issuer.key -addext subjectAltName=DNS:shop.test -addext basicConstraints=CA:FALSE'
    $null = Invoke-TestNode 0 @"
set -e; umask 077; mkdir -p $folder/live; cd $folder
$new $ec -subj /CN=root -keyout root.key -out root.pem
$new $ec -subj /CN=issuer -keyout issuer.key -out issuer.pem -CA root.pem -CAkey root.key
$new rsa:2048 -subj /CN=first -keyout first.key -out first.pem $leaf
$new $ec -subj /CN=second -keyout second.key -out second.pem $leaf
tee -a first.pem second.pem <issuer.pem
ln -s ../first.pem live/fullchain.pem; ln -s ../first.key live/privkey.pem
"@
    $files = @{
        'run.sh'         = "#!/bin/sh`nexec busybox httpd -f -p 8000`n"
        'cgi-bin/who.sh' = "#!/bin/sh`nprintf 'Content-Type: text/plain\r\n\r\n'`n" +
        'echo $HTTP_X_FORWARDED_PROTO $HTTP_X_FORWARDED_FOR'
    }
    $with = @{ Start = 'run.sh'; Strategy = 'Single'; Gateway = @{ listen = 'tcp/7380'; upstream = 8000 } }
    Publish-TestVersion (New-TestRelease secure 1.0 -Files $files -With $with) -Application secure -Version 1.0 -Node $node
    $pair = @{ CertificatePath = "$folder/live/fullchain.pem"; KeyPath = "$folder/live/privkey.pem" }
    Set-AppGateway secure @pair -HttpsPort 7343 -Node $node -ErrorAction Stop

    function Get-ServedSubject {
        [regex]::Match((Invoke-TestNode 0 "$curl --verbose $https"), 'subject: CN=(\w+)').Groups[1].Value
    }
}

AfterAll { $null = Stop-AppVersion secure 1.0 -Node $node -DrainSec 0 -Force -Accept Access, Loss -WarningAction Ignore }

Describe 'HTTPS on a host' -Tag Integration {
    It 'serves HTTP/1.1 and HTTP/2 with the chain, beside the plain port' {
        foreach ($version in '1.1', '2') {
            Invoke-TestNode 0 "$curl --http$version --write-out '%{http_version}' $https" | Should -Be "https 127.0.0.1`n$version"
        }
        Invoke-TestNode 0 "$curl --header 'X-Forwarded-Proto: https' $http" | Should -Be 'http 127.0.0.1'
        { Invoke-TestNode 0 "$curl http://127.0.0.1:7343/" } | Should -Throw '*curl: (*'
        $gateway = Get-AppGateway secure -Node $node
        $gateway.State, $gateway.HttpsPort, $gateway.CertificateName | Should -Be Running, 7343, shop.test
    }

    It 'rejects a missing file and keeps the settings' {
        { Set-AppGateway secure -CertificatePath $folder/none.pem -Node $node -ErrorAction Stop } |
            Should -Throw "*$folder/none.pem does not exist*" -ErrorId 'InvalidRequest,*'
        (Get-AppGateway secure -Node $node).CertificatePath | Should -Be $pair.CertificatePath
    }

    It 'reports a half-renewed pair, and starts the next gateway with the last good one' {
        $null = Invoke-TestNode 0 "ln -sf ../second.pem $($pair.CertificatePath)"
        Wait-Until { (Get-AppGateway secure -Node $node).Reason -like '*privkey.pem does not have*' } -Because 'it is reported'
        Invoke-TestNode 0 'vmproxy status' | Should -BeLike '*privkey.pem does not have*'

        Set-AppGateway secure -TrustedProxy 127.0.0.0/8 -Node $node -ErrorAction Stop

        $request = "$curl --header 'X-Forwarded-For: 192.0.2.9' $https"
        Wait-Until { (Invoke-TestNode 0 $request) -eq 'https 192.0.2.9, 127.0.0.1' } -Because 'the proxy is trusted'
        Get-ServedSubject | Should -Be first
    }

    It 'reloads the renewed pair and keeps an open connection' {
        $log = "$folder/open.log"
        $requests = "$curl --no-buffer --rate 5/s --write-out '%{http_code} %{num_connects}\n' '${https}?[1-600]'"
        $client = Invoke-TestNode 0 "$requests >$log 2>&1 & echo `$!"
        function Get-Result { (Invoke-TestNode 0 "cat $log") -split "`n" -match '^(\d|curl)' }
        try {
            Wait-Until { @(Get-Result).Count -gt 0 } -Because 'the client has connected'
            $null = Invoke-TestNode 0 "ln -sf ../second.key $($pair.KeyPath)"
            Wait-Until { (Get-ServedSubject) -eq 'second' } -Because 'the certificate is reloaded'
            $count = @(Get-Result).Count
            Wait-Until { @(Get-Result).Count -gt $count + 1 } -Because 'the client continues'
        }
        finally { $null = Invoke-TestNode 0 "kill $client" }

        Get-Result | Get-Unique | Should -Be '200 1', '200 0'
        (Get-AppGateway secure -Node $node).Reason | Should -BeNullOrEmpty
    }

    It 'closes the port and deletes the copy of the key when disabled' {
        $copy = 'find /var/lib/vmproxy/gateway -name "secure.pem*" -printf "%u %m"'
        Invoke-TestNode 0 $copy | Should -Be 'vmgateway 600'

        Set-AppGateway secure -DisableHttps -TrustedProxy @() -Node $node -ErrorAction Stop

        Wait-Until { -not (Invoke-TestNode 0 'ss -Hltn sport = :7343') } -Because 'the port is closed'
        Invoke-TestNode 0 $copy | Should -BeNullOrEmpty
        Invoke-TestNode 0 "$curl --header 'X-Forwarded-For: 192.0.2.9' $http" | Should -Be 'http 127.0.0.1'
    }
}
