using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.Hosting;

namespace VersionManager.GatewayService.Voting;

/// <summary>
/// Sends a read to all versions in sync, and gives the client the majority's response (docs/reference/gateway-fan-out.md).
/// </summary>
internal sealed partial class Voter(
    BallotCollector collector,
    DissentJudge judge,
    VoteTally tally,
    TimeProvider time,
    ILogger<Voter> logger
) : IAsyncDisposable
{
    private const string VotesHeader = "VM-Votes";
    private const int MinVoters = 3;

    // These bound the buffered responses, and the requests that pile up at a version that hangs.
    private const int MaxOpenVotes = 256;
    private const int MaxUnfinishedChecks = 32;

    private readonly BackgroundTasks _checks = new();
    private volatile Tuple<VotingSettings, IReadOnlyList<IgnoreRule>>? _rules;
    private int _open;
    private int _checking;

    /// <summary>Serves a read by vote.</summary>
    /// <returns>False if the read must be served as without voting.</returns>
    public async Task<bool> TryRespondAsync(ClientRequest request, VotingSettings settings)
    {
        Route[] voters = VotersOf(request.Routes);
        try
        {
            if (Interlocked.Increment(ref _open) > MaxOpenVotes || voters.Length < MinVoters || !Question.CanAsk(request))
            {
                tally.CountSkipped();
                return false;
            }
            if (
                await VoteAsync(new Question(request, RulesOf(settings), time.GetUtcNow()), voters, request.Aborted)
                is not var (ballot, votes)
            )
                return false;
            await SendAsync(ballot, $"{votes}/{voters.Length}", request.Context);
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    public ValueTask DisposeAsync() => _checks.DisposeAsync();

    // A canary's own clients are there to see its responses.
    private static Route[] VotersOf(RouteSnapshot routes) =>
        routes.FansOut && !routes.ReadOrder.Contains(routes.Canary) ? [.. routes.ReadOrder.Where(route => !route.Behind)] : [];

    private async Task<(Ballot Ballot, int Votes)?> VoteAsync(Question question, Route[] voters, CancellationToken aborted)
    {
        long mark = judge.Mark();
        // It has no timer, and the requests may outlive this method.
        var stop = new CancellationTokenSource();
        Task<Ballot>[] asked = [.. voters.Select(route => collector.AskAsync(question, route, stop.Token))];
        List<Ballot> cast = [];
        using (aborted.Register(stop.Cancel))
        {
            await foreach (Task<Ballot> next in Task.WhenEach(asked))
            {
                Ballot ballot = await next;
                Ballot[] same = ballot.Counts
                    ? [ballot, .. cast.Where(other => other.Counts && question.Agree(other, ballot))]
                    : [];
                cast.Add(ballot);
                if (same.Length > voters.Length / 2)
                {
                    Ballot winner = same.MaxBy(agreeing => agreeing.Route.Version)!;
                    tally.CountMajority();
                    Task<Ballot>[] others = [.. asked.Where(task => !(task.IsCompleted && same.Contains(task.Result)))];
                    InBackground(() => CheckAsync(question, winner, others, mark, stop));
                    return (winner, same.Length);
                }
                if (2 * cast.Count(other => other.IsUnbuffered) >= voters.Length)
                    await stop.CancelAsync();
            }
        }
        aborted.ThrowIfCancellationRequested();
        return WithoutMajority(question, [.. asked.Select(task => task.Result)], mark, stop.IsCancellationRequested);
    }

    /// <summary>Chooses the response that the client would get without voting, if that is among the ballots.</summary>
    private (Ballot, int)? WithoutMajority(Question question, Ballot[] ballots, long mark, bool wasStopped)
    {
        Ballot? preferred = wasStopped ? null : ballots.FirstOrDefault(ballot => ballot.Counts || ballot.IsUnbuffered);
        if (
            preferred is { Counts: true }
            && ballots.FirstOrDefault(other => other.Counts && question.Difference(preferred, other) is not null) is { } rival
        )
        {
            tally.CountSplit();
            InBackground(() => judge.JudgeAsync(question, preferred, rival, mark, hasMajority: false));
        }
        else
        {
            tally.CountSkipped();
        }
        return preferred is { Counts: true } ? (preferred, ballots.Count(ballot => question.Agree(preferred, ballot)))
            : ballots.All(ballot => ballot.Abstains) ? (ballots[^1], 0)
            : null;
    }

    private async Task CheckAsync(
        Question question,
        Ballot winner,
        Task<Ballot>[] others,
        long mark,
        CancellationTokenSource stop
    )
    {
        if (Interlocked.Increment(ref _checking) > MaxUnfinishedChecks)
            await stop.CancelAsync();
        try
        {
            await Task.WhenAll(others.Select(JudgeAsync));
        }
        finally
        {
            Interlocked.Decrement(ref _checking);
        }

        async Task JudgeAsync(Task<Ballot> asked)
        {
            if (await asked is { Abstains: false } ballot)
                await judge.JudgeAsync(question, winner, ballot, mark, hasMajority: true);
        }
    }

    // A version that hangs must not delay the gateway's exit.
    private void InBackground(Func<Task> check) =>
        _checks.Run(stopping => check().WaitAsync(stopping), failure => CheckFailed(logger, failure));

    private static async Task SendAsync(Ballot ballot, string votes, HttpContext context)
    {
        ResponseSnapshot source = ballot.Response!;
        HttpResponse response = context.Response;
        response.StatusCode = source.Status;
        foreach ((string name, StringValues values) in source.Headers)
        {
            if (!TransferHeaders.IsHopByHop(name) && !name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
                response.Headers[name] = values.Select(value => ResponseCopy.Printable(value!)).ToArray();
        }
        (response.Headers[GatewayHeaders.Version], response.Headers[VotesHeader]) = (ballot.Route.Name, votes);
        if (source.Status is 204 or 205 or 304)
            return;
        if (HttpMethods.IsHead(context.Request.Method))
        {
            response.ContentLength = long.TryParse(source["Content-Length"], out long length) && length >= 0 ? length : null;
            return;
        }
        response.ContentLength = source.Body!.Value.Length;
        await response.Body.WriteAsync(source.Body.Value, context.RequestAborted);
    }

    private IReadOnlyList<IgnoreRule> RulesOf(VotingSettings settings)
    {
        if (_rules is { } parsed && ReferenceEquals(parsed.Item1, settings))
            return parsed.Item2;
        IReadOnlyList<IgnoreRule> rules = [];
        try
        {
            rules = IgnoreRule.ParseAll(settings.Ignore);
        }
        catch (FormatException e)
        {
            InvalidRules(logger, e.Message);
        }
        _rules = Tuple.Create(settings, rules);
        return rules;
    }

    [LoggerMessage(5095, LogLevel.Error, "Voting ignores no fields: {Reason}")]
    private static partial void InvalidRules(ILogger logger, string reason);

    [LoggerMessage(5096, LogLevel.Error, "A vote could not be checked for dissent")]
    private static partial void CheckFailed(ILogger logger, Exception exception);
}
