namespace VersionManager.ServerCases.Postgresql;

/// <summary>Two clients that repeat a write until they are stopped, or the deactivate hook ends their sessions.</summary>
/// <param name="statement">Writes, and returns the number 1.</param>
public sealed class PostgresqlLoad(string statement)
{
    private const string Name = "load";

    private RunningCommand[] _clients = [];
    private Guest? _server;

    public int Acknowledged { get; private set; }

    /// <summary>How many writes may have been in progress when their sessions ended.</summary>
    public int Unknown { get; private set; }

    public bool IsRunning => _clients.All(client => !client.HasExited);

    /// <summary>Stops the earlier clients, and returns when each new one has written.</summary>
    public async Task StartAsync(Guest server)
    {
        await StopAsync();
        _server = server;
        string script = $"SET application_name = {Name};\n{statement} \\watch 0.04";
        _clients = [server.StartSql(script), server.StartSql(script)];
        foreach (RunningCommand client in _clients)
            await client.WaitForOutputAsync("1\n");
    }

    public async Task StopAsync()
    {
        if (_server is null)
            return;
        await _server.SqlAsync($"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '{Name}'");
        foreach (RunningCommand client in _clients)
            Acknowledged += (await client.FinishAsync()).Lines.Count(line => line == "1");
        Unknown += _clients.Length;
        _server = null;
    }
}
