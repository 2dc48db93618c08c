using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Etcd.Checks;
using VersionManager.Recipes.Etcd.Configuration;

namespace VersionManager.Recipes.Tests;

public sealed class EtcdCheckTests
{
    private static readonly Release Old = new("1.0", StartRecord.Parse("3.4.23 2379/2380 0 \n"), false, true, true, true, true);
    private static readonly Release New = Old with { Version = "2.0", IsActive = false };
    private static readonly ReleaseFacts Forward = new(Old, New, true, true, "2379/2380");
    private static readonly ReleaseFacts Back = Forward with { IsForward = false, RunsInTarget = false };
    private static readonly ServerFacts Server = new("3.4.23", 1 << 20, 130 << 20, 3, false, true, "http://0.0.0.0:2380", "", "");

    [Fact]
    public void Releases_ThatCannotRestore_AreRefused()
    {
        (string Ids, ReleaseFacts Facts)[] cases =
        [
            ("", Forward),
            ("", Back),
            ("", From(Old with { HasSupervisor = false })),
            ("OtherUser", To(New with { HasOtherUser = true, HasSupervisor = false })),
            ("TargetWithoutRecipe", Back with { Target = New with { HasSupervisor = false } }),
            ("NoSupervisor", To(New with { HasSupervisor = false })),
            ("NoSupervisor", Back with { Source = Old with { HasSupervisor = false } }),
            ("TargetRecipeTooOld", Back with { Target = New with { ManagesWrites = false } }),
            ("", From(Old with { ManagesWrites = false })),
            ("TargetActive", To(Old)),
            ("StartedOnFullDisk", Started("")),
            ("OtherPorts", Started("3.4.23 3379/2380 0 ")),
        ];
        Assert.All(cases, row => Assert.Equal(row.Ids, row.Facts.Decide().Ids()));
    }

    [Fact]
    public void Servers_WithTheirReleases_GetTheseFindings()
    {
        ServerFacts login = Server with { HasAuthentication = true };
        (string Ids, ServerFacts Server, ReleaseFacts Releases)[] cases =
        [
            ("", Server with { IsPeerPortOpen = null }, Forward),
            ("SimpleTokens", login, Back),
            ("NoRollback", login, Started("3.4.23 2379/2380 0 jwt")),
            ("OverQuota", Server, Started("3.4.23 2379/2380 1048576 ")),
            ("", Server, Started("3.4.23 2379/2380 -1 ")),
            ("OverQuota NoSpaceForCopy", Server with { Bytes = 2L << 30 }, Forward),
            ("NoSpaceForCopy", Server with { FreeBytes = Server.FreeBytes - 1 }, Forward),
            ("PeerPortOpened", Server with { IsPeerPortOpen = false }, Forward),
            (
                "UnrecordedSettings AlarmStays NoRollback",
                Server,
                From(Old with { RecordsSettings = false, ManagesWrites = false })
            ),
            ("NoRollback", Server, From(Old with { HasOtherUser = true })),
            ("NoRollback", Server, From(Old with { HasSupervisor = false })),
            ("BugInTarget", Server, Started("3.5.2 2379/2380 0 ")),
            ("BugReturns", Server with { Etcd = "3.5.16" }, Forward),
            ("BugInSource", Server with { Etcd = "3.5.2" }, Forward),
            ("", Server with { Etcd = "3.5.2" }, Back),
        ];
        Assert.All(cases, row => Assert.Equal(row.Ids, row.Server.Decide(row.Releases).Ids()));
    }

    [Theory]
    [InlineData(true, true, true, 0, "")]
    [InlineData(true, null, true, 0, "")]
    [InlineData(false, null, false, 0, "")]
    [InlineData(true, null, false, 0, "TlsInOneVersion")]
    [InlineData(false, true, true, 0, "TlsInOneVersion")]
    [InlineData(true, true, true, -1, "CertificateOutOfDate")]
    [InlineData(true, true, true, 31, "CertificateOutOfDate")]
    public void Tls_OfBothVersions_MustMatchAndBeValid(bool newer, bool? older, bool isForward, int day, string ids)
    {
        DateTime start = DateTime.UnixEpoch;
        var facts = new TlsFacts("peer", newer, older, newer ? new("peer.crt", start, start.AddDays(30)) : null);

        Assert.Equal(ids, facts.Decide(isForward ? Forward : Back, start.AddDays(day)).Ids());
    }

    [Fact]
    public void Clusters_ThatASnapshotCannotCarry_AreRefused()
    {
        var tls = new MemberFacts(false, ["https://a:2380"], ["https://a:2379"]);
        var two = new NodeFacts(["a", "b", "c"], "a b c", ["a", "b"], ["c"], IsShadow: false);
        (string Ids, IEnumerable<Finding> Findings)[] cases =
        [
            ("", [.. tls.Decide(true, true), .. two.Decide(), .. new ContentFacts(Alarm: null).Decide()]),
            ("Learner", (tls with { HasLearner = true }).Decide(true, true)),
            ("MemberPeerTls", tls.Decide(false, true)),
            ("MemberClientTls", tls.Decide(true, false)),
            ("NodeWithoutMember", (two with { Nodes = ["a", "b", "d"] }).Decide()),
            ("MemberWithoutShadow", (two with { IsShadow = true }).Decide()),
            ("MemberWithoutNode", (two with { Excluded = [] }).Decide()),
            ("NoMajority", (two with { Members = ["a", "c"], Nodes = ["a"] }).Decide()),
            ("ActiveAlarm", new ContentFacts("NOSPACE").Decide()),
            ("", new V2Facts(IsServed: true).Decide()),
            ("V2Keys", new V2Facts(IsServed: true, "/legacy").Decide()),
            ("V2KeysNotServed", new V2Facts(IsServed: false, "/legacy").Decide()),
            ("V2Unreadable", new V2Facts(IsServed: true, Error: "status 401").Decide()),
            ("V2Authentication", new V2Facts(IsServed: true, HasAuthentication: true).Decide()),
            ("V2HiddenKeysUnknown", new V2Facts(IsServed: true, LacksFiles: true).Decide()),
        ];
        Assert.All(cases, row => Assert.Equal(row.Ids, row.Findings.Ids()));
    }

    [Theory]
    [InlineData("client-cert-auth", "false", "1")]
    [InlineData("peer-cert-allowed-cn", "", "etcd")]
    [InlineData("client-crl-file", "", "/revoked")]
    [InlineData("auth-token-ttl", "300", "60")]
    [InlineData("bcrypt-cost", "10", "12")]
    [InlineData("host-whitelist", "", "localhost")]
    [InlineData("cors", "*", "http://a")]
    [InlineData("enable-v2", "true", "False")]
    [InlineData("experimental-corrupt-check-time", "0s", "5m")]
    public void Comparison_OfADroppedProtection_RefusesItUnlessStated(string flag, string standard, string value)
    {
        Settings With(params string[] flags) => Settings.FromHelp($"  --{flag} '{standard}'").AddFlags(flags);
        Settings strict = With($"--{flag}", value);

        Assert.Contains(Settings.VariableOf(flag), SettingsComparison.Decide(Back, strict, With()).Texts(Severity.Refusal)[0]);
        Assert.Equal("SettingChanges", SettingsComparison.Decide(Forward, strict, With($"--{flag}={standard}")).Ids());
        Assert.Equal("SettingChanges NoRollback", SettingsComparison.Decide(Forward, With(), strict).Ids());
    }

    [Theory]
    [InlineData("listen-client-urls|stated|http://localhost:1", "", "ListenerOpened")]
    [InlineData("listen-peer-urls|stated|http://127.0.0.1:1", "", "ListenerOpenedByRollback", false)]
    [InlineData("listen-peer-urls|stated|http://127.0.0.1:1", "listen-peer-urls|stated|http://0.0.0.0:1", "")]
    [InlineData("listen-peer-urls|stated|http://127.0.0.1:1,http://192.0.2.1:1", "", "")]
    [InlineData(
        "listen-client-urls|default|http://localhost:1",
        "listen-client-urls|default|http://127.0.0.1:1",
        "ListenerClosed"
    )]
    [InlineData("listen-client-urls|stated|http://0.0.0.0:1", "listen-client-urls|default|http://127.0.0.1:1", "ListenerClosed")]
    [InlineData("listen-client-urls|stated|http://localhost:1", "listen-client-urls|default|http://127.0.0.1:1", "")]
    [InlineData("quota-backend-bytes|observed|2147483648", "quota-backend-bytes|default|0", "")]
    [InlineData("auth-token|observed|jwt", "auth-token|stated|jwt,ttl=1m", "")]
    [InlineData("cors|observed|a list", "cors|stated|http://a", "")]
    [InlineData("cors|observed|a list", "cors|default|*", "SettingChanges ProtectionDropped")]
    [InlineData("tls-min-version|stated|TLS1.3", "cors|default|*", "SettingChanges ProtectionDropped")]
    [InlineData("tls-min-version|stated|TLS1.3", "", "SettingChanges")]
    [InlineData("logger|default|capnslog", "logger|default|zap", "DefaultsChange")]
    [InlineData("enable-v2|default|false", "enable-v2|default|true", "SettingChanges")]
    [InlineData("max-txn-ops|stated|512", "max-txn-ops|default|128", "SettingChanges")]
    [InlineData("auto-compaction-mode|stated|revision", "auto-compaction-retention|default|0", "SettingChanges")]
    [InlineData(
        "auto-compaction-mode|stated|revision",
        "auto-compaction-retention|default|1",
        "SettingChanges ProtectionDropped"
    )]
    public void Comparison_OfSettings_HonoursTheirOrigin(string source, string target, string ids, bool isForward = true)
    {
        ServerFacts facts = Server with
        {
            SourceSettings = source.Replace('|', '\t'),
            TargetSettings = target.Replace('|', '\t'),
        };

        Assert.Equal(ids, facts.Decide(isForward ? Forward : Back).Ids());
    }

    private static ReleaseFacts From(Release source) => Forward with { Source = source };

    private static ReleaseFacts To(Release target) => Forward with { Target = target };

    private static ReleaseFacts Started(string record) => To(New with { Start = StartRecord.Parse(record) });
}
