# Gives fake nodes a journal with one write of version 2.0, which a repair fixes.
function Set-FakeJournal {
    param([Parameter(Mandatory)] $Node, [Parameter(Mandatory)] [string] $Application)
    $path = "/v1/writes/$Application/2.0"
    $message = @{ headers = @{}; body = '{"tax":0}'; bodyState = 'Complete' }
    $write = @{
        id = 'a'; sequence = 3; time = '2026-01-01T00:00:00Z'; version = '2.0'; versions = , '2.0'; outcome = 'Committed'
        status = 201; method = 'POST'; target = '/orders'; request = $message; response = $message; repaired = $false
    }
    Set-FakeAnswer $Node 'GET /v1/node' (New-FakeNodeInfo)
    Set-FakeAnswer $Node "GET $path" (ConvertTo-Json @{ items = , $write } -Depth 5)
    Set-FakeAnswer $Node "GET $path/gaps" '[]'
    Set-FakeAnswer $Node "POST $path/plan" '{"hookVersion":"1.0","repaired":0,"alreadyRepaired":0,"remaining":1,"gaps":[]}'
    Set-FakeAnswer $Node "POST $path/repairs" '{"hookVersion":"1.0","repaired":1,"alreadyRepaired":0,"remaining":0,"gaps":[]}'
}
