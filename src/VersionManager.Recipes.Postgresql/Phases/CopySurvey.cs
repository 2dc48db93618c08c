using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Phases;

/// <summary>What a switch's check will find in a server that is not managed yet.</summary>
internal sealed class CopySurvey
{
    // The import or the release settles these, and the temporary server has neither.
    private static readonly Rule[] Premature =
    [
        ServerDecision.WalLevelTooLow,
        ServerDecision.ReplicationLimit,
        ServerDecision.RollbackNeedsSetting,
        ServerDecision.SettingNotCopied,
        ServerDecision.TargetLacksSetting,
        ServerDecision.PgoutputNotAllowed,
    ];

    private readonly ServerPair _servers;
    private readonly SourceFacts _source;
    private readonly TargetFacts _target;
    private readonly List<string> _unreachable;
    private readonly (string Name, DatabaseFacts Objects, ExpressionFacts Expressions)[] _databases;
    private CopyMethod[] _methods;
    private bool _recomputes;

    /// <param name="servers">The source, and an empty target.</param>
    /// <param name="copy">Their facts. The target may stand in for a later version.</param>
    /// <param name="methods">Those that the switch may choose.</param>
    public CopySurvey(ServerPair servers, CopyFacts copy, CopyMethod[] methods)
    {
        (_servers, Copy, _methods, _source) = (servers, copy, methods, Check.ReadSource(servers.Source));
        _target = Check.Read(servers.Target, "describe-target", CatalogJson.Default.TargetFacts);
        _target = _target with { Major = copy.TargetVersion / 10000 };
        _unreachable = [.. servers.Source.UnreachableDatabases().Select(database => database.Name)];
        List<Database> databases = servers.Source.Databases();
        _databases = new (string, DatabaseFacts, ExpressionFacts)[databases.Count];
        servers.ForEach(databases, database =>
        {
            (DatabaseFacts objects, ExpressionFacts expressions) = Check.Observe(servers, database, new(copy, methods[^1]));
            _databases[databases.IndexOf(database)] = (database.Name, objects, expressions);
        });
    }

    public CopyFacts Copy { get; private set; }

    /// <summary>After <see cref="Run"/>, the items of <see cref="Trial.TriedVariable"/>.</summary>
    public string[] Tried { get; private set; } = [];

    /// <summary>The refusals and warnings that hold for every method that the switch may choose.</summary>
    public static IEnumerable<Finding> Certain(IEnumerable<IEnumerable<Finding>> byMethod) =>
        byMethod
            .Aggregate((common, next) => common.Intersect(next))
            .Where(finding => finding.Severity != Severity.Note && !Premature.Any(rule => rule.Id == finding.Id));

    /// <summary>The same observations, for a method without replication.</summary>
    public CopySurvey For(CopyMethod method, bool recomputes)
    {
        var other = (CopySurvey)MemberwiseClone();
        (other.Copy, other._methods, other._recomputes) = (RestartDecision.WithoutReplication(Copy), [method], recomputes);
        return other;
    }

    public List<Finding> Findings()
    {
        List<Finding> findings = [.. Certain(_methods.Select(method => OfServer(method.Basis())))];
        if (new RoleCodeDecision(Copy, _methods[^1]).ReverseObstacle() is string obstacle)
            findings.Add(MethodDecision.ReverseReplicationUnsafe.Of(obstacle));
        foreach ((_, DatabaseFacts objects, ExpressionFacts expressions) in _databases)
            findings.AddRange(
                Certain(_methods.Select(method => new DatabaseDecision(With(method.Basis()), objects, expressions).Findings()))
            );
        return _methods[0].Restarts() ? [.. RestartDecision.Remaining(findings, _methods[0], _recomputes)] : findings;
    }

    /// <summary>The findings. Unless they refuse, it also tries the definitions.</summary>
    /// <param name="hostFolder">See <see cref="Trial"/>.</param>
    public List<Finding> Run(string? hostFolder)
    {
        List<Finding> findings = Findings();
        IEnumerable<string> untried =
            from database in _databases
            where !new DatabaseDecision(With(_methods[0]), database.Objects, database.Expressions).AllowsTrial
            select database.Name;
        if (findings.Texts(Severity.Refusal) is [] && _target.Major == _servers.Target.Major)
            Tried = new Trial(_servers, isLogical: _methods is [CopyMethod.Logical or CopyMethod.Reloaded], hostFolder).Run(
                except: untried
            );
        return findings;
    }

    private IEnumerable<Finding> OfServer(CopyMethod method) =>
        new ServerDecision(With(method)).Findings().Concat(new CopyDecision(Copy, method).Findings());

    private PrimaryFacts With(CopyMethod method) =>
        new(_servers.Request, _source, _target, method)
        {
            FreeBytes = long.MaxValue,
            PauseCopyBytes = Copy.PauseCopyBytes,
            UnreachableDatabases = _unreachable,
        };
}
