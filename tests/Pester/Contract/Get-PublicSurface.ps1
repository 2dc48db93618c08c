<#
.SYNOPSIS
    Lists what programs can rely on in a built checkout, one fact per line.
.DESCRIPTION
    A compatible change only adds lines. The files in Releases are this script's output for each release.
.EXAMPLE
    pwsh tests/Pester/Contract/Get-PublicSurface.ps1 -Root ../checkout > tests/Pester/Contract/Releases/COMMIT.txt
#>
param([string] $Root = "$PSScriptRoot/../../..")

$ErrorActionPreference = 'Stop'

function Get-TypeName([type] $Type) {
    "$([Nullable]::GetUnderlyingType($Type) ?? $Type)" -replace '\w+\.|`\d'
}

function Get-CmdletFact([Management.Automation.CmdletInfo] $Command) {
    $declaration = $Command.ImplementingType.GetCustomAttributes([Management.Automation.CmdletAttribute], $false)[0]
    if ($declaration.ConfirmImpact -ne 'High') { "cmdlet $Command does not prompt" }
    foreach ($type in $Command.OutputType) { "cmdlet $Command outputs $($type.Name)" }
    foreach ($set in $Command.ParameterSets) {
        "cmdlet $Command requires only ($($set.Parameters | Where-Object IsMandatory | ForEach-Object Name | Sort-Object))"
        foreach ($parameter in $set.Parameters | Where-Object Name -NotIn ([Management.Automation.Cmdlet]::CommonParameters)) {
            $subject = "parameter $Command -$($parameter.Name)"
            "$subject is $(Get-TypeName $parameter.ParameterType)"
            if ($parameter.Position -ge 0) { "$subject has position $($parameter.Position)" }
            if ($parameter.ValueFromPipeline) { "$subject binds by value" }
            if ($parameter.ValueFromPipelineByPropertyName) { "$subject binds by name" }
            foreach ($alias in $parameter.Aliases | Where-Object { $_ -notin 'wi', 'cf' }) { "$subject has alias $alias" }
        }
    }
}

# The project's own types among these, and those that their properties lead to.
function Get-ReachableType([type[]] $Type) {
    $seen = [Collections.Generic.HashSet[type]]::new()
    $queue = [Collections.Generic.Queue[type]]::new($Type)
    while ($queue.Count) {
        $next = $queue.Dequeue()
        if (-not $seen.Add($next)) { continue }
        if ($next.IsArray) { $queue.Enqueue($next.GetElementType()); continue }
        foreach ($argument in $next.GenericTypeArguments) { $queue.Enqueue($argument) }
        if ($next.Namespace -notlike 'VersionManager*') { continue }
        $next
        foreach ($property in $next.GetProperties()) { $queue.Enqueue($property.PropertyType) }
    }
}

function Get-PropertyFact([type] $Type) {
    foreach ($property in $Type.GetProperties()) {
        "property $($Type.Name).$($property.Name) is $(Get-TypeName $property.PropertyType)"
    }
    foreach ($alias in (Get-TypeData $Type.FullName).Members.Values | Where-Object ReferencedMemberName) {
        "property $($Type.Name).$($alias.Name) is $(Get-TypeName $Type.GetProperty($alias.ReferencedMemberName).PropertyType)"
    }
}

# Commands and options, from a program's help.
function Get-CommandLineFact([string] $Program, [string[]] $Command = @()) {
    $help = (& "$Root/out/vmproxy/$Program" @Command --help) -join "`n"
    $subject = (@('command', $Program) + $Command) -join ' '
    [regex]::Matches($help, '(?m)^  (?:-., )*(--[a-z-]+)') | ForEach-Object { "$subject $($_.Groups[1])" }
    foreach ($match in [regex]::Matches("$(($help -split 'Commands:')[1])", '(?m)^  ([a-z-]+)')) {
        Get-CommandLineFact $Program ($Command + $match.Groups[1].Value)
    }
}

function Get-Source([string] $Folder) {
    $files = Get-ChildItem "$Root/$Folder" -Recurse -Filter *.cs | Where-Object FullName -NotMatch '/src/[^/]+/(obj|bin)/'
    ($files | Get-Content -Raw) -join "`n"
}

# Names that exist only as literals in the source.
function Get-SourceFact {
    $source = Get-Source src
    $patterns = @{
        'route $1 $2' = '\.Map(Get|Post|Put|Delete)\(\s*"(/[^"]+)"'
        'query $1'    = 'Query\w*\(http, "(\w+)"'
        'variable $1' = '"(VM_[A-Z0-9_]+)'
        'header $1'   = '"(VM-[A-Za-z-]+)"'
        'metric $1'   = '"(vmproxy_\w+)",\s*"(?:gauge|counter|[A-Z01])'
    }
    foreach ($fact in $patterns.Keys) { [regex]::Matches($source, $patterns[$fact]) | ForEach-Object { $_.Result($fact) } }
    [regex]::Matches((Get-Source src/VersionManager.Cmdlets), '"(\w+)",\s*ErrorCategory\.') |
        ForEach-Object { $_.Result('error $1') }
}

# The defaults that users' scripts and clients see, the options that a recipe's page lists and its code reads, and finding ids.
function Get-RecipeFact([IO.DirectoryInfo] $Recipe) {
    $defaults = Get-Content "$Recipe/recipe.json" -Raw | ConvertFrom-Json
    foreach ($field in 'start', 'user', 'ports', 'state') {
        $defaults.$field | ForEach-Object { "recipe $($Recipe.Name) $field $_" }
    }
    $program = Get-ChildItem "$Root/src" -Directory | Where-Object Name -EQ "VersionManager.Recipes.$($Recipe.Name)"
    $files = @(Get-ChildItem $Recipe -Recurse -File) + @(Get-ChildItem $program -Recurse -Filter *.cs)
    $code = ($files | Get-Content -Raw) -join "`n"
    $cells = @(Get-Content "$Root/docs/recipes/$($Recipe.Name).md") -match '^\| `' -replace '^\|([^|]*).*', '$1'
    [regex]::Matches("$cells", '(?<=`)(PGDATA|[A-Z]+_[A-Z_]+)(?=`)').Value | Where-Object { $code -cmatch "\b$_\b" } |
        ForEach-Object { "recipe $($Recipe.Name) option $_" }
    # A test keeps these pages equal to the declared rules. A rule may move from a recipe to the shared ones.
    $findings = Get-Content "$Root/docs/recipes/findings/$($Recipe.Name).md", "$Root/docs/recipes/findings/shared.md"
    $ids = $findings -match '^\| `' -replace '^\| ([^|]*) \|.*', '$1' -split ', '
    $ids -replace '`(\w+)`', "recipe $($Recipe.Name) finding `$1"
}

function Find-Type([string] $Name) {
    [AppDomain]::CurrentDomain.GetAssemblies() | ForEach-Object { $_.GetType("VersionManager.$Name") } | Where-Object { $_ }
}

Import-Module "$Root/out/module/VersionManager/VersionManager.psd1"
$commands = Get-Command -Module VersionManager -CommandType Cmdlet
$objects = Get-ReachableType ($commands.OutputType.Type + $commands.ParameterSets.Parameters.ParameterType | Where-Object { $_ })
$context = (Find-Type Contracts.ContractsJson)::Default
$messages = $context.psobject.Properties.Value | Where-Object { $_.Type.Namespace -like 'VersionManager*' }

@(
    $commands | ForEach-Object { Get-CmdletFact $_ }
    $objects | ForEach-Object { Get-PropertyFact $_ }
    foreach ($message in $messages) {
        $message.Properties | Where-Object Get |
            ForEach-Object { "json $($message.Type.Name).$($_.Name) is $(Get-TypeName $_.PropertyType)" }
    }
    foreach ($type in $objects + $messages.Type | Where-Object IsEnum) {
        [Enum]::GetNames($type) | ForEach-Object { "value $($type.Name).$_" }
    }
    foreach ($name in 'Fleet.NodeErrorKind', 'Fleet.ReleaseErrorKind', 'Contracts.Control.ProblemCode') {
        [Enum]::GetNames((Find-Type $name)) | ForEach-Object { "error $_" }
    }
    Get-CommandLineFact vmproxy
    Get-CommandLineFact vmgateway
    Get-SourceFact
    Get-ChildItem "$Root/module/recipes" -Directory -ErrorAction Ignore | Where-Object { Test-Path "$_/recipe.json" } |
        ForEach-Object { Get-RecipeFact $_ }
) | Sort-Object -Culture '' -CaseSensitive -Unique
