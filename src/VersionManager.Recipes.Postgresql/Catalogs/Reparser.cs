using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Catalogs;

/// <summary>
/// Asks a server whether two texts mean the same. Versions print an expression differently, and even one version can print it
/// differently after a restore.
/// </summary>
internal sealed class Reparser(Session session) : IDisposable
{
    private const int Rounds = 3;
    private bool _isOpen;

    /// <summary>Null if the server rejects the original.</summary>
    public bool? AreEquivalent(string original, string copy)
    {
        if (original == "" || copy == "")
            return false;
        (List<string> originals, List<string> copies) = ([original], [copy]);
        for (int round = 0; round < Rounds; round++)
        {
            originals.Add(Reparse(originals[^1]));
            if (originals[^1] == "")
                return null;
            if (copies.Contains(originals[^1]))
                return true;
            copies.Add(Reparse(copies[^1]));
            if (originals.Contains(copies[^1]))
                return true;
        }
        return false;
    }

    public void Dispose()
    {
        if (_isOpen)
            session.Execute("ROLLBACK");
    }

    private string Reparse(string statements)
    {
        if (!_isOpen)
        {
            _isOpen = true;
            session.Execute(File.ReadAllText(Options.SqlFile("catalog-reparse")));
        }
        return RawText.Encoding.GetString(
            session.Value<byte[]>("SELECT vmproxy_cutover_probe.vmproxy_reparse($1)", RawText.Encoding.GetBytes(statements))
        );
    }
}
