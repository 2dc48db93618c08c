# Divides the suites of Suites.ps1 between CI and the full tier. CI also runs every suite of the test task.

# Opens the data that every release has stored.
$script:CiClass = 'ServerCases.Compatibility.StoredData'

# What CI runs after the test task: the parts of scenarios that have the Pester tag CI, and one class of server cases.
function Get-CiDataSuite {
    Get-FileSuite CI
    Get-ServerSuite '-trait-', 'Servers=Debian' | Where-Object Name -EQ $script:CiClass
}

# Everything else. A scenario runs whole, also if CI runs a part of it.
function Get-FullTierSuite {
    Get-FileSuite Long, DataSafety
    Get-ServerSuite '-trait-', 'Servers=Debian' | Where-Object Name -NE $script:CiClass
}

# Gives suites the settings for which CI has no time.
function Set-ExhaustiveRun {
    param([object[]] $Suites)
    foreach ($suite in $Suites) {
        $suite.Environment.VM_ALL_FAULTS = '1'
        # These need both cores. With less, the demos' daemons miss each other's heartbeats, and a daemon on an emulated machine
        # starts too slowly.
        $suite.RunsAlone = $suite.Name -in 'Long.CutoverDemos', 'Long.MysqlDemos', 'Long.DebianUpgrade', 'Long.FirewallAccess'
        $suite.TimeLimit = switch -Wildcard ($suite.Name) {
            # These emulate a machine.
            'Long.DebianUpgrade' { '4h' }
            'Long.FirewallAccess' { '2h' }
            '*.Compose*' { '3h' }
            '*.ServiceFaults' { '90m' }
            'Long.CutoverDemos' { '90m' }
            'Long.MysqlDemos' { '90m' }
            'DataSafety.DatabaseUpgrade*' { '2h' }
            # Its first run builds the programs of four releases.
            'DataSafety.StoredHost' { '3h' }
            default { $suite.TimeLimit }
        }
    }
}
