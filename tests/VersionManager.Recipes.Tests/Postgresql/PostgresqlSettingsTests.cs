using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Settings;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

/// <summary>A value is written ORIGIN:NOW, or ORIGIN:NOW:LATER. Null leaves the recorded one.</summary>
public sealed class PostgresqlSettingsTests
{
    private static readonly ServerSettings Plain = Output("describe-settings", SettingsJson.Default.ServerSettings);

    [Theory]
    [InlineData("work_mem", "release:9MB", null, "", "")]
    [InlineData("ssl", "release:on", null, "WeakerAccess", "WeakerAccess")]
    [InlineData("ssl", "release:on", "release:off", "", "")]
    [InlineData("ssl", null, "release:on", "RollbackWeakensSettings", "")]
    [InlineData("ssl", "release:off", "release:on", "", "")]
    [InlineData("synchronous_commit", "release:remote_apply", null, "WeakerDurability", "WeakerDurability")]
    [InlineData("synchronous_commit", "initdb:local", "initdb:on:off", "WeakerDurability", "WeakerDurability")]
    [InlineData("archive_mode", "release:on", "system:off", "", "")]
    [InlineData("archive_command", "release:cp", null, "", "")]
    [InlineData("DateStyle", "release:German", null, "ChangedMeaning", "")]
    [InlineData("DateStyle", "initdb:German", "system:German", "ChangedMeaning", "ChangedMeaning")]
    [InlineData("app.token", "release:a", null, "ChangedMeaning", "")]
    [InlineData("app.token", null, "release:a", "", "")]
    [InlineData("max_connections", "system:123", null, "LowerLimit", "LowerLimitTolerated")]
    [InlineData("max_connections", "system:99", null, "", "")]
    [InlineData("data_checksums", "default:on", null, "WeakerDurability", "WeakerDurability")]
    public void Findings_Change_IsListedAndJudged(string name, string? source, string? target, string up, string back)
    {
        SettingsFacts facts = Facts(name, source, target);
        Expect($"{up} SettingChanges".Trim(), Decide(facts));
        Expect($"{back} SettingChanges".Trim(), Decide(facts with { Request = Back() }));
        Assert.Empty(Decide(facts with { Request = Up(name.ToUpperInvariant()) }).Texts(Severity.Refusal));
    }

    [Theory]
    [InlineData("TimeZone", "release:GMT", "initdb:Etc/UTC", "")]
    [InlineData("lc_time", "release:POSIX", "initdb:C.UTF-8", "")]
    [InlineData("lc_time", "release:de_DE.utf8", "initdb:de_DE.UTF-8", "")]
    [InlineData("work_mem", "system:8MB:8192", null, "")]
    [InlineData("work_mem", null, "system:9MB", "")]
    [InlineData("hba_file", "release:a", "release:b", "")]
    [InlineData("removed_setting", "default:1", null, "")]
    [InlineData("ssl", "default:on", null, "SettingChanges")]
    [InlineData("ssl", "default:off", "default:on", "DefaultsChange")]
    [InlineData("work_mem", "default:4MB", "default:8MB", "")]
    [InlineData("synchronous_commit", "default:off", "default:on", "")]
    [InlineData("ssl", "system:on", null, "TargetLacksCertificate")]
    [InlineData("unix_socket_permissions", "release:0777", null, "HostSocketCloses")]
    [InlineData("unix_socket_permissions", "release:0777", "release:0770", "HostSocketChanges")]
    public void Findings_SpecialCase_IsNotListed(string name, string? source, string? target, string ids)
    {
        SettingsFacts facts = Facts(name, source, target);
        Expect(ids, Decide(facts with { Source = facts.Source with { HasHostSocket = true } }));
    }

    [Theory]
    [InlineData("release:*", "initdb:localhost", true)]
    [InlineData("release:*", "release:localhost", false)]
    [InlineData("release:127.0.0.1", "initdb:localhost", false)]
    public void Findings_ListenAddresses_CloseOnlyOnRequest(string source, string target, bool isFound) =>
        Assert.Equal(isFound, Decide(Facts("listen_addresses", source, target)).Exists(found => found.Id == "AddressesClose"));

    [Theory]
    [InlineData("app.token", "release:secret", null, "app.token is removed, which changes the meaning of data; state these")]
    [InlineData("archive_command", null, "release:secret", "archive_command is added.")]
    [InlineData("cluster_name", "release:a", "release:secret", "cluster_name changes.")]
    [InlineData("work_mem", null, "release:4MB:5MB", "from '4MB' to '5MB' after a restart.")]
    public void Findings_Text_ShowsOnlyHarmlessValues(string name, string? source, string? target, string text) =>
        Says(text, Decide(Facts(name, source, target)));

    [Theory]
    [InlineData("DateStyle", "initdb:German", null, "DateStyle = 'German'\n")]
    [InlineData("app.file", @"release:it's \", null, "app.file = 'it''s \\\\'\n")]
    [InlineData("app.file", "release:a\nb", null, "")]
    [InlineData("work_mem", "release:9MB", "release:4MB", "")]
    [InlineData("work_mem", "system:9MB", null, "")]
    [InlineData("ssl", "release:on", null, "")]
    [InlineData("removed_setting", "release:1", null, "")]
    public void CarriedText_PhysicalCopy_HasWhatTheReleaseLeavesOpen(string name, string source, string? target, string text)
    {
        SettingsFacts facts = Facts(name, source, target) with { IsBeforePhysicalCopy = true };
        facts.Source.Settings.RemoveAll(setting => setting.Name != name && setting is { IsDefault: false, IsStated: false });
        Assert.Equal(text, new SettingsDecision(facts).CarriedText());
        Assert.Equal(text != "", Decide(facts).SequenceEqual([Finding.Note($"carries over {name}")]));
        Assert.Empty(new SettingsDecision(facts with { Request = Up(name) }).CarriedText());
        Assert.Empty(new SettingsDecision(facts with { PatroniParameters = [] }).CarriedText());
    }

    [Fact]
    public void Findings_ChangedDefault_HasOneId() =>
        Assert.EndsWith("'on'. [DefaultsChange]", $"{Assert.Single(Decide(Facts("ssl", "default:off", "default:on")))}");

    [Fact]
    public void Findings_ValueThatTheCopyBrings_IsNoChange()
    {
        SettingsFacts checksums = Facts("data_checksums", "default:on", null);
        Expect("", Decide(checksums with { IsBeforePhysicalCopy = true }));
        Expect("SettingChanges", Decide(checksums with { IsBeforePhysicalCopy = true, StatedChecksums = false }));
        Expect("SettingChanges", Decide(checksums with { Source = checksums.Source with { Major = 18 } }));
        SettingsFacts patroni = Facts("max_connections", "release:200", null) with { PatroniParameters = ["max_connections"] };
        Expect("", Decide(patroni));
        Says("until patronictl restart", Decide(patroni with { HasJoined = true }));
        Expect("", Decide(Facts("cluster_name", "release:a", "release:b") with { PatroniParameters = [] }));
        ServerSettings large = With(With(Plain, "shared_buffers", "release:1GB"), "wal_buffers", "default:16MB");
        Expect("", Decide(new(Up(), large, Plain) { IsBeforePhysicalCopy = true }));
    }

    [Theory]
    [InlineData("release:cp", "release:cp", 0, "ArchiveNamesCollide")]
    [InlineData("release:cp", "release:cp", 1L << 40, "SameArchiveCommand")]
    [InlineData("release:pgbackrest archive-push %p", "release:pgbackrest archive-push %p", 0, "")]
    [InlineData("release:cp", null, 0, "WeakerDurability SettingChanges")]
    public void Findings_Archiving_ComparesTheCommands(string source, string? target, long gap, string ids)
    {
        ServerSettings on = With(Plain, "archive_mode", "release:on");
        Expect(
            ids,
            Decide(
                new(Up(), With(on, "archive_command", source), With(on, "archive_command", target) with { Wal = on.Wal + gap })
            )
        );
    }

    [Theory]
    [InlineData("on", "cp", 1, 0, "ArchiveNamesCollide")]
    [InlineData("off", "(disabled)", 1, 0, "")]
    [InlineData("on", "pgbackrest archive-push %p", 1, 0, "")]
    [InlineData("on", "cp", 2, 0, "")]
    [InlineData("on", "cp", 1, 1L << 41, "")]
    public void ArchiveOfDowngrade_NamesOfANewServer_Collide(string mode, string command, long timeline, long wal, string ids) =>
        Expect(ids, SettingsDecision.ArchiveOfDowngrade(mode, command, timeline, wal));

    [Theory]
    [InlineData("host all all md5", false, false, false)]
    [InlineData("host all all md5", true, false, true)]
    [InlineData("host all 0.0.0.0/0.0.0.0 trust", false, false, false)]
    [InlineData("host all 0.0.0.0/0.0.0.0 trust", false, true, true)]
    [InlineData("hostssl all all md5", false, false, true)]
    [InlineData("host all all ldap", false, false, true)]
    [InlineData("host shop all reject;host all all md5", false, false, true)]
    [InlineData("host all all md5;host shop all reject", false, false, false)]
    public void Access_ReleaseWithoutRules_MustNotAdmitMore(string rules, bool replicates, bool hasIPv6, bool isWeaker)
    {
        ServerSettings stated = Hba($"host all 169.254.77.0 md5;{rules}") with { HasReplicationRole = replicates };
        SettingsFacts facts = new(Up(), stated, Plain with { HasReplicationRole = replicates }) { HasIPv6 = hasIPv6 };
        Expect($"{(isWeaker ? "TargetAdmitsEverybody " : "")}AccessRulesDiffer", AccessDecision.Findings(facts));
        Expect(
            $"{(isWeaker ? "RollbackAdmitsEverybody " : "")}AccessRulesDiffer",
            AccessDecision.Findings(facts with { Source = facts.Target, Target = stated })
        );
        Expect("AccessRulesDiffer", AccessDecision.Findings(facts with { Request = Up("pg_hba.conf") }));
        Expect("AccessRulesDiffer", AccessDecision.Findings(facts with { Target = Hba("host all all trust") }));
    }

    [Theory]
    [InlineData("md5", "LoopbackOpensToHost")]
    [InlineData("trust", "LoopbackTrustsHost")]
    public void Access_NewLoopbackClients_Warns(string method, string id)
    {
        ServerSettings open = Hba($"host all 127.0.0.1 {method};host all 127.0.0.0/255.255.255.252 md5");
        Expect(id, Access(Hba($"host all 127.0.0.1 {method}") with { HasRecipe = false }, open));
        Expect("", Access(open, open));
    }

    [Theory]
    [InlineData(18, 15, "TargetIgnoresPatterns")]
    [InlineData(18, 16, "")]
    [InlineData(15, 14, "")]
    public void Access_RegularExpression_NeedsATargetThatKnowsIt(int source, int target, string ids)
    {
        ServerSettings server = Hba("host all 169.254.77.0 md5;host /^shop all reject");
        Expect(ids, Access(server with { Major = source }, server with { Major = target }));
    }

    [Fact]
    public void Access_RulesThatTheTargetCannotLoad_AreRefused()
    {
        Expect("TargetRejectsRules", Access(Plain, Plain with { RuleErrors = ["line 1"] }));
        Expect("", Access(Plain with { RuleErrors = ["line 1"] }, Plain));
    }

    [Fact]
    public void Access_OtherDifferences_AreNamedWithoutSecrets()
    {
        Expect("VersionNotFenced", Access(Plain with { HasFence = false }, Plain));
        Says("another order", Access(Plain with { Maps = ["a", "b"] }, Plain with { Maps = ["b", "a"] }));
        Says("adds \"host all all ldap ldapbindpasswd=...\".", Access(Plain, Hba("host all all ldap ldapbindpasswd=secret")));
    }

    private static Finding[] Access(ServerSettings source, ServerSettings target) =>
        AccessDecision.Findings(new(Up(), source, target));

    // Rules for all users, as TYPE DATABASE ADDRESS[/MASK] METHOD.
    private static ServerSettings Hba(string rules) =>
        Plain with
        {
            Rules =
            [
                .. from rule in rules.Split(';')
                let words = rule.Split(' ')
                let address = words[2].Split('/')
                select new HbaRule(words[0], [words[1]], ["all"], address[0], address.ElementAtOrDefault(1), words[3], rule),
            ],
        };

    private static List<Finding> Decide(SettingsFacts facts) => new SettingsDecision(facts).Findings();

    private static SettingsFacts Facts(string name, string? source, string? target) =>
        new(Up(), With(Plain, name, source), With(Plain, name, target));

    private static ServerSettings With(ServerSettings server, string name, string? value)
    {
        if (value?.Split(':') is not [string origin, string now, ..] parts)
            return server;
        Setting? old = server.Find(name);
        Setting changed = new(
            name,
            old?.Context,
            old?.Vartype,
            now,
            parts[^1],
            old?.Now,
            origin == "system",
            origin == "release",
            origin == "default"
        );
        return server with { Settings = [.. server.Settings.Where(setting => setting != old), changed] };
    }
}
