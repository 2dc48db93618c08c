using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Runs the phases of a recipe's <c>host.sh</c> (docs/internals/recipes.md, "Host scripts").</summary>
internal sealed class HostScript(
    IPAddress address,
    OwnAddress self,
    HostShell shell,
    HandoverTable table,
    ReleaseStore store,
    FolderGrants folders,
    GrantStore grants,
    IGuestHost guests,
    ClientPathChoice paths,
    LoopbackLease loopback,
    AddressFilters filters,
    UnitComparison comparison,
    SettingStore settings
)
{
    private static readonly string[] Withheld = ["_", "BASH", "EXPORT", "IMPORT", "LC_", "LD_", "ORIGIN_"];

    /// <summary>Runs a phase, if the handover has a script.</summary>
    /// <exception cref="RefusalException">It failed.</exception>
    public Task RunAsync(HandoverRecord record, string phase, CancellationToken cancellation) =>
        record.Request.Script is null
            ? Task.CompletedTask
            : RunAsync(record.Info.Application, record.Request, phase, cancellation);

    /// <summary>Runs a phase whose failure must not keep the service down, and becomes a warning.</summary>
    public async Task TryRunAsync(HandoverRecord record, string phase, CancellationToken cancellation)
    {
        try
        {
            await RunAsync(record, phase, cancellation);
        }
        catch (RefusalException error)
        {
            table.Warn(record.Info.Application, error.Message);
        }
    }

    /// <summary>Asks the script for the plan of an import or export.</summary>
    /// <exception cref="RefusalException">It refuses, or prints no plan.</exception>
    public async Task<HostPlan> PlanAsync(string application, HandoverRequest request, CancellationToken cancellation)
    {
        string phase = request.Kind == HandoverKind.Import ? "discover" : "plan-export";
        string output = await RunAsync(application, request, phase, cancellation);
        try
        {
            return JsonSerializer.Deserialize(output, ContractsJson.Default.HostPlan) ?? throw new JsonException();
        }
        catch (JsonException error)
        {
            throw new RefusalException(
                ProblemCode.HandoverBlocked,
                $"The recipe's step '{phase}' printed no valid plan (at {error.Path ?? "$"}).",
                inner: error
            );
        }
    }

    // A release must not set what bash, the loader or a plan would: the script runs as root.
    private static bool IsOption(string name, string script) =>
        (name.Contains('_', StringComparison.Ordinal) || name.StartsWith("PG", StringComparison.Ordinal))
        && !name.Any(char.IsAsciiLetterLower)
        && !Withheld.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        && script.Contains(name, StringComparison.Ordinal);

    private Task<string> RunAsync(string application, HandoverRequest request, string phase, CancellationToken cancellation)
    {
        Release? release = request.Kind == HandoverKind.Export ? store.Require(new(application, request.Version!)) : null;
        ImportOrigin? origin = release is null ? null : table.OriginOf(application);
        Dictionary<string, string?> own = new()
        {
            ["VM_APPLICATION"] = application,
            ["VM_ADDRESS"] = address.ToString(),
            ["VM_ADVERTISED_ADDRESS"] = self.Value,
            ["VM_VERSION"] = request.Version?.ToString(),
            ["VM_HOST_LISTENERS"] = paths.IsSupported ? "1" : null,
            ["VM_REPLICATED_HANDOVERS"] = paths.IsSupported ? "1" : null,
            ["VM_GUEST_PID"] = request.Version is { } version ? $"{guests.All.Of(new(application, version))?.Pid}" : null,
            ["VM_DISK"] = grants
                .All.FirstOrDefault(grant => grant.Kind == FolderKind.Disk && grant.Application == application)
                ?.HostPath,
            ["VM_ACCEPT"] = Consent.Of(request.Accept).ToString(),
            [FrontEnd.Variable] = settings.IsUpgrade(application) ? FrontEnd.DatabaseUpgrade.Name : null,
            ["VM_UNIT"] = request.Plan?.Unit,
            ["VM_PORT"] = $"{request.Port}",
            ["VM_ORIGIN_UNIT"] = origin?.Plan.Unit,
            ["VM_ORIGIN_LISTENERS"] = string.Join(' ', origin?.Listeners ?? []),
            ["VM_ORIGIN_VERSION"] = origin?.Version.ToString(),
        };
        if (release is not null)
        {
            own["VM_USER"] = release.Manifest.UserName();
            own["VM_PORTS"] = string.Join(' ', release.Manifest.Ports);
            own["VM_PATH"] = release.Tree;
            own["VM_ROOT"] = release.Manifest.ProgramArchive is null ? null : "1";
            own["VM_STATE"] = string.Join(':', release.Manifest.State);
            own["VM_HOST_STATE"] = string.Join(':', folders.StateOf(release.Key));
            own["VM_IMPORTED_PATHS"] = string.Join(':', table.DataOf(application)?.Paths ?? []);
            own["VM_STATE_DISK"] = folders.DiskOf(release.Key);
            own["VM_SOCKETS"] = string.Join(':', folders.SocketsOf(application));
            own["VM_SHARED"] = string.Join(
                ':',
                from grant in grants.All
                where grant is { Kind: FolderKind.Shared, ReadOnly: false }
                select grant.HostPath
            );
            foreach ((string name, string value) in comparison.VariablesOf(release.Key))
                own[$"VM_CARRIED_{name}"] = value;
        }
        // Later ones override earlier ones.
        IReadOnlyDictionary<string, string>?[] variables =
        [
            release?.Manifest.Environment.Where(variable => IsOption(variable.Key, request.Script!)).ToDictionary(),
            settings.EnvironmentOf(application).Where(variable => IsOption(variable.Key, request.Script!)).ToDictionary(),
            origin?.Plan.Variables,
            request.Plan?.Variables,
            own.Where(variable => !string.IsNullOrEmpty(variable.Value)).ToDictionary(named => named.Key, named => named.Value!),
        ];
        return release is null ? Run() : filters.AdmitAsync(application, release.Manifest.UserName(), RunExport, cancellation);

        Task<string> RunExport() =>
            phase is "plan-export" or "prepare-export" ? loopback.RunAsync(application, Run, cancellation) : Run();

        Task<string> Run() =>
            shell.RunScriptAsync(
                application,
                request.Script!,
                phase,
                variables.OfType<IReadOnlyDictionary<string, string>>().SelectMany(source => source),
                cancellation
            );
    }
}
