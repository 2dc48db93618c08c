using System.Text;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parsers of the recipes' program.</summary>
internal static class RecipeParsers
{
    public static void ReadConnectionInfo(byte[] input)
    {
        List<(string, string)> pairs;
        try
        {
            pairs = ConnectionInfo.Parse(Encoding.UTF8.GetString(input));
        }
        catch (FormatException)
        {
            return;
        }
        if (!ConnectionInfo.Parse(ConnectionInfo.Format(pairs)).SequenceEqual(pairs))
            throw new InvalidOperationException("A connection string is not read as it was written.");
    }

    public static void ReadArchiveCommand(byte[] input)
    {
        if (BackupStanza.Parse(Encoding.UTF8.GetString(input)) is not [string program, .. string[] options])
            return;
        if (Path.GetFileName(program) != "pgbackrest" || options.Any(option => option is not ['-', '-', ..]))
            throw new InvalidOperationException("Another program or command would run.");
    }

    public static void ReadWal(byte[] input)
    {
        try
        {
            // The checksum would keep changed records from getting this far.
            WalRecords.ReadBlocks(input, 7, 12 + input.Length % 7, _ => { });
            if (WalRecords.Read(input, 40, new WalFormat(15, 256, 1024), _ => { }) < 40)
                throw new InvalidOperationException("The position has moved backwards.");
        }
        catch (FormatException)
        {
            // The verifier then reads everything again.
        }
    }

    public static void ReadDump(byte[] input)
    {
        string dump = Encoding.Latin1.GetString(input);
        var joined = new StringBuilder();
        foreach (Statement statement in Statement.Split(dump))
            statement.AppendTo(joined);
        if (joined.ToString() != dump)
            throw new InvalidOperationException("The statements do not add up to the dump.");
        _ = DumpAdapter.Adapt(dump, 12);
    }
}
