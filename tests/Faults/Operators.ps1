# Operators: sessions of their own, so that a command goes on while a fault strikes, and two people can act at once.

function Open-Operator {
    param($Demo)
    $state = [initialsessionstate]::CreateDefault2()
    $state.ImportPSModule((Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1'))
    $pool = [runspacefactory]::CreateRunspacePool(1, 3, $state, $Host)
    $pool.Open()
    $pool
}

# Starts an operator's command: a script block with its arguments.
function Start-OperatorCommand {
    param($Fleet, [scriptblock] $Command, [object[]] $Arguments = @())
    $shell = [powershell]::Create()
    $shell.RunspacePool = $Fleet.Operators
    $null = $shell.AddScript("$Command")
    foreach ($argument in $Arguments) { $null = $shell.AddArgument($argument) }
    [pscustomobject]@{ Shell = $shell; Begun = $shell.BeginInvoke() }
}

# Waits for a command's end, and returns its errors.
function Wait-OperatorCommand {
    param($Started)
    try {
        $null = $Started.Shell.EndInvoke($Started.Begun)
        $Started.Shell.Streams.Error | ForEach-Object { "$($_.FullyQualifiedErrorId): $_" }
    }
    catch {
        "$_"
    }
    finally {
        $Started.Shell.Dispose()
    }
}

# Completes what a command asks for, as an operator does: while it reports an error, it is given again. A command that reports
# none has done its work, so that the condition must hold soon.
function Complete-OperatorCommand {
    param($Fleet, $Run, [string] $What, $Started, [scriptblock] $Command, [object[]] $Arguments, [scriptblock] $Until)
    $deadline = (Get-Date).AddSeconds($Fleet.Demo.TimeoutSeconds)
    while ($true) {
        $errors = @(Wait-OperatorCommand $Started)
        if ($errors.Count -eq 0) {
            Wait-Condition -Demo $Fleet.Demo -What "$What, which an operator was told is done" -Condition $Until
            return
        }
        $Run.Notes.Add("$What failed: $($errors[0])")
        if (& $Until) { return }
        if ((Get-Date) -gt $deadline) { throw "$What still fails after $($Fleet.Demo.TimeoutSeconds) s: $($errors[0])" }
        Start-Sleep -Milliseconds 500
        $Started = Start-OperatorCommand -Fleet $Fleet -Command $Command -Arguments $Arguments
    }
}
