using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Runs compensate hooks: each undoes, in its version's guest, a write that not every version has.</summary>
internal sealed class Compensations(HookRunner runner)
{
    // Its client waits, and the gateway waits no longer than 30 s.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    /// <summary>Runs the hook to its end.</summary>
    public async Task<CompensationResult> RunAsync(
        string application,
        CompensationRequest request,
        CancellationToken cancellation
    )
    {
        var hook = new Hook(new ReleaseKey(application, request.Version), "compensate", Timeout)
        {
            Variables = Variables(request),
            Wording = new("The hook exited with status"),
        };
        if (!runner.IsDue(hook))
            return new CompensationResult(CompensationState.Missing, null);
        try
        {
            await runner.RunAsync(hook, cancellation);
            return new CompensationResult(CompensationState.Succeeded, null);
        }
        catch (RefusalException e)
        {
            return new CompensationResult(CompensationState.Failed, e.Message);
        }
    }

    private static Dictionary<string, string> Variables(CompensationRequest request)
    {
        var variables = new Dictionary<string, string>
        {
            ["VM_DIVERGENCE"] = request.Divergence,
            ["VM_WRITE_METHOD"] = request.Method,
            ["VM_WRITE_TARGET"] = request.Target,
            ["VM_WRITE_OUTCOME"] = request.Outcome == WriteOutcome.Committed ? "committed" : "unknown",
        };
        if (request.Key is { } key)
            variables["VM_WRITE_KEY"] = key;
        if (request.Status is { } status)
            variables["VM_WRITE_STATUS"] = status.ToString(CultureInfo.InvariantCulture);
        return variables;
    }
}
