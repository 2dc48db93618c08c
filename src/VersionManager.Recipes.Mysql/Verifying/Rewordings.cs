using System.Security.Cryptography;
using System.Text;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>
/// Remembers the texts that the server's own dump or upgrade has reworded in a way that <see cref="PrintedSql"/> does not know.
/// No further copy would make them equal, so they count as not compared for as long as neither text changes.
/// </summary>
internal sealed class Rewordings(ServerPair servers)
{
    private const string ClientChanges = $"""
        SELECT 1 FROM performance_schema.events_statements_summary_by_user_by_event_name
        WHERE count_star > sum_errors AND user <> '{Server.Account}' AND event_name RLIKE '/(create|alter|rename|call|[eE]xecute)'
        """;

    private readonly string _known = new Options(servers.Hook).State["reworded"];

    private string NewCopy => servers.CopyMarker("uncompared-copy");

    /// <summary>Runs a full copy, whose first comparison may then find rewordings.</summary>
    public void ExpectFrom(Action copy)
    {
        string before = SourceChanges();
        copy();
        Files.Replace(NewCopy, before, isDurable: false);
    }

    /// <summary>Returns the names of those differences that are only rewordings.</summary>
    public List<string> Among(List<(string Name, string? Wordings)> differences)
    {
        var hashes = differences
            .Where(one => one.Wordings is not null)
            .ToDictionary(one => one.Name, one => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(one.Wordings!))));
        // The copy may have missed a change that a client made meanwhile.
        if (hashes.Count > 0 && Files.ReadOrEmpty(NewCopy) == SourceChanges() && servers.Target.Value(ClientChanges) == "")
            Files.Replace(_known, string.Join('\n', hashes.Values));
        File.Delete(NewCopy);
        HashSet<string> known = [.. Files.ReadOrEmpty(_known).Split('\n')];
        return [.. hashes.Keys.Where(name => known.Contains(hashes[name]))];
    }

    private string SourceChanges() =>
        string.Join(
            ' ',
            servers.Source.Pairs("SHOW GLOBAL STATUS WHERE variable_name IN ('Com_create_view', 'Com_alter_table')")
        );
}
