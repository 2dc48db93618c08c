using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.HostEdits;
using VersionManager.Recipes.Postgresql.Instance;
using static VersionManager.Recipes.Tests.ImportCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlHostEditTests
{
    private const string Imported = "local all all peer",
        Rejecting = $"host all all all reject\n{Imported}";

    [Theory]
    [InlineData("port = 5432\nWork_Mem '4MB' # why\r\n", "", "", "")]
    [InlineData("port = 5432\nwork_mem = 4MB\ndata_directory = '/x' # VersionManager\n", "", "", "")]
    [InlineData("port = 5432\nwork_mem = 4MB\nwork_mem=8MB\na.b = 'it''s #1'", "", "work_mem = '8MB'\na.b = 'it''s #1'\n", "")]
    [InlineData("port = 5433\nwal_level = minimal", "", "", "port, wal_level, work_mem")]
    [InlineData("port = 5432", "work_mem", "", "")]
    public void Settings_Edited_ApplyOrAreNamed(string now, string altered, string lines, string ignored)
    {
        var decision = EditDecision.Settings(
            SettingFiles.Values("port = 5432\nwork_mem = 4MB"),
            SettingFiles.Values(now),
            [altered]
        );

        Assert.Equal(lines, decision.Lines);
        Assert.Equal(ignored == "" ? [] : [EditDecision.EditedSettingIgnored.Of(ignored)], decision.Findings);
    }

    [Theory]
    [InlineData($"# a comment\n{Imported}", "")]
    [InlineData("local all all trust", "")]
    [InlineData(Rejecting, "ReleaseHasOwnRules")]
    public void OwnRules_HostsFileEdited_IsRefusedUnlessTheyAgree(string host, string ids) =>
        Assert.Equal(
            ids,
            EditDecision.OwnRules(new("/etc/a", RuleText.Digest(Imported)), "pg_hba.conf", "local all all trust", host).Ids()
        );

    [Theory]
    [InlineData("a = '2'\n", "a = '1'\n", "a = '2'\n", "", "a = '2'\n")]
    [InlineData("b = 'bad'\na = '2'\n", "", "a = '2'\n", "b", "a = '2'\n")]
    [InlineData("a = 'bad'\n", "a = '1'\nb = '1'\n", "a = '1'\n", "a", "a = '1'\n")]
    [InlineData("a = 'bad'\n", "a = 'bad'\n", "a = 'own'\n", "a", "a = 'bad'\n")]
    public void Accept_RejectedLine_KeepsTheOtherEdits(string edits, string shared, string served, string names, string next)
    {
        var accepted = EditDecision.Accept(edits, [shared, "a = 'own'\n"], lines => lines.Contains("bad") ? "error" : null);

        Assert.Equal((served, names), (accepted.Lines, string.Join(' ', accepted.Errors.Keys)));
        Assert.Equal(next, EditDecision.ToShare(edits, shared, accepted.Errors.Keys));
    }

    [Theory]
    [InlineData("shared", "", "$libdir", null)]
    [InlineData("shared", " a , a.so,$libdir/a, \"/opt/b, c\", lib/d", "$libdir", null)]
    [InlineData("shared", "a, e", "$libdir", "e")]
    [InlineData("shared", "a, e", "/opt:$libdir", null)]
    [InlineData("session", "$libdir/a, a", "/opt", "a")]
    [InlineData("session", "/opt/a", "$libdir", "/opt/a")]
    [InlineData("local", "p, a", "$libdir", "a")]
    public void PreloadedLibrary_IsSoughtAsByTheServer(string kind, string list, string path, string? missing)
    {
        HashSet<string> files = ["/pg/a.so", "/pg/plugins/p.so", "/opt/b, c.so", "/opt/e.so", "/data/lib/d.so"];
        var libraries = new PreloadedLibraries("/pg", path, "/data");

        Assert.Equal(missing, libraries.FindMissing($"{kind}_preload_libraries", list, files.Contains));
    }

    [Fact]
    public void MalformedFile_IsNamed()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, "work_mem = '4MB");

        Exception error = Assert.Throws<HookException>(() => SettingFiles.Read(file, _ => false).ToList());

        File.Delete(file);
        Assert.Contains($"no effect: {file} has a syntax error. ", EditDecision.EditedSettingsInvalid.Of(error.Message).Message);
    }

    [Fact]
    public void Reload_FailsForWhatItCannotApply()
    {
        Assert.Equal("", EditDecision.Reload(null, isImported: false, []).Ids());
        Assert.Equal("HostFilesNotRead", EditDecision.Reload(null, isImported: true, []).Ids());
        Assert.Equal("EditedRulesInvalid", EditDecision.Reload(EditDecision.Patroni("/a", "x", "x"), true, ["error"]).Ids());
        Assert.Equal("PatroniEditIgnored", EditDecision.Reload(EditDecision.Patroni("/a", "x", "y"), true, []).Ids());
    }

    [Fact]
    public void RejectedSetting_IsNamedWithoutTheRecipesFile() =>
        Assert.Contains(
            "this version: unrecognized configuration parameter \"a\". Correct",
            EditDecision
                .EditedSettingRejected.Of(
                    "a",
                    EditDecision.Cause([
                        "[7] LOG:  skipping missing configuration file \"/tmp/postgresql.auto.conf\"",
                        "[7] LOG:  unrecognized configuration parameter \"a\" in file \"/tmp/b\" line 1",
                    ])
                )
                .Message
        );

    [Theory]
    [InlineData("host a b 192.0.2.0/24 reject", true)]
    [InlineData("hostssl a b 192.0.2.1\t255.255.255.255 reject", true)]
    [InlineData("host a b samehost reject", true)]
    [InlineData("host a b 0.0.0.0/0 reject", false)]
    [InlineData("host a b 192.0.2.2/32 reject", false)]
    [InlineData("host a b 192.0.2.1/33 reject", false)]
    [InlineData("# host a b 192.0.2.1/32 reject", false)]
    public void AddedRule_ForForwardedClients_GetsACopy(string rule, bool isCopied) =>
        Assert.Equal(isCopied, RuleText.AdmitOwnClients(rule, ["192.0.2.1"]).Contains("a b 169.254.77.1/32 reject"));

    [Fact]
    public void Import_ReleaseWithCopiesOfRules_CountsAsUnedited()
    {
        HostPlan plan = (Networked with { Rules = "host a b samenet md5" })
            .WithRule(new(1, "host", "samenet", null, "md5"))
            .Planned();
        HostOrigin origin = HostOrigin.Parse(plan.Settings!["POSTGRES_HOST_FILES"])!;

        Assert.Equal((MainFile, "192.0.2.1"), (origin.Config, origin.Forwarded.Single()));
        Assert.True(origin.Rules.Replaces(plan.Files!["pg_hba.conf"]));
        Assert.True(origin.Maps.Replaces(plan.Files["pg_ident.conf"]));
        Assert.False(origin.Rules.Replaces($"{Imported}\n{plan.Files["pg_hba.conf"]}"));
    }

    [Fact]
    public void Import_OfPatroni_NamesTheFilesThatOperatorsEdit()
    {
        HostOrigin origin = HostOrigin.Parse(Leader.Planned().Settings!["POSTGRES_HOST_FILES"])!;

        Assert.Equal(("/etc/postgresql/15/main/postgresql.base.conf", "/etc/patroni.yml"), (origin.Config, origin.Patroni));
    }

    [Theory]
    [InlineData("/etc/ssl/a.key", null, "")]
    [InlineData("/srv/tls/a.key", null, "/srv/tls")]
    [InlineData("/etc/ssl/a.key", "/opt/tls/a.key", "/opt/tls")]
    [InlineData("/opt/tls/live/a.key", "/opt/tls/archive/a1.key", "/opt/tls/live /opt/tls/archive")]
    [InlineData($"{Home}/tls/a.key", null, $"{Home}/tls")]
    [InlineData("/var/lib/a.key", null, "")]
    [InlineData("/usr/lib/ssl/a.key", null, "")]
    [InlineData("/usr/local/tls/a.key", null, "/usr/local/tls")]
    public void Import_CertificateOutsideEtc_SharesItsFolderReadOnly(string file, string? target, string folders) =>
        Assert.Equal(
            folders,
            string.Join(
                ' ',
                from grant in (Debian.Set("ssl_key_file", file) with { RealPaths = new() { [file] = target ?? file } })
                    .Planned()
                    .Folders
                where grant.ReadOnly
                select grant.HostPath
            )
        );

    [Theory]
    [InlineData("/etc/none/pg_hba.conf", Imported, "shared")]
    [InlineData("FOLDER/pg_hba.conf", Imported, Rejecting)]
    [InlineData($"{Data}/pg_hba.conf", Imported, Rejecting)]
    [InlineData("FOLDER/pg_hba.conf", "own", "own")]
    public void Export_HasTheRulesOfTheGuest(string path, string release, string expected)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        string shared = folder.CreateSubdirectory("shared").FullName;
        File.WriteAllText($"{folder}/pg_hba.conf", Rejecting);
        File.WriteAllText($"{shared}/pg_hba.conf", "shared");
        File.WriteAllText($"{shared}/edited.conf", "a = '1'\n");
        RuleFile rules = new(path.Replace("FOLDER", folder.FullName), RuleText.Digest(Imported));
        Dictionary<string, string> files = new() { ["pg_hba.conf"] = release };

        ExportedFiles.AddHostEdits(files, new(Data, MainFile, rules, new("/none", ""), []), shared, folder.FullName);

        folder.Delete(recursive: true);
        Assert.Equal((expected, "a = '1'\n"), (files["pg_hba.conf"], files["edited.conf"]));
    }

    [Theory]
    [InlineData(18, 18, 0, null, "")]
    [InlineData(18, 0, 18, "recovery.signal", "")]
    [InlineData(0, 0, 0, null, "")]
    [InlineData(18, 0, 0, null, "RestoredDataMissing")]
    [InlineData(18, 0, 15, null, "RestoredOtherMajor")]
    [InlineData(15, 18, 0, null, "RestoredOtherMajor")]
    [InlineData(18, 18, 18, null, "RestoredBesideData")]
    [InlineData(18, 18, 0, "recovery.signal", "RecoveryFileMisplaced")]
    public void Restore_IsServedOrRefused(int served, int data, int outer, string? file, string ids) =>
        Assert.Equal(
            ids,
            StartDecision
                .Restore(new(served, data, outer) { MustHaveData = served > 0, OuterFiles = file is null ? [] : [file] })
                .Ids()
        );
}
