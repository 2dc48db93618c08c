using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Opens an imported server's ports at 127.0.0.1 while an export's script runs. Scripts of all releases log in there,
/// and must not send the password to another program.</summary>
internal sealed class LoopbackLease(
    IImportedServers imports,
    ListenerSurvey survey,
    HostListeners listeners,
    RouteGenerations generations
)
{
    /// <exception cref="RefusalException">Another program has the port.</exception>
    public async Task<string> RunAsync(string application, Func<Task<string>> script, CancellationToken cancellation)
    {
        if (imports.ServerOf(application) is not { HasNamedAddresses: true })
            return await script();
        survey.AddLoopbackUsers(application, 1);
        try
        {
            await generations.FlushAsync(cancellation);
            listeners.RequireOpen(application);
            return await script();
        }
        finally
        {
            survey.AddLoopbackUsers(application, -1);
            generations.Request();
        }
    }
}
