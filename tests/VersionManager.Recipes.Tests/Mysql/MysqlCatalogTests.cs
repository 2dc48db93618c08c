using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Mysql.Verifying;

namespace VersionManager.Recipes.Tests.Mysql;

public sealed class MysqlCatalogTests
{
    [Theory]
    [InlineData("from (`a` left join `b` on(1)) join `c`", "from ((`a` left join `b` on(1)) join `c`)", true)]
    [InlineData(@"concat(_latin1\' \',`l`)", @"concat(_utf8mb4\' \',convert(`l` using utf8mb4))", true)]
    [InlineData(@"_latin1\'é\'", @"_utf8mb4\'Ã©\'", true)]
    [InlineData("where `a` is true", "where `a` <> 0", true)]
    [InlineData("localtimestamp()", "current_timestamp()", true)]
    [InlineData("where `a` is true", "where `a` is false", false)]
    [InlineData("(`a` + 1) * 2", "`a` + 1 * 2", false)]
    [InlineData("'a b'", "'a  b'", false)]
    [InlineData(@"\'it\\\'s a\'", @"\'it\\\'s  a\'", false)]
    [InlineData("'(a join b)'", "'a join b'", false)]
    [InlineData("'é'", "'è'", false)]
    [InlineData("_binary'a'", "'a'", false)]
    [InlineData("convert(`l` using ascii)", "`l`", false)]
    public void Normalize_TwoTexts_AreEqualOnlyIfReworded(string one, string other, bool isEqual) =>
        Assert.Equal(isEqual, PrintedSql.Normalize(one) == PrintedSql.Normalize(other));

    [Theory]
    [InlineData("SELECT SLEEP(86400), 'please create one'", false)]
    [InlineData("/* drop it */ SELECT 1", false)]
    [InlineData("SHOW CREATE TABLE t", false)]
    [InlineData("/* create ", false)]
    [InlineData(" /* it's */ -- a\n# b\nalter\ttable t FORCE", true)]
    [InlineData("/*!50003 CREATE*/ /*!50003 TRIGGER", true)]
    [InlineData("SET STATEMENT lock_wait_timeout = 1 FOR DROP TABLE t", true)]
    [InlineData("set password=''", true)]
    public void IsDefinition_Statement_GoesByItsStart(string statement, bool expected) =>
        Assert.Equal(expected, Observer.IsDefinition(statement));

    [Theory]
    [InlineData(10, false)]
    [InlineData(61, true)]
    public void IsCatalogOverdue_WhileChanging_AllowsAMinute(int seconds, bool expected)
    {
        DateTimeOffset start = DateTimeOffset.UnixEpoch;

        Assert.Equal(expected, new Ledger { CatalogChangingSince = start }.IsCatalogOverdue(start.AddSeconds(seconds)));
    }

    [Theory]
    [InlineData("root@localhost", "root@localhost", "", "")]
    [InlineData("app@%", "root@localhost", "", "CodeRunsAsSuperuser:app")]
    [InlineData("root@localhost", "role@", "", "CodeRunsAsSuperuser:role")]
    [InlineData("app@%", "web@%", "CodeRunsAsSuperuser:app", "CodeRunsAsSuperuser:web")]
    [InlineData("app@%", "app@%", "CodeRunsAsSuperuser:app", "")]
    public void Dump_InvokerFunctionInAView_NeedsConsentForEachAuthor(string function, string view, string given, string missing)
    {
        Finding[] findings = InvokerViews.Check(
            [
                ["app.g", function, view],
            ],
            ["root@localhost"]
        );

        Assert.Equal(missing, string.Join(' ', Consent.Parse(given).Judge(findings).SelectMany(finding => finding.AcceptWith)));
    }

    [Fact]
    public void Differences_OnlyPrintedText_HasWordings()
    {
        (Definitions source, Definitions target) = (new(), new());
        source.Add("missing", "root", "select 1");
        source.Add("owner", "root", "select 1");
        target.Add("owner", "app", "select 2");
        source.Add("text", "root", "select 1");
        target.Add("text", "root", "select 2");

        Assert.Equal(
            [("missing", false), ("owner", false), ("text", true)],
            source.Differences(target).Select(one => (one.Name, one.Wordings is not null))
        );
        Assert.Equal(source.Differences(target).Order(), target.Differences(source).Order());
    }

    [Fact]
    public void OnlyIn_RoutineGrants_ReturnsTheAutomaticOnes() =>
        Assert.Equal(
            [new("definer", 2)],
            AutomaticGrants.OnlyIn(
                new()
                {
                    [new("definer", 1)] = true,
                    [new("definer", 2)] = true,
                    [new("planted", 1)] = false,
                },
                new() { [new("definer", 1)] = false }
            )
        );

    [Theory]
    [InlineData("mysql", "time_zone_name", true)]
    [InlineData("mysql", "heartbeat", false)]
    [InlineData("app", "user", false)]
    public void AddTable_OfTheCatalog_MayChangeIt(string schema, string table, bool expected)
    {
        var changes = new Changes();
        changes.AddTable(schema, table);
        Assert.Equal(expected, changes.MayChangeCatalog);
    }

    [Fact]
    public void Describe_MissingRow_NamesItsKey() =>
        Assert.Equal(
            "Version 2.0 lacks the row of a.t with id = 7.",
            RowDifference.Describe(new("a", "t", [new("id", "int")], "PRIMARY", [0], 1), ("1.0", ["hash", "7"]), ("2.0", null))
        );

    [Fact]
    public void Check_LateTimestamp_Refuses() =>
        Assert.Equal("TimestampOutOfRange", Assert.Single(LateTimestamps.Check("Version 1.0", ["`at` is 2040-01-01"])).Id);
}
