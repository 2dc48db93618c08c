using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>A handover as the daemon stores it. The next daemon finishes one that is committed, and reverts any other.</summary>
/// <param name="Info">The handover as the control API shows it.</param>
/// <param name="Request">What the operator asked for, without settings, secrets and files.</param>
/// <param name="HasPaused">Whether the previous process may have been stopped.</param>
/// <param name="IsCommitted">Whether the next process keeps the data.</param>
/// <param name="Granted">The folders that an import has added, and revokes if it fails.</param>
/// <param name="AddedSettings">The settings that it has added, and removes if it fails.</param>
/// <param name="Listeners">The addresses and ports of the service that it imports.</param>
internal sealed record HandoverRecord(
    HandoverInfo Info,
    HandoverRequest Request,
    bool HasPaused = false,
    bool IsCommitted = false,
    IReadOnlyList<FolderGrant>? Granted = null,
    IReadOnlyList<string>? AddedSettings = null,
    IReadOnlyList<string>? Listeners = null
)
{
    [JsonIgnore]
    public ReleaseKey Key => new(Info.Application, Info.Version);

    [JsonIgnore]
    public HostPlan Plan => Request.Plan ?? new HostPlan();

    [JsonIgnore]
    public bool IsOpen => Info.State is HandoverStatus.Running or HandoverStatus.Reverting;

    /// <summary>Whether the next process starts as a replica, in a folder of its own, while the previous one serves.</summary>
    [JsonIgnore]
    public bool Replicates => (Info.Kind == HandoverKind.Import ? Plan.ImportSparePort : Plan.ExportSparePort) is not null;

    /// <summary>A request with only those parts of its plan that the steps need.</summary>
    /// <remarks>A null in a list would count as damage to the file, so a folder that does not move gets an empty path.</remarks>
    public static HandoverRequest Storable(HandoverRequest request) =>
        request with
        {
            Plan = request.Plan is { } plan
                ? new HostPlan(
                    plan.Unit,
                    plan.Stop,
                    plan.Start,
                    plan.Ready,
                    plan.Variables,
                    State: plan.State?.Select(path => path ?? "").ToArray(),
                    WritesUnit: plan.WritesUnit,
                    FurtherUnits: plan.FurtherUnits,
                    SetAside: plan.SetAside
                )
                {
                    Confinement = plan.Confinement,
                }
                : null,
        };
}

/// <summary>The service from which an application was imported.</summary>
internal sealed record ImportOrigin(string Application, Version Version, HostPlan Plan, IReadOnlyList<string>? Listeners = null);

/// <summary>The content of <c>state/handovers.json</c>.</summary>
internal sealed record HandoversState(int Format, IReadOnlyList<HandoverRecord> Handovers, IReadOnlyList<ImportOrigin> Origins)
    : IVersionedState
{
    public const int Latest = 1;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(HandoversState))]
internal sealed partial class HandoversJson : JsonSerializerContext;
