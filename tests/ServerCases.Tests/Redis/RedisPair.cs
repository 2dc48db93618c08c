namespace VersionManager.ServerCases.Redis;

/// <summary>Versions 1.0 and 2.0 on one node, and a cutover between them of which no phase has run.</summary>
public sealed class RedisPair : IAsyncDisposable
{
    /// <summary>Creates the guests without starting them. The source is 1.0, unless the cutover goes back.</summary>
    public RedisPair(Release source, Release target, bool isForward = true)
    {
        (Release older, Release newer) = isForward ? (source, target) : (target, source);
        if (RedisReleases.PasswordOf(older) != RedisReleases.PasswordOf(newer))
            newer = newer.WithVariable("REDIS_PREDECESSOR_PASSWORD", RedisReleases.PasswordOf(older));
        Application.Add(older with { Version = "1.0" });
        Application.Add(newer with { Version = "2.0" });
        Application.ActiveVersion = isForward ? "1.0" : "2.0";
        Cutover = Application.BeginCutover(isForward ? "2.0" : "1.0");
    }

    public Application Application { get; } = new();

    public Cutover Cutover { get; }

    public Guest Source => Cutover.Source;

    public Guest Target => Cutover.Target;

    public static Task<RedisPair> StartAsync(Release source, Release target, bool isForward = true) =>
        new RedisPair(source, target, isForward).StartServersAsync();

    /// <summary>Starts two servers with the same lines in their configurations.</summary>
    public static Task<RedisPair> StartAsync(
        RedisBuild source,
        RedisBuild target,
        bool isForward = true,
        string[]? config = null
    ) => StartAsync(RedisReleases.ReleaseOf(source, config ?? []), RedisReleases.ReleaseOf(target, config ?? []), isForward);

    /// <summary>Starts the servers, runs further set-up, and returns this pair. A failure disposes of it.</summary>
    public async Task<RedisPair> StartServersAsync(Func<RedisPair, Task>? arrange = null)
    {
        try
        {
            await Task.WhenAll(Application.StartAsync(Source), Application.StartAsync(Target));
            await (arrange?.Invoke(this) ?? Task.CompletedTask);
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="Cutover.RunAsync"/>
    public Task<Output> RunAsync(params string[] phases) => Cutover.RunAsync(phases);

    /// <summary>Runs the hooks of the pause, and returns the final copy's comparison.</summary>
    public async Task<Verification> PauseAsync() => (await RunAsync("deactivate", "final")).Verification!;

    /// <summary>Runs phases of which the last must fail, and returns its reason.</summary>
    public async Task<string> FailAsync(params string[] phases)
    {
        CommandException error = await Assert.ThrowsAsync<CommandException>(() => RunAsync(phases));
        Assert.True(error.What == phases[^1], error.Message);
        return error.Output.LastLine;
    }

    /// <summary>Writes to the target, as its clients did while it was active.</summary>
    public async Task AddStaleDataAsync(params string[] commands)
    {
        await Application.SetRoleAsync(Target, isActive: true);
        await Target.SendAsync(commands);
        await Application.SetRoleAsync(Target, isActive: false);
    }

    /// <summary>Kills a server, and starts it again.</summary>
    public Task CrashAsync(Guest guest) => Application.StartAsync(guest);

    /// <summary>Compares the servers after a crash of the target, so that only what has reached its files counts.</summary>
    public async Task AssertCopiedAsync()
    {
        Assert.Equal("master", await Target.InfoAsync("role"));
        await CrashAsync(Target);
        Assert.Equal(await Source.DigestAsync(), await Target.DigestAsync());
    }

    /// <summary>Asserts that a logical copy has taken only one snapshot, which would hide a fault of the replay.</summary>
    public async Task AssertIncrementalAsync() => Assert.Equal(1, await Source.CounterAsync("aof_rewrites"));

    public ValueTask DisposeAsync() => Application.DisposeAsync();
}
