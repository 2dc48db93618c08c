using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A query for the objects to which a rule applies.</summary>
internal sealed record Probe(Rule Rule, string Query)
{
    /// <summary>Returns the objects by the id of their rule, without the rules that have none.</summary>
    public static Dictionary<string, List<string>> Observe(IEnumerable<Probe> probes, Func<string, List<string>> query) =>
        probes.Select(probe => (probe.Rule.Id, Names: query(probe.Query))).Where(found => found.Names.Count > 0).ToDictionary();

    public Finding[] Check(Dictionary<string, List<string>> found, params object?[] before) =>
        Rule.IfAny(found.GetValueOrDefault(Rule.Id, []), before);
}
