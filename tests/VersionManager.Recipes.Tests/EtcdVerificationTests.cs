using System.Globalization;
using System.Text;
using Etcdserverpb;
using Google.Protobuf;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Etcd.Verification;
using VersionManager.Recipes.Hooks;
using static VersionManager.Recipes.Tests.EtcdMember;

namespace VersionManager.Recipes.Tests;

/// <summary>
/// The verifier between real servers. VM_SEED and VM_SEED_COUNT select the seeds. VM_OTHER_ETCD names a folder with another
/// version of etcd, which is the source in one half of the seeds and the target in the other.
/// </summary>
public sealed class EtcdVerificationTests
{
    private const long LastingLease = 7;
    private static readonly string[] Plantings = ["changed", "missing", "extra", "damaged", "lease", "version"];
    private static readonly string? Other = Environment.GetEnvironmentVariable("VM_OTHER_ETCD");

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("VM_SEED", 1), Setting("VM_SEED_COUNT", 6))];

    [Theory, MemberData(nameof(Seeds))]
    public async Task Copy_MadeUnderLoad_PassesUntilOneKeyIsPlanted(int seed)
    {
        var random = new Random(seed);
        (string? from, string? to) = seed / Plantings.Length % 2 == 0 ? (Other, (string?)null) : (null, Other);
        using var source = new EtcdMember(from);
        string[] keys = Fill(source.Server, random);
        string key = keys[random.Next(keys.Length)];

        await AssertRehearsalPassesAsync(source, to, random.Next());
        byte[] snapshot = source.Save();
        using var copy = new EtcdMember(to, snapshot);
        Evidence clean = Compare(source, copy).ToEvidence();
        Assert.Empty(clean.Differences);
        Assert.Contains(clean.NotCompared, text => text.StartsWith("the TTLs of leases", StringComparison.Ordinal));
        Assert.Equal(("keys and their history by HashKV; leases, users and roles", 1), (clean.Method, clean.Coverage));
        Assert.InRange(clean.Items, keys.Length, keys.Length + 50);

        string planting = Plantings[seed % Plantings.Length];
        using EtcdMember? damaged = planting == "damaged" ? new(to, Damage(snapshot, key)) : null;
        string expected = damaged is null
            ? Plant(planting, source.Server, copy.Server, key, random)
            : $"key '{key}' has another value";
        foreach (Findings findings in new[] { Compare(source, damaged ?? copy), CompareRanges(source, damaged ?? copy) })
        {
            Assert.StartsWith(expected, Assert.Single(findings.Differences), StringComparison.Ordinal);
            using var output = new StringWriter();
            HookException error = Assert.Throws<HookException>(() =>
                findings.Conclude(new(new Dictionary<string, string>(), output))
            );
            Assert.Contains(expected, error.Message, StringComparison.Ordinal);
            Assert.Contains("\"coverage\":0,\"differences\":[\"key ", $"{output}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Compare_EachOtherKindOfDifference_NamesIt()
    {
        using var source = new EtcdMember(Other);
        source.Server.Write(Put("key"));
        source.Server.Grant(1);
        AddAccounts(source.Server);
        using var copy = new EtcdMember(null, source.Save());
        Server[] both = [source.Server, copy.Server];
        void AssertFound(string difference) => Assert.Contains(difference, Compare(source, copy).Differences);

        source.Server.Write(Put("key", [1]));
        AssertFound("the revision would go back from 3 to 2");
        copy.Server.Write(Put("key", [2]));
        Array.ForEach(both, server => server.Write(Put("key")));
        AssertFound("the history of revisions 1 to 4 differs");
        copy.Server.Compact(4);
        AssertFound("the history before revision 4 is missing");
        source.Server.Compact(4);
        Assert.Empty(Compare(source, copy).Differences);

        copy.Server.Revoke(1);
        AssertFound("lease 0000000000000001 is missing");
        copy.Server.Grant(2);
        AssertFound("lease 0000000000000002 is extra");
        copy.Server.Administer(
            (auth, call) => auth.RoleRevokePermission(new() { Role = "reader", Key = ByteString.CopyFromUtf8("a") }, call)
        );
        AssertFound("role reader is '' instead of 'Read ['a', '')'");
        copy.Server.Administer((auth, call) => auth.UserRevokeRole(new() { Name = "root", Role = "reader" }, call));
        AssertFound("user root is 'root' instead of 'reader, root'");
        source.Server.Administer((auth, call) => auth.AuthEnable(new(), call));
        AssertFound("authentication is 'disabled' instead of 'enabled'");
    }

    [Fact]
    public void Ranges_AfterTheSourceWasCompacted_CompareTheUnchangedKeys()
    {
        using var source = new EtcdMember(Other);
        source.Server.Write(Put("changed"), Put("deleted"), Put("kept"), Put("wrong\n", "old value"u8.ToArray()));
        using var copy = new EtcdMember(null, Replace(source.Save(), "old value", "bad value"));
        source.Server.Compact(source.Server.Write(Put("changed", [1]), Delete("deleted"), Put("new")));

        Evidence evidence = CompareRanges(source, copy).ToEvidence();

        Assert.Equal([@"key 'wrong\x0a' has another value"], evidence.Differences);
        Assert.Equal(["2 keys: the source has since changed them and compacted its history"], evidence.NotCompared);
        Assert.Equal(1, evidence.Items);
    }

    [Fact]
    public void Ranges_WithLargeValuesAfterManySmallOnes_ReadSmallPages()
    {
        using var source = new EtcdMember(null);
        foreach (int[] chunk in Enumerable.Range(0, 300).Chunk(100))
            source.Server.Write(chunk.Select(index => Put($"a{index}")));
        for (int index = 0; index < 12; index++)
            source.Server.Write(Put($"b{index}", new byte[1 << 20]));
        var findings = new Findings();
        List<long> pages = [];

        new KeyRanges(source.Server, source.Server.ReadStatus().Header.Revision, source.Server, findings).Compare(pages.Add);

        Assert.Equal((312, 312), (findings.Keys, findings.Total));
        Assert.InRange(pages.Max(), 1 << 20, 4 << 20);
    }

    private static int Setting(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is string text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;

    private static Findings Compare(EtcdMember source, EtcdMember copy)
    {
        var expected = Contents.FromJson(Contents.Read(source.Server, Metrics.Of(source.Server)).ToJson());
        return Contents.Compare(source.Server, expected, copy.Server, Contents.Read(copy.Server, Metrics.Of(copy.Server)));
    }

    private static Findings CompareRanges(EtcdMember source, EtcdMember copy)
    {
        var findings = new Findings();
        new KeyRanges(source.Server, copy.Server.ReadStatus().Header.Revision, copy.Server, findings).Compare();
        return findings;
    }

    private static void AddAccounts(Server server)
    {
        server.Administer((auth, call) => auth.UserAdd(new() { Name = "root", Password = Password }, call));
        foreach (string role in (string[])["root", "reader"])
        {
            server.Administer((auth, call) => auth.RoleAdd(new() { Name = role }, call));
            server.Administer((auth, call) => auth.UserGrantRole(new() { User = "root", Role = role }, call));
        }
        Authpb.Permission read = new() { Key = ByteString.CopyFromUtf8("a") };
        server.Administer((auth, call) => auth.RoleGrantPermission(new() { Name = "reader", Perm = read }, call));
    }

    // Each value ends with a mark that Damage can find in the database's file.
    private static byte[] ValueOf(string key, int bytes, Random random)
    {
        byte[] filling = new byte[bytes];
        random.NextBytes(filling);
        return [.. filling, .. Encoding.ASCII.GetBytes($"<{key}>")];
    }

    private static byte[] Damage(byte[] snapshot, string key) => Replace(snapshot, $"<{key}>", $"<{key}]");

    private static byte[] Replace(byte[] file, string text, string replacement) =>
        Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(file).Replace(text, replacement, StringComparison.Ordinal));

    // Returns the keys, which no later client changes.
    private static string[] Fill(Server server, Random random)
    {
        (int count, int bytes) = random.Next(10) switch
        {
            0 => (10_000, 100),
            1 or 2 => (8, 1 << 20),
            3 or 4 or 5 => (random.Next(100, 1000), 1000),
            _ => (random.Next(1, 40), 10),
        };
        server.Grant(LastingLease);
        string[] keys = [.. Enumerable.Range(0, count).Select(index => $"{(char)random.Next('a', 'z')}/{index}")];
        foreach (string[] chunk in keys.Chunk(bytes > 1000 ? 1 : 100))
            server.Write([.. chunk.Select(key => Put(key, ValueOf(key, random.Next(bytes), random)))]);
        if (random.Next(8) > 0)
            return keys;
        AddAccounts(server);
        server.Administer((auth, call) => auth.AuthEnable(new(), call));
        return keys;
    }

    // As a rehearsal does it, while a client writes, deletes, grants and revokes leases, and in some seeds compacts.
    private static async Task AssertRehearsalPassesAsync(EtcdMember source, string? programs, int seed)
    {
        using var stop = new CancellationTokenSource();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task load = Task.Factory.StartNew(
            () =>
            {
                var random = new Random(seed);
                using Server client = source.Connect();
                for (long round = 100; !stop.IsCancellationRequested; round++)
                {
                    string Key() => $"{(char)random.Next('a', 'z')}/busy";
                    client.Grant(round);
                    client.Write(Delete(Key()));
                    client.Write(Put(Key(), lease: round));
                    if (round > 101)
                        client.Revoke(round - 2);
                    long revision = client.Write(Put(Key(), [(byte)round]));
                    if (seed % 3 == 0 && round % 4 == 0)
                        client.Compact(revision - random.Next(2));
                    started.TrySetResult();
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await Task.WhenAny(started.Task, load);
            var before = Catalog.Read(source.Server, Metrics.Of(source.Server));
            byte[] snapshot = source.Save();
            var after = Catalog.Read(source.Server, Metrics.Of(source.Server));
            using var copy = new EtcdMember(programs, snapshot);
            Findings findings = CompareRanges(source, copy);
            Catalog.Compare(before, after, Catalog.Read(copy.Server, Metrics.Of(copy.Server)), findings);

            Assert.Empty(findings.Differences);
            Assert.Equal(findings.Total, findings.Keys + findings.LostKeys);
            Assert.InRange(findings.LostKeys, 0, seed % 3 == 0 ? 25 : 0);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    // Both servers get the same number of revisions, so that only the key differs. Returns the start of the expected finding.
    private static string Plant(string planting, Server source, Server copy, string key, Random random)
    {
        byte[] value = ValueOf(key, random.Next(4) == 0 ? 1 << 20 : 10, random);
        RequestOp filler = Put("m/filler");
        (RequestOp[] OfSource, RequestOp[] OfCopy, string Finding) change = planting switch
        {
            "changed" => ([Put(key, value)], [Put(key, [.. value[..^1], 0])], "has another value"),
            "missing" => ([], [Delete(key)], "is missing"),
            "extra" => ([Delete(key)], [], "is extra"),
            "lease" => ([Put(key, value, LastingLease)], [Put(key, value)], "has the lease 0000000000000000 instead of"),
            _ => ([Put(key, value)], [], "has the revisions"),
        };
        source.Write([filler, .. change.OfSource]);
        copy.Write([filler, .. change.OfCopy]);
        // Later writes and a compaction bury the difference.
        bool compacts = random.Next(2) == 0;
        foreach (Server server in new[] { source, copy })
        {
            long revision = server.Write(planting == "version" ? Put(key, value) : filler);
            if (compacts)
                server.Compact(revision);
        }
        return $"key '{key}' {change.Finding}";
    }
}
