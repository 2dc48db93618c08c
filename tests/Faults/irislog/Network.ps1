# Garbage at a node's ports, a firewall that forgets everything, and a link that loses packets.

$script:faults['overlay-flooded'] = @{
    Inject = {
        param($Fleet, $Run, $Strike)
        $at = "$($Strike.Node.Address)/7077"
        Send-Garbage -Target "/dev/tcp/$at" -Seed $Strike.Value
        Invoke-Tool bash -c "dd if=/dev/urandom bs=$(1 + $Strike.Value % 1400) count=20000 status=none >/dev/udp/$at"
    }
}
$script:faults['gateway-flooded'] = @{
    Inject = { param($Fleet, $Run, $Strike) Send-Garbage -Target "/dev/tcp/$($Strike.Node.Address)/8021" -Seed $Strike.Value }
}
# From a guest, which alone can reach its API.
$script:faults['guest-api-flooded'] = @{
    Inject = {
        param($Fleet, $Run, $Strike)
        $guest = Get-NodeProcess $Strike.Node | Where-Object Line -Match $script:roles.guest | Select-Object -First 1
        if ($guest) { Send-Garbage -Target /dev/tcp/169.254.77.1/7078 -Seed $Strike.Value -Guest $guest.Id }
    }
}
$script:faults['rules-flushed'] = $script:nodeFaults['rules-flushed'] + @{ Away = $true; Loses = $true; Hold = { 1000 } }

$script:faults['link-bad'] = @{
    Inject = {
        param($Fleet, $Run, $Strike)
        Set-TestbedLink -Testbed $Strike.Node.Testbed -Node (Split-Path $Strike.Node.Folder -Leaf) `
            -DelayMilliseconds 50 -MegabitsPerSecond 10 -LossPercent 5
        Start-Sleep -Seconds 4
    }
    Heal   = {
        param($Fleet, $Run, $Strike)
        Reset-TestbedLink -Testbed $Strike.Node.Testbed -Node (Split-Path $Strike.Node.Folder -Leaf)
    }
}

# Opens 200 connections, sends garbage in each, half of it after the beginning of something valid, and leaves them open for a
# second.
function Send-Garbage {
    param([string] $Target, [int] $Seed, [int] $Guest)
    $begin = '', '\r\n\r\n\0\r\nQUIT\n\x21\x11\xff\xff', 'GET / HTTP/1.1\r\nX: ',
        'POST /v1/ports HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n'
    $garbage = "{ printf '$($begin[$Seed % $begin.Count])'; head -c $(1 + $Seed % 50000) /dev/urandom; }"
    $script = "for n in {1..200}; do { exec {f}<>$Target; } 2>/dev/null || continue; " +
        "$garbage >&`$f 2>/dev/null; done; sleep 1"
    if ($Guest) { Invoke-Tool nsenter --net=/proc/$Guest/ns/net bash -c $script } else { Invoke-Tool bash -c $script }
}
