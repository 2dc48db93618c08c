# A gate holds one node in a phase of the cutover, so that a fault hits exactly that phase.

# Returns New-AppRelease parameters that wrap all cutover hooks in gate.sh, including those that the recipe does not have.
function Add-HookGate {
    param([pscustomobject] $Demo, [hashtable] $Parameters)
    $recipe = Get-Content (Get-DemoArtifact -Demo $Demo -Path "module/VersionManager/recipes/$($Demo.Recipe)/recipe.json") |
        ConvertFrom-Json -AsHashtable
    Copy-Item -LiteralPath "$PSScriptRoot/gate.sh", "$PSScriptRoot/gate-server.sh" -Destination $Parameters.Path
    $wrapped = $Parameters.Clone()
    $wrapped.Environment += @{ BASH_ENV = '$VM_PATH/gate-server.sh' }
    foreach ($hook in 'check', 'migrate', 'reverse', 'pause', 'deactivate', 'verify', 'activate', 'resume', 'cleanup') {
        $wrapped["${hook}Hook"] = @('gate.sh') + ($Parameters["${hook}Hook"] ?? $recipe.hooks[$hook] ?? 'true')
    }
    $wrapped
}

# Sets up the run's gate. The file 'reached' appears in the gate's folder when the node arrives.
function New-PhaseGate {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $Run.HookPhase ? (New-HookGate -Run $Run) : (New-WriteGate -Fleet $Fleet -Run $Run)
}

function New-HookGate {
    param([pscustomobject] $Run)
    $version = switch ($Run.HookPhase) { 'deactivate' { $Run.From } 'activate' { $Run.To } default { '2.0' } }
    $guest = Get-GuestProcessId -Node $Run.Node -Application $Run.Application -Version $version
    $folder = "/proc/$guest/root/tmp/fault-gate/$($Run.HookPhase)"
    Invoke-Tool install -d -m 777 $folder
    $null = New-Item (Join-Path $folder $Run.Moment)
    if ($Run.Phase -eq 'check' -and -not $Run.InPlan) { $null = New-Item (Join-Path $folder 'skip-once') }
    @{ Folder = $folder; Process = $null }
}

function New-WriteGate {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $folder = (New-Item -ItemType Directory -Path (Join-Path $Fleet.Demo.Folder 'gate')).FullName
    $versions = Get-VersionsFile -Node $Run.Node
    $process = Start-DemoPython -Arguments 'tests.Faults.hold_write', $Run.Phase, $versions, "$folder/reached"
    if ($process.StandardOutput.ReadLine() -ne 'armed') { throw 'Cannot take a lease on the state file. See the error above.' }
    @{ Folder = $folder; Process = $process }
}

function Wait-PhaseGate {
    param([pscustomobject] $Fleet, [pscustomobject] $Run, [pscustomobject] $Command)
    $deadline = (Get-Date).AddSeconds($Fleet.Demo.TimeoutSeconds)
    # Wait-Condition polls too slowly to hit a running hook.
    while (-not [IO.File]::Exists("$($Run.Gate.Folder)/reached")) {
        if ($Command.Begun.IsCompleted -and $Command.Shell.HadErrors) {
            throw "The command failed before the fault: $(Wait-OperatorCommand $Command)"
        }
        if ((Get-Date) -gt $deadline) { throw "The node did not reach the phase '$($Run.Phase)'." }
        Start-Sleep -Milliseconds 10
    }
}

# Whether the gate holds the node in the planned phase. A blocked write may instead be that of an abort after a timeout.
function Test-GatePhase {
    param([pscustomobject] $Run)
    if ($Run.HookPhase) { return $true }
    # The control API reports Prepare until the decision is stored. The log has each phase from its start.
    $log, $journal = 'vmproxy.log', 'journal' | ForEach-Object { Join-Path $Run.Coordinator.Folder var/log $_ }
    if (-not (Test-Path $log)) {
        $line = Invoke-Tool journalctl --directory $journal --output cat --grep '^Cutover ' --reverse --lines 1
        return "$line" -match ": `"$($Run.Phase)`"$"
    }
    (Select-String -Path $log -Pattern '"Name":"Phase"' -Raw | Select-Object -Last 1 | ConvertFrom-Json).Phase -eq $Run.Phase
}

# Lets the node continue.
function Open-PhaseGate {
    param([pscustomobject] $Run)
    $gate = $Run.Gate
    if ($gate.Process) {
        $gate.Process.StandardInput.Close()
        $gate.Process.WaitForExit()
        $gate.Process.Dispose()
    }
    # Renaming cannot race with the hook's own files. It fails if the fault took the guest, and the gate with it.
    & mv $gate.Folder "$($gate.Folder)-$(New-Guid)" 2>$null
}
