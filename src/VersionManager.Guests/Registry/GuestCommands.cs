using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;

namespace VersionManager.Guests.Registry;

/// <summary>Sends commands to guests' agents, and waits for the results no longer than the guests live.</summary>
internal sealed class GuestCommands(GuestOptions options, TimeProvider time)
{
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5),
        AgentTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Has a guest's agent carry a command out, and returns the result.</summary>
    /// <param name="guest">A guest that has booted.</param>
    /// <param name="command">What to do.</param>
    /// <param name="timeout">How long the agent may take to bring the result.</param>
    /// <param name="what">What the guest did not do where that is too long, such as <c>start its application</c>.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="GuestException">The guest ended meanwhile, or the result did not come in time.</exception>
    public async Task<CommandResult> SendAsync(
        Guest guest,
        GuestCommand command,
        TimeSpan timeout,
        string what,
        CancellationToken cancellation
    )
    {
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancellation, guest.Stopping.Token);
        Task<CommandResult> sent = guest.Channel.SendAsync(guest.WithSettings(command), both.Token);
        await GuestWait.BeforeEndAsync(guest, sent, timeout, what, time);
        return await sent;
    }

    /// <inheritdoc cref="GuestManager.RunAsync"/>
    public async Task<CommandResult> RunAsync(Guest guest, GuestCommand command, CancellationToken cancellation)
    {
        if (guest.HasFirstAgent && (command.Streams || command.Input is { Length: > 0 }))
            throw AgentTooOld(guest);
        CommandResult result = await SendAsync(guest, command, command.Timeout + options.StepTimeout, "answer", cancellation);
        if (result.Error?.Contains(GuestCommand.NoProgram, StringComparison.Ordinal) == true)
            throw AgentTooOld(guest);
        return result.Error is null ? result : throw new GuestException(ProblemCode.HookFailed, result.Error);
    }

    /// <inheritdoc cref="GuestManager.EndCommandAsync"/>
    public async Task EndAsync(Guest guest, string name, TimeSpan grace, CancellationToken cancellation)
    {
        if (name == GuestCommand.Streamed && !guest.Channel.HasStreams)
            return;
        await SendAsync(guest, GuestCommand.End(name, grace), grace + KillTimeout, "end its " + name, cancellation);
        if (name != GuestCommand.Streamed)
            return;
        // An agent of 0.2.0 or older ignores that request. It kills a command within a second once its sender has left.
        using var late = new CancellationTokenSource(AgentTimeout, time);
        await guest.Channel.WaitForStreamsAsync(late.Token);
    }

    /// <summary>Asks the agent to stop the application, and waits until the guest exits or the grace period is over.</summary>
    public async Task TellToStopAsync(Guest guest, TimeSpan grace, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(grace + KillTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        Task heard = guest.Channel.WaitForListenerAsync(both.Token);
        await Task.WhenAny(heard, guest.Ended, Task.Delay(AgentTimeout, time, both.Token));
        if (heard.IsCompletedSuccessfully)
        {
            IReadOnlyList<string> hook = guest.Stage == GuestStage.Started ? guest.Spec.Manifest.Hooks.Stop ?? [] : [];
            Task told = guest.Channel.SendAsync(guest.WithSettings(GuestCommand.Stop(hook, grace)), both.Token);
            await Task.WhenAny(told, guest.Ended);
        }
        else
        {
            // The agent does not ask for commands, as when its link is damaged. In a namespace it hears signals too.
            guest.Record.Process?.Terminate();
            await guest.Ended.WaitAsync(grace, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        // What has not ended by then the caller kills.
        await guest.Ended.WaitAsync(KillTimeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static GuestException AgentTooOld(Guest guest) =>
        new(
            ProblemCode.InvalidRequest,
            $"The guest of {guest.Application} {guest.Version} was started by a daemon before 0.6.0, "
                + "and cannot run this command. Run Restart-AppVersion."
        );
}
