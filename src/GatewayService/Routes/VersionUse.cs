using System.Diagnostics.CodeAnalysis;
using System.Net;
using VersionManager.GatewayService.Statistics;

namespace VersionManager.GatewayService.Routes;

/// <summary>Tracks the requests to one version; lives as long as the gateway.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer holds no resources.")]
internal sealed class VersionUse(TimeProvider time, RouteCatalog? catalog = null)
{
    private const int ClientLimit = 32;

    private readonly Lock _gate = new();
    private readonly LinkedList<IPAddress> _clients = [];
    private volatile CancellationTokenSource _cutOff = new();
    private TaskCompletionSource? _idle;
    private volatile IPAddress? _latestClient;
    private int _inFlight;
    private long _reads,
        _writes,
        _lastUse;

    public RequestMeter Meter { get; } = new(time, catalog ?? new(time));

    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Cancelled when the requests in flight must stop. Valid from <see cref="Begin"/> to <see cref="End"/>.</summary>
    public CancellationToken CutOff => _cutOff.Token;

    public long Reads => Volatile.Read(ref _reads);

    public long Writes => Volatile.Read(ref _writes);

    public DateTimeOffset? LastUse =>
        Volatile.Read(ref _lastUse) is var ticks and not 0 ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    /// <summary>The latest clients, latest first.</summary>
    public IReadOnlyList<string> Clients
    {
        get
        {
            lock (_gate)
                return [.. _clients.Select(client => client.ToString())];
        }
    }

    public void Begin() => Interlocked.Increment(ref _inFlight);

    public void End(RequestKind kind, IPAddress? client)
    {
        if (kind == RequestKind.Read)
            Interlocked.Increment(ref _reads);
        else if (kind == RequestKind.Write)
            Interlocked.Increment(ref _writes);
        Volatile.Write(ref _lastUse, time.GetUtcNow().UtcTicks);
        if (client is not null)
            Remember(client);
        Leave();
    }

    /// <summary>Undoes a <see cref="Begin"/> after which nothing was sent.</summary>
    public void Undo() => Leave();

    /// <summary>Waits until nothing is in flight, cutting requests off after the grace period. One caller at a time.</summary>
    public async Task DrainAsync(TimeSpan grace, CancellationToken cancellationToken)
    {
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (InFlight == 0)
                return;
            _idle = idle;
        }
        try
        {
            await idle.Task.WaitAsync(grace, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            await _cutOff.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await idle.Task.WaitAsync(cancellationToken);
            _cutOff = new CancellationTokenSource();
        }
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _inFlight) > 0)
            return;
        lock (_gate)
        {
            if (InFlight == 0)
                _idle?.TrySetResult();
        }
    }

    private void Remember(IPAddress client)
    {
        if (client.Equals(_latestClient))
            return;
        lock (_gate)
        {
            _latestClient = client;
            _clients.Remove(client);
            _clients.AddFirst(client);
            if (_clients.Count > ClientLimit)
                _clients.RemoveLast();
        }
    }
}
