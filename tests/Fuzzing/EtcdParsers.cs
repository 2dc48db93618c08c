using System.Text;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Handovers;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parsers of the etcd recipe: settings, help, flags, YAML, members, the member's files and metrics.</summary>
internal static class EtcdParsers
{
    public static void Read(byte[] input)
    {
        string text = Encoding.Latin1.GetString(input);
        Settings[] all = [Settings.Parse(text), Settings.FromHelp(text), new Settings().AddFlags(text.Split(' '))];
        if (all.Any(settings => $"{Settings.Parse($"{settings}")}" != $"{settings}"))
            throw new InvalidOperationException("Settings are not read as they were written.");
        string[] hosts = Membership.Split(text);
        if (!Membership.Split(string.Join(' ', hosts)).SequenceEqual(hosts))
            throw new InvalidOperationException("Members are not read as they were written.");
        if (Snapshots.ParseHeader(input) is { } header && header.Bytes < 2L * header.PageBytes)
            throw new InvalidOperationException("A database is smaller than its meta pages.");
        string[] options = MemberOptions.Parse(MemberOptions.VariablesIn(text.Split('\0'))).Lines;
        if (!MemberOptions.Parse(string.Join('\n', options).Split('\n')).Lines.SequenceEqual(options))
            throw new InvalidOperationException("Options are not read as they were written.");
        _ = (Endpoint.OfUrl(text), StartRecord.Parse(text), Attempt.Succeeds(() => ConfigFile.Parse(text, "etcd.yml")));
        Dictionary<string, bool> names = [];
        V2Files.ReadSnapshot(input, names);
        V2Files.ReadLog(input, names);
        if (names.Keys.Any(name => name.LastIndexOf('/') != 0 || name.Any(c => c is '?' or '#' or <= ' ' or > '~')))
            throw new InvalidOperationException("The name of a v2 key is not one segment of a URL.");
        try
        {
            var metrics = new Metrics(text);
            _ = (metrics.Writes, metrics.AuthChanges, metrics.AuthRevision, metrics.Quota);
        }
        catch (HookException)
        {
            // A value is not a number.
        }
    }
}
