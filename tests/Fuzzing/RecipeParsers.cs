using System.Text;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Collations;
using VersionManager.Recipes.Postgresql.Converting;
using VersionManager.Recipes.Postgresql.Dumps;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.HostEdits;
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

    public static void ReadListeners(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        ILookup<string, int> holders = Enumerable.Range(11, 3).ToLookup(inode => $"{inode}");
        if (
            Listener
                .Parse(Listener.TcpSocket(), text, holders)
                .Any(each => !text.Contains(each.Address, StringComparison.Ordinal))
        )
            throw new InvalidOperationException("An address is not in the output.");
        if (Listener.Parse(Listener.UnixSocket(), text, holders).Any(each => each.Address[0] != '/'))
            throw new InvalidOperationException("A path is not absolute.");
    }

    public static void ReadUnitPaths(byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        if (UnitFolder.Parse(text).Any(path => !text.Contains(path, StringComparison.Ordinal)))
            throw new InvalidOperationException("A path is not in the list.");
    }

    public static void ReadIdentity(byte[] input)
    {
        string name = Encoding.Latin1.GetString(input);
        string quoted = $"\"{name.Replace("\"", "\"\"")}\"";
        bool isWord = name.Length > 0 && name.All(letter => letter is '_' or (>= 'a' and <= 'z'));
        if (CatalogReader.Normalize($"public.{quoted}") != $"public.{(isWord ? name : quoted)}")
            throw new InvalidOperationException("An object could be taken for another.");
    }

    public static void EditService(byte[] input)
    {
        string raw = Encoding.Latin1.GetString(input);
        var unit = new Recipes.Hosts.UnitProgram(raw, ["mariadbd"]);
        if (unit.Own is not null && unit.Override("/opt/bin/mariadbd", ["--a"], notifies: false).Any(line => line.Contains('\n')))
            throw new InvalidOperationException("A directive has become two lines.");
        HashSet<string> removed = ["expire_logs_days", "ssl", "extended"];
        var mysql = new Recipes.Mysql.Handovers.OptionAdapter(removed);
        if (mysql.Adapt(raw) is var adapted && (adapted.Count('\n') != raw.Count('\n') || mysql.Adapt(adapted) != adapted))
            throw new InvalidOperationException("An option file has lost a line, or changes again.");
        const string Mark = "#\u0100";
        string marked = new Recipes.Redis.Handovers.SettingAdapter(removed).Adapt(raw, Mark);
        if (Recipes.Redis.Handovers.SettingAdapter.Restore(marked, Mark) != raw)
            throw new InvalidOperationException("A configuration is not restored.");
    }

    public static void EditSettings(byte[] input)
    {
        string raw = Encoding.Latin1.GetString(input);
        _ = (SettingAdapter.FindUnknown(raw), Upgrade.ParseVersion(raw), DebianCluster.Parse(raw));
        Dictionary<string, string> values = SettingFiles.Values(SettingFiles.Parse(raw).Where(entry => entry.Name != ""));
        if (!SettingFiles.Values(SettingFiles.Parse(SettingFiles.Format(values))).SequenceEqual(values))
            throw new InvalidOperationException("Settings that were not edited differ from their record.");
        if (HostOrigin.Parse(raw) is { } origin && HostOrigin.Parse(origin.ToJson())?.ToJson() != origin.ToJson())
            throw new InvalidOperationException("The host's files do not survive a round trip.");
        if (SettingAdapter.AdaptLine(raw.Split('\n')[0], "18").Line?.Contains('\n') == true)
            throw new InvalidOperationException("A setting has become two lines.");
        if (ClusterReplacement.WithPort(raw, "5432", 5433).Count('\n') != raw.Count('\n'))
            throw new InvalidOperationException("The change of the port has added or removed a line.");
        if (
            !new ClusterFiles("15/main", "18/main", "/new", "/data")
                .Settings(raw, isMain: true)
                .Contains("data_directory = '/data'")
        )
            throw new InvalidOperationException("The copy does not name its data directory.");
    }

    public static void ReadLibraries(byte[] input)
    {
        string text = Encoding.Latin1.GetString(input);
        if (Libraries.ParseLinked(text).Any(path => path[0] != '/') || Libraries.ParseArchive(text).Any(e => e.Offset < 0))
            throw new InvalidOperationException("A path or offset is malformed.");
        if (LibraryRecord.Parse(text) is { } record && record.Differences(record.After(record)) is not [])
            throw new InvalidOperationException("Libraries differ from themselves.");
    }

    public static void EditRules(byte[] input)
    {
        string text = Encoding.Latin1.GetString(input);
        string anchored = RuleText.Anchor(text, "/etc");
        if (RuleText.Includes(anchored).Concat(ArchiverFacts.Paths(text)).Any(path => path[0] != '/'))
            throw new InvalidOperationException("A path is not absolute.");
        _ = RuleText.Normalize(RuleText.UseLoopback(RuleText.AdmitOwnClients(anchored, [1, 2])).Split('\n')).Count();
        _ = RuleText.Digest(RuleText.AdmitOwnClients(anchored, ["192.0.2.1"]));
        _ = (Recipes.Postgresql.Pooling.PoolerConsole.Parse(text), PoolerImport.PasswordIn(text, "admin"));
        _ = new Recipes.Postgresql.Pooling.PoolerAccess(new([], [], []), text).Users("unknown");
        string own = ServerLock.WithLines(text + "\n", "");
        if (ServerLock.WithLines(ServerLock.WithLines(own, $"a = 1 {ServerLock.Tag}\n"), "") != own)
            throw new InvalidOperationException("An export would not restore postgresql.conf.");
        if (ServerLock.Enable(ServerLock.Disable(text)) != ServerLock.Enable(text))
            throw new InvalidOperationException("An export would not restore start.conf.");
    }

    public static void ReadWal(byte[] input)
    {
        try
        {
            // The checksum would keep changed records from getting this far.
            WalRecords.ReadBlocks(input, 7, 12 + input.Length % 7, _ => { });
            var changes = new ChangedBlocks(new(true, 0, 1, new(15, 256, 1024), 8192, 131072));
            changes.Add(7, (byte)(input.Length % 5), 0x20, input);
            if (WalRecords.Read(input, 40, new WalFormat(15, 256, 1024), _ => { }) < 40)
                throw new InvalidOperationException("The position has moved backwards.");
        }
        catch (FormatException)
        {
            // The verifier then reads everything again.
        }
    }

    public static void ReadPage(byte[] input)
    {
        if (HeapPage.Read(input)?.Rows > input.Length / 4)
            throw new InvalidOperationException("A page has more rows than line pointers.");
        if (HeapPage.Read(input) is not null && !HeapPage.DifferOnlyInHints(input, input))
            throw new InvalidOperationException("A valid page differs from itself.");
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
