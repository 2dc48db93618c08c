using System.Text;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parsers of the MySQL recipe.</summary>
internal static class MysqlParsers
{
    public static void ReadBinaryLog(byte[] input)
    {
        Column[] columns = [.. Enumerable.Range(0, 20).Select(at => new Column($"c{at}", at % 2 == 0 ? "int" : "binary"))];
        var table = new Table("a", "k", columns, "PRIMARY", [.. Enumerable.Range(0, columns.Length)], 1);
        try
        {
            new BinaryLog(_ => table, new()).Read(new MemoryStream(input), 4, input.Length);
        }
        catch (IOException)
        {
            // No event starts where the previous one ends.
        }
    }

    public static void ReadHostOutput(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        _ = HostClient.Parse(text);
        _ = HostOptions.ParseHelp(text).ToList();
        _ = GuestFiles.ParseConfigured(text, text);
        string[] options = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (HostOptions.Check(options).Length == 0)
            _ = HostOptions.ToLines(options, "/d").Select(HostOptions.NameIn).ToList();
        // A guest chooses these.
        if (new RuntimeOptions([new(text, text, true), new("a", text, true)]).Lines().Any(line => line.Contains('\n')))
            throw new InvalidOperationException("A variable has become several lines.");
    }

    public static void ReadPrinted(byte[] input) =>
        _ = (PrintedSql.Normalize(Encoding.UTF8.GetString(input)), Observer.IsDefinition(Encoding.UTF8.GetString(input)));

    public static void ReadGtids(byte[] input)
    {
        string list = Encoding.UTF8.GetString(input);
        try
        {
            if (Gtids.Except(Gtids.Latest(list), list) != "")
                throw new InvalidOperationException("A list lacks its own position.");
        }
        catch (HookException)
        {
            // It is not a list of GTIDs.
        }
    }

    public static void ReadOptions(byte[] input)
    {
        Dictionary<string, string> options = Configuration.Parse(Encoding.UTF8.GetString(input).Split('\n'));
        if (!Configuration.Parse(options.Select(option => $"--loose-{option.Key}={option.Value}")).SequenceEqual(options))
            throw new InvalidOperationException("Options are not read as they were written.");
    }
}
