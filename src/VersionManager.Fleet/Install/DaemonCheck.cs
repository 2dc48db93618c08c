using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Finds out whether a daemon binary can take over a node, without changing the node.</summary>
internal sealed class DaemonCheck(NodeConnection connection, RemoteScript script)
{
    private const string Purpose = "the daemon was not replaced, because checking the new one";

    /// <summary>Has the binary check the configuration, the address and the stored state.</summary>
    /// <param name="binary">The binary's path on the node.</param>
    /// <param name="configuration">The path of the configuration that it will run with.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="NodeException">The binary does not run, or cannot take over.</exception>
    public Task RunAsync(string binary, string configuration, CancellationToken cancellation)
    {
        string options = ShellText.Join(DaemonService.Options(connection.Layout, configuration));
        return script.RunAsync(Purpose, $"{script.Sudo}timeout 60 {ShellText.Quote(binary)} check {options}", cancellation);
    }
}
