using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.DataPath;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Gates;

/// <summary>Makes the <see cref="PageWatch"/> of two versions.</summary>
internal sealed class PageWatches(
    IGuestHost guests,
    ReleaseStore store,
    HealthTable health,
    SettingStore settings,
    OwnAddress self,
    GatewayCertificates certificates,
    IRouterUsage router
)
{
    /// <summary>Null if a release is not on the node.</summary>
    public PageWatch? Create(ReleaseKey old, ReleaseKey next)
    {
        if (store.Find(old)?.Manifest is not { } before || store.Find(next)?.Manifest is not { } after)
            return null;
        var choice = new PageChoice(before, after)
        {
            HasPeers = router.Snapshot().Versions.Any(usage => usage.Application == old.Application && usage.Peers.Count > 0),
        };
        string[] hosts = choice.Hosts(
            health
                .All.Where(known => known.Key.Application == old.Application)
                .OrderByDescending(known => known.Key.Version)
                .Select(known => known.ServedHost)
                .OfType<string>(),
            from setting in settings.Of(old.Application)
            where !setting.IsSecret
            select KeyValuePair.Create(setting.Name, setting.Value),
            certificates.Find(old.Application)?.Current?.Name
        );
        return new(old, next, choice, [.. hosts.Union([self.Value, "127.0.0.1"])], guests, health)
        {
            OldKeepsServing =
                old != next
                && before is { Strategy: not ReleaseStrategy.Cutover, Hooks.Deactivate: null }
                && after.Strategy != ReleaseStrategy.Cutover,
        };
    }
}

/// <summary>Requests the same few pages from two versions, in the background. It takes one caller at a time.</summary>
internal sealed class PageWatch(
    ReleaseKey old,
    ReleaseKey next,
    PageChoice choice,
    string[] hosts,
    IGuestHost guests,
    HealthTable health
)
{
    private const int MaxRedirects = 2;

    // For a site whose home page fails anyway, or needs a login. Any server can tell whether it has this file.
    private const string FallbackPath = "/robots.txt";

    private static readonly TimeSpan GuessTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BaselineTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly List<Page> _pages = [];
    private Task? _baseline;
    private Task<PageSample[]>? _round;
    private TimeSpan _roundStarted;
    private PageSample[]? _latest;
    private bool _hasGuessed;

    /// <summary>Whether the old version still responds after it has lost its clients, and so can show a shared outage.</summary>
    public required bool OldKeepsServing { get; init; }

    /// <summary>Asks the old version, once. Call it while that has the clients.</summary>
    public Task ReadBaselineAsync() => _baseline ??= AddPortsAsync(isGuess: false);

    /// <summary>The same without waiting. The first comparison awaits it.</summary>
    public void StartBaseline() => _baseline ??= AddPortsAsync(isGuess: false);

    /// <summary>Asks the new version again if that is due. Returns the latest statuses; null before the first.</summary>
    public IReadOnlyList<PageSample>? Poll(TimeSpan interval)
    {
        Collect();
        if (
            _round is null
            && (_latest is null || health.Now - _roundStarted >= (_latest.Any(IsInDoubt) ? RetryInterval : interval))
        )
        {
            _roundStarted = health.Now;
            _round = CompareAsync();
            Collect();
        }
        return _latest;

        // An accepted status stays worse throughout the rollout.
        static bool IsInDoubt(PageSample page) => page is { IsWorse: true, Seconds: < 30 };
    }

    /// <summary>Discards the new version's statuses, because it has lost its clients or has restarted.</summary>
    public void Reset()
    {
        _latest = null;
        if (_round is { IsCompleted: true })
            _round = null;
        foreach (Page page in _baseline is { IsCompleted: true } && _round is null ? _pages : [])
            page.Sample = page.Sample with { Repeats = 0 };
    }

    private void Collect()
    {
        if (_round is not { IsCompleted: true } finished)
            return;
        _round = null;
        _latest = finished.GetAwaiter().GetResult();
    }

    private async Task<PageSample[]> CompareAsync()
    {
        await ReadBaselineAsync();
        if (!_hasGuessed)
        {
            _hasGuessed = true;
            await AddPortsAsync(isGuess: true);
        }
        await Task.WhenAll(_pages.Select(CompareAsync));
        return [.. _pages.Select(page => page.Sample)];
    }

    private async Task CompareAsync(Page page)
    {
        PageSample sample = page.Sample with { New = (await guests.GetPageAsync(next, page.New, Timeout)).Status };
        if (OldKeepsServing && (sample with { Old = sample.Before }).IsWorse)
            sample = sample with { Old = (await guests.GetPageAsync(old, page.Old, Timeout)).Status };
        if (!sample.IsWorse || sample.Repeats == 0)
            page.WorseSince = health.Now;
        page.Sample = sample with
        {
            Repeats = sample.IsWorse ? sample.Repeats + 1 : 0,
            Seconds = (health.Now - page.WorseSince).TotalSeconds,
        };
    }

    private async Task AddPortsAsync(bool isGuess)
    {
        IEnumerable<PagePort> ports = choice.Ports.Where(port => port.IsGuess == isGuess && choice.IsSafe("/"));
        _pages.AddRange((await Task.WhenAll(ports.Select(FindPagesAsync))).SelectMany(pages => pages));
    }

    private async Task<List<Page>> FindPagesAsync(PagePort port)
    {
        List<Page> pages = [];
        // The version that a rollback needs gets no bytes of a protocol that it may not speak.
        if (port.IsGuess && await guests.GetPageAsync(next, port.New, GuessTimeout) == PageResponse.None)
            return pages;
        (PageRequest home, PageResponse response) = await ChooseHostAsync(port.Old);
        bool speaksHttp = response != PageResponse.None;
        Add(home, response);
        for (
            int hop = 0;
            hop < MaxRedirects && PageChoice.Follow(home, response) is { } target && choice.IsSafe(target.Path);
            hop++
        )
            Add(home = target, response = await guests.GetPageAsync(old, target, BaselineTimeout));
        foreach (string path in choice.HookPaths(port.New.Port).Take(1))
            await AskAsync(path);
        if (speaksHttp && pages.All(page => page.Sample is { Before: >= 500 } or { IsRejected: true }))
            await AskAsync(FallbackPath);
        return pages;

        async Task AskAsync(string path)
        {
            PageRequest request = home with { Target = path };
            if (choice.IsSafe(path) && !pages.Any(page => page.Old == request))
                Add(request, await guests.GetPageAsync(old, request, BaselineTimeout));
        }

        void Add(PageRequest request, PageResponse first)
        {
            if (first == PageResponse.None)
                return;
            bool isStable = request.Path == "/" && choice.KeepsPaths;
            pages.Add(
                new(request, request with { Port = port.New.Port, IsHttp2 = port.New.IsHttp2 })
                {
                    Sample = new(PrintableText.Of(request.Path), first.Status, first.Status, first.Status, isStable),
                }
            );
        }
    }

    private async Task<(PageRequest, PageResponse)> ChooseHostAsync(PageRequest home)
    {
        List<(PageRequest Request, PageResponse Response)> tried = [];
        foreach (PageRequest request in hosts.Select(host => home with { Host = host }))
        {
            PageResponse response = await guests.GetPageAsync(old, request, BaselineTimeout);
            tried.Add((request, response));
            if (response.Status < 400 || response == PageResponse.None)
                break;
        }
        return tried.MinBy(each => (each.Response.Status is 400 or 403 or 421, each.Response.Status >= 400));
    }

    private sealed record Page(PageRequest Old, PageRequest New)
    {
        public required PageSample Sample { get; set; }

        public TimeSpan WorseSince { get; set; }
    }
}
