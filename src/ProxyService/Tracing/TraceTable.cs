using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Tracing;
using VersionManager.DataPath.Tracing;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Tracing;

/// <summary>The trace of each application. Traces live in memory only, and expire.</summary>
internal sealed class TraceTable(IDataPath dataPath, SettingStore settings, TimeProvider clock) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Starts a trace of some guests. Repeating it diverts their flows again, and changes nothing else.</summary>
    /// <exception cref="RefusalException">The application has another trace.</exception>
    public async Task StartAsync(
        string application,
        string id,
        IEnumerable<ReleaseKey> guests,
        TraceRequest request,
        CancellationToken cancellation
    )
    {
        Entry? entry;
        lock (_lock)
        {
            if (!_entries.TryGetValue(application, out entry))
                _entries[application] = entry = new Entry(
                    id,
                    [.. guests.Select(guest => dataPath.Tracer.Begin(guest, request.Marker)).OfType<GuestTrace>()],
                    clock.CreateTimer(
                        _ => End(application, id),
                        null,
                        TimeSpan.FromSeconds(request.Seconds),
                        Timeout.InfiniteTimeSpan
                    )
                );
        }
        if (entry.Id != id)
            throw new RefusalException(
                ProblemCode.TraceInUse,
                $"Another command is tracing '{application}' on this node.",
                "Try again when it has finished. An abandoned trace expires by itself."
            );
        entry.Bypasses = await dataPath.Tracer.DivertAsync(entry.Guests, cancellation);
    }

    /// <summary>What a trace has recorded, with the application's secrets redacted.</summary>
    /// <exception cref="RefusalException">There is no such trace.</exception>
    public TraceInfo Read(string application, string id)
    {
        settings.RequireIntact();
        Redactor secrets = settings.RedactorOf(application);
        lock (_lock)
        {
            Entry entry = Require(application, id);
            return new TraceInfo(
                dataPath.Tracer.Addresses,
                [
                    .. from guest in entry.Guests
                    let trace = dataPath.Tracer.Read(guest)
                    where trace is not null
                    select new VersionTrace(
                        trace.Version,
                        [.. trace.Messages.Select(Redact)],
                        [.. trace.Gaps, .. entry.Bypasses?[guest] ?? []]
                    ),
                ]
            );
        }

        // A truncated message loses an end that may be the start of a secret.
        TraceMessage Redact(TraceMessage message) =>
            message with
            {
                Data = secrets.Redact(message.Data, isFinal: message.Length <= TraceMessage.MaximalData, out _),
            };
    }

    /// <summary>The trace of one version; null if it does not run here or is not traced.</summary>
    /// <exception cref="RefusalException">There is no such trace.</exception>
    public GuestTrace? Find(string application, string id, Version version)
    {
        lock (_lock)
            return Require(application, id).Guests.FirstOrDefault(guest => guest.Key.Version == version);
    }

    /// <summary>Discards a trace, if it is still there.</summary>
    public void End(string application, string id)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(application, out Entry? entry) || entry.Id != id)
                return;
            _entries.Remove(application);
            entry.Expiry.Dispose();
            dataPath.Tracer.End(entry.Guests);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            foreach (Entry entry in _entries.Values)
                entry.Expiry.Dispose();
            _entries.Clear();
        }
    }

    private Entry Require(string application, string id) =>
        _entries.TryGetValue(application, out Entry? entry) && entry.Id == id
            ? entry
            : throw new RefusalException(
                ProblemCode.TraceNotFound,
                $"'{application}' has no such trace on this node.",
                "It has expired, or the daemon has restarted. Run the comparison again."
            );

    private sealed record Entry(string Id, IReadOnlyList<GuestTrace> Guests, ITimer Expiry)
    {
        public ILookup<GuestTrace, TraceGap>? Bypasses { get; set; }
    }
}
