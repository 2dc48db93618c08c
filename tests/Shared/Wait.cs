using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace VersionManager.Tests;

/// <summary>Waits for conditions: the one wait helper of all tests.</summary>
internal static class Wait
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(10);

    /// <summary>Waits until a condition holds. If it does not in time, the test fails and names the condition, or what
    /// <paramref name="otherwise"/> returns.</summary>
    public static Task UntilAsync(
        Func<bool> condition,
        Func<string>? otherwise = null,
        [CallerArgumentExpression(nameof(condition))] string what = ""
    ) => UntilAsync(() => Task.FromResult(condition()), otherwise, what);

    /// <inheritdoc cref="UntilAsync(Func{bool}, Func{string}?, string)"/>
    public static Task UntilAsync(
        Func<Task<bool>> condition,
        Func<string>? otherwise = null,
        [CallerArgumentExpression(nameof(condition))] string what = ""
    ) => PollAsync(condition, Pace, Patience, otherwise, what);

    /// <summary>Waits longer and asks less often, for a condition that starts a process or depends on a real server.</summary>
    public static Task UntilSlowAsync(
        Func<Task<bool>> condition,
        Func<string>? otherwise = null,
        [CallerArgumentExpression(nameof(condition))] string what = ""
    ) => PollAsync(condition, 20 * Pace, 3 * Patience, otherwise, what);

    private static async Task PollAsync(
        Func<Task<bool>> condition,
        TimeSpan interval,
        TimeSpan timeout,
        Func<string>? otherwise,
        string what
    )
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed >= timeout)
                Assert.Fail(otherwise?.Invoke() ?? $"This never became true: {what}");
            await Task.Delay(interval, TestContext.Current.CancellationToken);
        }
    }
}
