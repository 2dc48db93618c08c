using System.Globalization;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Repairs;

/// <summary>Finds and runs the command that repairs one write.</summary>
internal sealed class RepairHook(VersionTable versions, ReleaseStore store, HookRunner runner)
{
    /// <summary>The guest and the command line that a request means.</summary>
    /// <exception cref="RefusalException">The version does not run, or has no hook.</exception>
    public (ReleaseKey Guest, IReadOnlyList<string> Command) Resolve(string application, RepairRequest request)
    {
        Version? version = request.HookVersion ?? versions.View.TrafficOf(application).Active;
        if (version is null || !versions.View.Running.Contains(new ReleaseKey(application, version)))
            throw new RefusalException(
                ProblemCode.VersionNotFound,
                $"{application} {version?.ToString() ?? "has no active version, and"} does not run on this node.",
                "The repair hook needs a running version. Name one with -HookVersion."
            );
        var guest = new ReleaseKey(application, version);
        return (
            guest,
            request.Command
                ?? store.Require(guest).Manifest.Hooks.Repair
                ?? throw new RefusalException(
                    ProblemCode.HookMissing,
                    $"{guest} has no repair hook.",
                    "Publish a version that has one (New-AppRelease -RepairHook), or pass -Command."
                )
        );
    }

    /// <summary>Runs the command to its end, even if the operator leaves meanwhile.</summary>
    /// <returns>Why it failed; null if it succeeded.</returns>
    public async Task<string?> RunAsync(
        ReleaseKey guest,
        IReadOnlyList<string> command,
        int seconds,
        WriteInfo write,
        int attempt
    )
    {
        var hook = new Hook(guest, "repair", TimeSpan.FromSeconds(seconds))
        {
            Command = command,
            Variables = Variables(write, attempt),
            Input = JsonSerializer.Serialize(write, ContractsJson.Default.WriteInfo) + "\n",
            Wording = new("The hook exited with status", TimedOut: $"The hook was killed after {seconds} s."),
        };
        try
        {
            return await runner.TryRunAsync(hook, CancellationToken.None);
        }
        catch (RefusalException e)
        {
            return e.Message;
        }
    }

    private static Dictionary<string, string> Variables(WriteInfo write, int attempt) =>
        new()
        {
            ["VM_WRITE_ID"] = write.Id,
            ["VM_WRITE_SEQUENCE"] = write.Sequence.ToString(CultureInfo.InvariantCulture),
            ["VM_WRITE_VERSION"] = write.Version.ToString(),
            ["VM_WRITE_METHOD"] = write.Method,
            ["VM_WRITE_TARGET"] = write.Target,
            ["VM_WRITE_OUTCOME"] = write.Outcome == WriteOutcome.Committed ? "committed" : "unknown",
            ["VM_WRITE_STATUS"] = write.Status?.ToString(CultureInfo.InvariantCulture) ?? "",
            ["VM_REPAIR_ATTEMPT"] = attempt.ToString(CultureInfo.InvariantCulture),
        };
}
