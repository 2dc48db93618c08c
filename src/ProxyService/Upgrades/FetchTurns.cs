using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>
/// Lets one release of an application be fetched at a time: the one that most nodes announced, or else the one that has waited
/// longest. So a node that announces versions which it does not have delays the others by one attempt each, and no more. A
/// release whose source an operator named does not wait.
/// </summary>
internal sealed class FetchTurns
{
    private readonly List<Turn> _turns = [];
    private readonly Lock _lock = new();

    /// <summary>Waits for the turn to fetch a release of an application. Disposing of the result ends the turn.</summary>
    public async Task<IDisposable> TakeAsync(string application, SourceCandidates sources, CancellationToken cancellation)
    {
        var turn = new Turn(this, application, sources);
        lock (_lock)
            _turns.Add(turn);
        sources.Changed += turn.Look;
        turn.Look();
        try
        {
            await turn.Begun.WaitAsync(cancellation);
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    private void Next(string application)
    {
        lock (_lock)
        {
            List<Turn> turns = _turns.FindAll(turn => turn.Application == application);
            foreach (Turn turn in turns.Where(turn => turn.Sources.IsNamed))
                turn.Begin();
            if (!turns.Exists(turn => turn.Begun.IsCompleted))
                turns.MaxBy(turn => turn.Sources.Addresses.Length)?.Begin();
        }
    }

    private void End(Turn turn)
    {
        lock (_lock)
        {
            if (!_turns.Remove(turn))
                return;
        }
        Next(turn.Application);
    }

    private sealed class Turn(FetchTurns turns, string application, SourceCandidates sources) : IDisposable
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Application => application;

        public SourceCandidates Sources => sources;

        public Task Begun => _begun.Task;

        public void Begin() => _begun.TrySetResult();

        public void Look() => turns.Next(application);

        public void Dispose()
        {
            sources.Changed -= Look;
            turns.End(this);
        }
    }
}
