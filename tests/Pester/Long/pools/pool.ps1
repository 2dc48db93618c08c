# Npgsql, as the recipes' program has it. Pools.ps1 describes the arguments and the output.
param([string] $Name)
$ErrorActionPreference = 'Stop'
$libraries = Get-ChildItem "$PSScriptRoot/../../../../src/VersionManager.Recipes/bin" -Recurse -Filter Npgsql.dll |
    Sort-Object LastWriteTime -Bottom 1 | Split-Path
Add-Type -Path "$libraries/Microsoft.Extensions.Logging.Abstractions.dll", "$libraries/Npgsql.dll"
$source = [Npgsql.NpgsqlDataSource]::Create("Host=$env:PGHOST;Port=$env:PGPORT")
$closed = [Console]::OpenStandardInput().ReadAsync([byte[]]::new(1), 0, 1)
for ($next = 0; -not $closed.Wait(40); $next += 3) {
    $writes = foreach ($value in $next..($next + 2)) {
        $command = $source.CreateCommand('INSERT INTO lists (key, value) VALUES ($1, $2)')
        $null = $Name, $value | ForEach-Object { $command.Parameters.AddWithValue($_.PSObject.BaseObject) }
        @{ Value = $value; Command = $command; Task = $command.ExecuteNonQueryAsync() }
    }
    foreach ($write in $writes) {
        try { $null = $write.Task.GetAwaiter().GetResult(); "$($write.Value)" }
        catch { "error $($_.Exception.Message -replace '\s+', ' ')" }
        $write.Command.Dispose()
    }
}
