using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using VersionManager.Contracts.Writes;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Repairs;

/// <summary>Stores which writes of one application have been repaired, and how often each was attempted.</summary>
internal sealed class RepairProgress : IAsyncDisposable
{
    private const long RewriteBytes = 4 << 20;

    private readonly ConcurrentDictionary<(string Version, string Id), RepairState> _states = [];
    private readonly string _path;
    private readonly Journal _file;
    private Exception? _failure;

    public RepairProgress(string path, TimeProvider clock)
    {
        _path = path;
        _file = Journal.Open(
            path,
            line => Remember(StoredJson.Read(line.Span, RepairJson.Default.RepairState)),
            RewriteBytes,
            () => _states.Values.Select(Encode),
            failure => _failure = failure,
            _ => { },
            clock
        );
    }

    /// <summary>Whether a damaged file was set aside, and the operator has not deleted it.</summary>
    public bool WasDamaged =>
        Directory.EnumerateFiles(Path.GetDirectoryName(_path)!, Path.GetFileName(_path) + ".damaged-*").Any();

    public bool IsDone(WriteInfo write) => Find(write) is { IsDone: true };

    /// <summary>Records durably that the hook is about to run, and returns the number of the attempt.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public async Task<int> BeginAsync(WriteInfo write)
    {
        var state = new RepairState(write.Version.ToString(), write.Id, write.Sequence, (Find(write)?.Attempts ?? 0) + 1, false);
        await SaveAsync(state);
        return state.Attempts;
    }

    /// <summary>Records durably that the hook has succeeded.</summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public Task FinishAsync(WriteInfo write) => SaveAsync(Find(write)! with { IsDone = true });

    /// <summary>Forgets the writes that the journal has evicted.</summary>
    public void ForgetBefore(long sequence)
    {
        foreach (RepairState state in _states.Values.Where(state => state.Sequence < sequence))
            _states.TryRemove((state.Version, state.Id), out _);
    }

    public ValueTask DisposeAsync() => _file.DisposeAsync();

    private RepairState? Find(WriteInfo write) => _states.GetValueOrDefault((write.Version.ToString(), write.Id));

    private void Remember(RepairState state) => _states[(state.Version, state.Id)] = state;

    private async Task SaveAsync(RepairState state)
    {
        Remember(state);
        await _file.AppendAsync(Encode(state));
        // The journal tolerates a full disk, but a repair must not go on without a record.
        if (Interlocked.Exchange(ref _failure, null) is { } failure)
            throw new IOException(failure.Message, failure);
    }

    private static byte[] Encode(RepairState state) => JsonSerializer.SerializeToUtf8Bytes(state, RepairJson.Default.RepairState);
}

/// <summary>A line of <c>repairs/APPLICATION.jsonl</c>.</summary>
internal sealed record RepairState(string Version, string Id, long Sequence, int Attempts, bool IsDone);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RepairState))]
internal sealed partial class RepairJson : JsonSerializerContext;
