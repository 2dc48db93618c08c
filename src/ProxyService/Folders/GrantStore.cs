using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Folders;

/// <summary>Keeps the granted disks, shared folders and sockets in <c>state/folders.json</c>.</summary>
internal sealed class GrantStore : IGuestGrants
{
    private const int Format = 1;
    private const string Name = "folders.json";

    private readonly DataFolder _folder;
    private readonly RepeatingFile<GrantsState> _file;
    private readonly Lock _lock = new();
    private volatile IReadOnlyList<GrantedPath> _all;

    /// <summary>Loads the grants in <paramref name="folder"/>.</summary>
    public GrantStore(DataFolder folder, TimeProvider clock)
    {
        (_folder, _file) = (folder, folder.Open(Name, GrantsJson.Default.GrantsState, Format, clock));
        _all = _file.Load(file => file.Load())?.Grants ?? [];
    }

    /// <inheritdoc/>
    public event Action? Changed;

    /// <inheritdoc/>
    public IReadOnlyList<GrantedPath> All => _all;

    /// <summary>Changes the grants durably.</summary>
    /// <exception cref="IOException">They could not be saved; nothing has changed.</exception>
    public void Change(Func<IEnumerable<GrantedPath>, IEnumerable<GrantedPath>> change)
    {
        lock (_lock)
        {
            GrantedPath[] grants = [.. change(_all)];
            _file.Save(new GrantsState(Format, grants));
            _all = grants;
        }
        Changed?.Invoke();
    }

    /// <inheritdoc/>
    public void MarkCreated(GrantedPath grant) =>
        Change(all => all.Select(other => other == grant ? grant with { IsPending = false } : other));

    /// <summary>Guards the boot of a guest: without its shared folders, it would write their files to memory.</summary>
    /// <exception cref="RefusalException">The grants were lost, and no operator has confirmed that they are back.</exception>
    public void RequireIntact()
    {
        if (
            _folder.Health.SetAside.FirstOrDefault(path => path.StartsWith(_folder.File(Name), StringComparison.Ordinal)) is
            { } lost
        )
            throw new RefusalException(
                ProblemCode.InternalError,
                "The node's list of granted disks, shared folders and sockets was damaged.",
                $"Grant them again with Set-AppFolder, then delete {lost}."
            );
    }
}

/// <summary>The content of <c>state/folders.json</c>.</summary>
internal sealed record GrantsState(int Format, IReadOnlyList<GrantedPath> Grants) : IVersionedState;

/// <summary>The JSON serialization of <c>state/folders.json</c>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(GrantsState))]
internal sealed partial class GrantsJson : JsonSerializerContext;
