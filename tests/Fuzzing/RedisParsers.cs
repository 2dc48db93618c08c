using System.Text;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Handovers;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parsers of the Redis recipe.</summary>
internal static class RedisParsers
{
    public static void ReadText(byte[] input)
    {
        string raw = Encoding.Latin1.GetString(input);
        if (Words.Unquote(Words.Quote(raw)) != raw)
            throw new InvalidOperationException("A value is not read as it was written.");
        _ = new Info(raw).CopyMilliseconds;
        _ = Client.Lines(Recipes.Redis.Phases.ClientList.Parse(raw)).Count();
        string plain = ConfigEdits.Append(ConfigEdits.WithGuard(raw, isOn: false));
        if (ConfigEdits.WithGuard(ConfigEdits.WithGuard(raw, isOn: true), isOn: false) != plain)
            throw new InvalidOperationException("The guard has changed other lines.");
        _ = ConfigEdits.WithRole(ConfigEdits.ReturnedSentinel(raw, raw), raw);
        try
        {
            _ = Probe.Parse(raw, raw);
            _ = ConfigRewrites.FindChanges(
                raw,
                new()
                {
                    ["maxmemory"] = "0",
                    ["save"] = "",
                    ["proc-title-template"] = "",
                }
            );
            _ = HostConfig.Parse(raw).PasswordOf("default", raw);
            _ = ConfigFile.Lines(raw).Sum(line => Words.Split(line.Text).Count);
            _ = ClusterNode.Parse(raw).ConvertAll(node => node.Format(hasShards: true));
        }
        catch (HookException)
        {
            // The operator gets this message.
        }
    }

    public static void ReadResponses(byte[] input)
    {
        var responses = new ResponseInput(new MemoryStream(input));
        string[] types = ["string", "list", "set", "zset", "hash", "stream", Part.Pending];
        try
        {
            while (true)
            {
                Response response = responses.Read(Verbatim.Names);
                foreach (Part part in types.Select(type => new Part("key", type, 1, 1 << 20)))
                    _ = part.Parse(new(part), response);
            }
        }
        catch (IOException)
        {
            // The hook reports a lost connection.
        }
    }

    public static void ReadLog(byte[] input)
    {
        var log = new RespInput(new MemoryStream(input));
        var expiry = new Expiry(1000, targetHasFieldTtls: true);
        try
        {
            while (log.Read() is { } command)
                _ = expiry.Adapt(command.Values, forgetsDeleted: true);
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            // The copy fails with this message.
        }
        if (log.Consumed > input.Length)
            throw new InvalidOperationException("The next replay would skip bytes.");
    }
}
