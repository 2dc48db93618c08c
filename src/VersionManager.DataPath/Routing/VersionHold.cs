using VersionManager.Contracts.Shadows;
using VersionManager.DataPath.Routes;

namespace VersionManager.DataPath.Routing;

/// <summary>Waits, off the data path, for a version to run here.</summary>
internal static class VersionHold
{
    /// <summary>The bytes of objects that one wait takes.</summary>
    public const int Cost = 8 << 10;

    /// <summary>Begins to wait; <paramref name="decided"/> is called once, on any thread, unless cancelled.</summary>
    /// <param name="context">What the loops share.</param>
    /// <param name="peer">The peer whose flow waits.</param>
    /// <param name="bytes">What the wait takes of the budget, until it is over.</param>
    /// <param name="application">The application's name.</param>
    /// <param name="version">The version.</param>
    /// <param name="decided">Gets the decision.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>False where too much waits already.</returns>
    public static bool TryBegin(
        RouterContext context,
        uint peer,
        int bytes,
        string application,
        Version version,
        Action<RouteDecision> decided,
        CancellationToken cancellation
    )
    {
        // A shadow never spreads, so there is nothing to wait for.
        if (ShadowName.IsShadow(application))
        {
            decided(RouteDecision.NoSuchVersion);
            return true;
        }
        if (!context.Held.TryTake(peer, bytes))
            return false;
        context.Background.Run(
            async _ =>
            {
                RouteDecision? decision = await WaitAsync(context, application, version, cancellation);
                context.Held.Return(peer, bytes);
                if (decision is { } made)
                    decided(made);
            },
            context.Log.Defect
        );
        return true;
    }

    private static async Task<RouteDecision?> WaitAsync(
        RouterContext context,
        string application,
        Version version,
        CancellationToken cancellation
    )
    {
        try
        {
            cancellation.ThrowIfCancellationRequested();
            return await context.Options.Waiter.WaitAsync(application, version, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return null;
        }
#pragma warning disable CA1031 // However the upgrade ended, the waiting flow gets an answer.
        catch (Exception error)
#pragma warning restore CA1031
        {
            context.Log.Defect(error);
            return RouteDecision.NoSuchVersion;
        }
    }
}
