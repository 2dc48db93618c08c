using System.Text;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;

namespace VersionManager.Recipes.Tests;

public sealed class RedisComparisonTests
{
    [Fact]
    public void Read_LongValues_HashesThemButNotTheirNames()
    {
        string text = new('a', 5 * ResponseInput.LongestText + 1);

        Response pairs = Read(
            $"*6\r\n{Bulk(text)}{Bulk(text)}{Bulk("")}{Bulk(text)}$-1\r\n{Bulk($"{text[1..]}b")}",
            Verbatim.Names
        );

        Assert.Equal([text, "", null], [pairs[0].Text, pairs[2].Text, pairs[4].Text]);
        Assert.Equal(65, pairs[1].Text!.Length);
        Assert.Equal(pairs[1], pairs[3]);
        Assert.NotEqual(pairs[1], pairs[5]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\r\n")]
    [InlineData("$x\r\n")]
    [InlineData("$1\r\nabc")]
    [InlineData("*2000000000\r\n:1\r\n")]
    public void Read_BadInput_Throws(string input) => Assert.ThrowsAny<IOException>(() => Read(input, Verbatim.All));

    [Theory]
    [InlineData("0.10000000000000001", "0.1", true)]
    [InlineData("1.0000000000000001e+300", "1e300", true)]
    [InlineData("-0", "0", true)]
    [InlineData("0.1", "0.10000000000000002", false)]
    [InlineData("inf", "-inf", false)]
    public void Parse_ScoresOfTwoVersions_ComparesTheirValues(string scanned, string lookedUp, bool areEqual)
    {
        var part = new Part("z", "zset", 1, 1);

        Content first = part.Parse(new(part), Read($"*2\r\n{Bulk("0")}*2\r\n{Bulk("m")}{Bulk(scanned)}", part.Verbatim));
        Content second = part.Parse(new(part, Names: ["m"]), Read($"*1\r\n{Bulk(lookedUp)}", part.Verbatim));

        Assert.Equal(areEqual, Assert.Single(first.Elements) == Assert.Single(second.Elements));
    }

    [Fact]
    public void PieceLength_LargeElements_BoundsTheBytes() =>
        Assert.Equal(4, new Part("l", "list", 1000, 1000 << 16).PieceLength);

    [Theory]
    [InlineData(1000, 1001, 0, true)]
    [InlineData(1000, 1001, 60_000, false)]
    [InlineData(1000, -1, 60_000, true)]
    [InlineData(1000, 201_000, 260_000, false)]
    [InlineData(201_000, 1000, 260_000, true)]
    public void FindDifference_ExpiryTimes_AllowsOnlyTheTolerance(long source, long target, long tolerance, bool differs)
    {
        Outcome? found = KeyComparer.FindDifference(
            new() { Type = "set", Expiry = source },
            new() { Type = "set", Expiry = target },
            tolerance,
            false
        );

        Assert.Equal(differs, found is not null);
    }

    [Theory]
    [InlineData("hash", true, false)]
    [InlineData("hash", false, true)]
    [InlineData("set", true, true)]
    public void FindDifference_AbsentInTheTarget_LeavesAHashWithTtlsToItsFields(string type, bool hasFieldTtls, bool differs) =>
        Assert.Equal(differs, KeyComparer.FindDifference(new() { Type = type }, new(), 0, hasFieldTtls) is not null);

    [Theory]
    [InlineData(1000, 1, 50_000, true)]
    [InlineData(1001, 1, 50_000, false)]
    [InlineData(1, 50_001, 1_000_000, false)]
    [InlineData(2, 30_000, 50_000, false)]
    public void IsFeasible_Keys_MustFitIntoMemoryAndThePause(int keys, long cost, long allowance, bool expected) =>
        Assert.Equal(expected, KeyRepair.IsFeasible([.. Enumerable.Repeat(cost, keys)], allowance));

    [Theory]
    [InlineData("redis_version:6.2.14", false, "get", 8474)]
    [InlineData("redis_version:7.2.4", true, "xreadgroup", 12898)]
    [InlineData("redis_version:7.2.4", true, "get", 0)]
    [InlineData("redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:8.6.0", true, "xadd", 0)]
    [InlineData("redis_version:8.6.1", true, "xadd", 14794)]
    [InlineData("redis_version:8.6.1", false, "xadd", 0)]
    [InlineData("redis_version:8.6.2", true, "xadd", 0)]
    [InlineData("redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:7.2.7", true, "xreadgroup", 12898)]
    [InlineData("redis_version:8.8.0", false, "TS.INCRBY", 2109)]
    [InlineData("redis_version:8.2.1", false, "cf.loadchunk", 1014)]
    [InlineData("redis_version:8.10.0", false, "cf.loadchunk", 0)]
    public void Find_Source_NamesOnlyItsBugs(string info, bool isLogical, string command, int fix) =>
        Assert.Equal(fix, KnownBugs.Find(new Info(info), isLogical, $"cmdstat_{command}:calls=1").SingleOrDefault()?.Source ?? 0);

    [Theory]
    [InlineData("8.2.0", true, 1)]
    [InlineData("8.2.0", false, 0)]
    [InlineData("8.6.1", true, 0)]
    public void Find_BugOfOneSide_SparesTheOther(string version, bool isTarget, int count) =>
        Assert.Equal(count, KnownBugs.Find(new Info($"redis_version:{version}"), true, "cmdstat_xadd", isTarget).Count());

    [Fact]
    public void Merge_ServersOfOneGuest_HidesNoFinding()
    {
        Evidence merged = GuestEvidence.Merge(
            new Dictionary<int, Evidence>
            {
                [6379] = new("keys", 1, 2, 3, 0.5) { Differences = ["db0 a"] },
                [6380] = new("keys", 1, 5, 7, 1),
            }
        );

        Assert.Equal((2, 7, 10, 0.5), (merged.Objects, merged.Items, merged.Bytes, merged.Coverage));
        Assert.Equal(["port 6379 db0 a"], merged.Differences);
    }

    [Theory]
    [InlineData("HYLL1...22222222r", true)]
    [InlineData("HYLL1...11111111x", false)]
    public void WithoutCachedCount_HyperLogLog_KeepsItsRegisters(string other, bool areEqual) =>
        Assert.Equal(
            areEqual,
            new Element("0", "HYLL1...11111111r").WithoutCachedCount() == new Element("0", other).WithoutCachedCount()
        );

    [Fact]
    public void Note_Mismatch_IsClearedOnlyByACompleteRead()
    {
        (var findings, var key) = (new Findings(10), new Key(0, "a"));
        Assert.True(findings.MayReadAll(key, 10));
        findings.Note(key, new(Verdict.Unequal, "element b"));

        Assert.True(findings.MayReadAll(key, 10));
        Assert.False(findings.MayReadAll(new(0, "other"), 10));
        findings.Note(key, new(Verdict.Sampled));
        Assert.Equal("element b", findings.Mismatches[key].Detail);
        findings.Note(key, new(Verdict.Equal));
        Assert.Empty(findings.Mismatches);
    }

    [Theory]
    [InlineData("allkeys-lru", 9, false, 2)]
    [InlineData("allkeys-lru", 1, false, 1)]
    [InlineData("volatile-lru", 9, true, 2)]
    [InlineData("volatile-lru", 9, false, 0)]
    public void Excuse_MissingKeys_TakesOnlyEvictableOnesAndLeavesThemUnproven(
        string policy,
        long count,
        bool hasExpiry,
        int excused
    )
    {
        var findings = new Findings(0);
        var missing = new Outcome(Verdict.Unequal, "missing") { IsInSource = true, HasExpiry = hasExpiry };
        findings.Note(new(0, "a"), missing);
        findings.Note(new(0, "b"), missing);
        findings.Note(new(0, "extra"), missing with { IsInSource = false, IsInTarget = true });

        findings.Excuse(new(0, policy), new(count, policy));

        Assert.Equal((excused, 3 - excused, 3), (findings.Evicted.Count, findings.Mismatches.Count, findings.Unproven.Count));
    }

    [Fact]
    public void RefuseScan_MoreThanThePauseCanRead_NamesTheWaysOut()
    {
        Assert.Null(Keyspace.RefuseScan(5_000_000, 20_000));
        Assert.EndsWith(
            "above 20000 ms, or set REDIS_VERIFY to off.",
            Keyspace.RefuseScan(5_000_000, 10_000),
            StringComparison.Ordinal
        );
    }

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private static Response Read(string input, Verbatim verbatim) =>
        new ResponseInput(new MemoryStream(Encoding.Latin1.GetBytes(input))).Read(verbatim);
}
