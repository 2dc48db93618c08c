using System.Text.Json.Serialization;
using VersionManager.Contracts.Units;
using VersionManager.Guests.Model;

namespace VersionManager.Guests.Launch;

/// <summary>A folder or file of the node that a guest sees.</summary>
/// <param name="Source">Where it is on the node.</param>
/// <param name="Target">Where the guest finds it; absolute.</param>
/// <param name="ReadOnly">Whether the guest may only read it.</param>
internal sealed record LaunchBind(string Source, string Target, bool ReadOnly)
{
    /// <summary>Whether the folder is the operator's, so that no mount point may be created in it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOperators { get; init; }

    /// <summary>Whether the guest's user takes the place of the folder's owner. On the disk, the files stay that owner's, so
    /// versions with different users can share them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AsOwner { get; init; }

    /// <summary>Where the source's links lead, if a service's account may be able to replace that folder.</summary>
    public string? RealSource { get; init; }
}

/// <summary>How a guest's files are put together, and what then runs on them: the input of <c>vmproxy launch</c>.</summary>
internal sealed record LaunchPlan
{
    /// <summary>An empty folder of the node; the guest's root is mounted at <c>root</c> in it, for nobody else to see.</summary>
    public required string MountPoint { get; init; }

    /// <summary>How much the guest may write outside of its state: a size as tmpfs(5) has it.</summary>
    public string Scratch { get; init; } = "25%";

    /// <summary>The folder that is the guest's root; null for the node's own.</summary>
    public string? Root { get; init; }

    /// <summary>The folder whose <c>usr</c> replaces the node's; null for none.</summary>
    public string? Usr { get; init; }

    /// <summary>Whether only <c>/tmp</c>, <c>/run</c> and writable binds can be written.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadOnlyRoot { get; init; }

    /// <summary>Whether <c>/etc</c> is the node's own, read-only. An overlay may keep showing a file that was replaced.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SharesEtc { get; init; }

    /// <summary>The application whose own user is added to the root; null for none.</summary>
    public string? UserOf { get; init; }

    /// <summary>Folders of the node that the guest finds empty.</summary>
    public required IReadOnlyList<string> Hidden { get; init; }

    /// <summary>Hidden folders that the node may create later, and state folders. Each becomes a folder of the guest's own if it
    /// is missing, or one of the daemon's links to a data path.</summary>
    public IReadOnlyList<string>? Reserved { get; init; }

    /// <summary>See <see cref="Registry.GuestFolders.ViewsIn"/>.</summary>
    public string? Views { get; init; }

    /// <summary>What the guest sees besides its root, in the order of mounting.</summary>
    public required IReadOnlyList<LaunchBind> Binds { get; init; }

    /// <summary>The file that standard output and error go to; null where the standard streams stay.</summary>
    public string? Log { get; init; }

    /// <summary>The path of the program that runs: on the node, or in the guest's root where <see cref="EnterRoot"/> says
    /// so.</summary>
    public required string Program { get; init; }

    /// <summary>The program's arguments, its own name first.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>The program's environment, as <c>NAME=value</c>.</summary>
    public required IReadOnlyList<string> Environment { get; init; }

    /// <summary>Whether the guest's root becomes the root of <see cref="Program"/>, which then sees nothing else of the
    /// node.</summary>
    public bool EnterRoot { get; init; }

    /// <summary>Whether <see cref="Program"/> is a kernel: it has a tap device, and runs alone in a namespace of
    /// processes.</summary>
    public bool IsKernel { get; init; }

    /// <summary>As whom the application runs, and <see cref="Program"/> if it enters the root: user, group, further
    /// groups.</summary>
    public IReadOnlyList<uint> Identity { get; init; } = [0, 0];

    /// <summary>The private address whose old flows the kernel shall forget before the guest runs.</summary>
    public IReadOnlyList<string> ForgetFlowsOf { get; init; } = [];

    /// <summary>What makes the guest a shadow, for a daemon that has lost its records; null for a real version.</summary>
    public ShadowSpec? Shadow { get; init; }

    /// <summary>Likewise, <see cref="GuestSpec.UsesHostListeners"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UsesHostListeners { get; init; }

    /// <summary>Likewise, <see cref="GuestSpec.Confinement"/>.</summary>
    public UnitConfinement? Confinement { get; init; }

    /// <summary>Whether the guest may not set the setuid and setgid bits. Its files in some folder get another owner, such as
    /// root, and the host's users could run them as that owner.</summary>
    [JsonIgnore]
    public bool RefusesSetId => Identity[0] != 0 && Binds.Any(bind => bind is { AsOwner: true, ReadOnly: false });
}

/// <summary>How a <see cref="LaunchPlan"/> is written.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(LaunchPlan))]
internal sealed partial class LaunchJson : JsonSerializerContext;
