namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>Counts the tries at each table in one run, so that the run ends.</summary>
internal sealed class Tries
{
    private readonly Dictionary<string, int> _counts = [];
    private readonly HashSet<string> _inPass = [];

    public int At(TableState state) => _counts.GetValueOrDefault(state.Table.Id());

    /// <summary>Counts a pass that was voided since the table's last turn.</summary>
    public void BeginTurn(TableState state)
    {
        if (_inPass.Remove(state.Table.Id()) && state.Cursor is null)
            _counts[state.Table.Id()] = At(state) + 1;
    }

    /// <summary>Counts a pass that has ended, or a range without a result.</summary>
    public void EndTurn(TableState state, Verdict verdict)
    {
        if (verdict == Verdict.Unknown || state.Cursor is null)
            _counts[state.Table.Id()] = At(state) + 1;
        if (state.Cursor is not null)
            _inPass.Add(state.Table.Id());
    }
}
