using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Tests;

public sealed class CatalogMismatchTests
{
    private static readonly CatalogEntry Function = new("function public.f()") { Definition = "1", Repair = "CREATE" };

    [Theory]
    [InlineData("public.f(pg_catalog.json,pg_catalog.jsonb)", "public.f(json,pg_catalog.jsonb)")]
    [InlineData("public.\"json\"(pg_catalog.\"json\"[])", "public.json(json[])")]
    [InlineData("\"a.b\".\"a\"\"b\"", "\"a.b\".\"a\"\"b\"")]
    public void Normalize_Identity_DropsOnlyWhatVersionsSpellDifferently(string identity, string expected) =>
        Assert.Equal(expected, CatalogReader.Normalize(identity));

    [Theory]
    [InlineData("1.0", false, true)]
    [InlineData("1.0", true, false)]
    [InlineData("1.1", true, true)]
    public void Find_MemberOfExtension_RepairsOnlyAnEditOfTheSameVersion(string version, bool isEdited, bool isInherent)
    {
        CatalogEntry source = Function with { Extension = ("e", "1.0"), IsEdited = isEdited };
        CatalogEntry target = Function with { Extension = ("e", version), Definition = "2" };

        Mismatch mismatch = Assert.Single(Mismatch.Find([source], [target]));

        Assert.Equal((isInherent, !isInherent), (mismatch.IsInherent, mismatch.IsRepairable));
    }

    [Theory]
    [InlineData("(u,,x)", "(p,,x)", "kind is 'u', but 'p' in the copy")]
    [InlineData(
        "(u,fast,\"{a,b}\")",
        "(u,,\"{a}\")",
        "tablespace is 'fast', but none in the copy, list is '{a,b}', but '{a}' in the copy"
    )]
    [InlineData("(u,,pg_catalog.json)", "(u,,\"\"\"json\"\"\")", "options")]
    [InlineData("{\"a int\",\"b int\"}", "{\"a int\"}", "item 2 is 'b int', but none in the copy")]
    public void Detail_OtherDefinition_NamesTheProperty(string source, string copy, string detail) =>
        Assert.Equal(detail, Differing("table public.t", source, copy).Detail);

    [Theory]
    [InlineData("table public.t", "(p,,x)", true)]
    [InlineData("table public.t", "(u,fast,x)", false)]
    [InlineData("table public.t", "(p,fast,x)", true)]
    [InlineData("default acl for role app on tables", "(p,,x)", false)]
    [InlineData("large object 4711", "(p,,x)", false)]
    public void PredictsDifference_Mismatch_IgnoresWhatATrialOmits(string name, string source, bool expected) =>
        Assert.Equal(expected, Differing(name, source, "(u,,x)").PredictsDifference(isLogical: true));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PredictsDifference_EditedMemberOfExtension_OnlyForADump(bool isLogical)
    {
        CatalogEntry member = Function with { Extension = ("e", "1.0"), IsEdited = true, Repair = "", Address = "1, 2, 0" };

        Assert.Equal(isLogical, Mismatch.Find([member], [member with { Definition = "2" }])[0].PredictsDifference(isLogical));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Abort_Difference_AdvisesAnotherSwitchUnlessItRecurs(bool recurs)
    {
        var evidence = new Evidence("", 0, 0, 0, 1) { Differences = ["t"], Recurring = recurs ? ["t"] : [] };

        Assert.Equal(!recurs, new DifferenceException(evidence).Message.Contains("Try again", StringComparison.Ordinal));
    }

    [Fact]
    public void Refusal_OfTheTrial_HasTheRemedy() =>
        CheckCases.Says("differ in table t. Change the definition", Trial.DefinitionChanges.Of("2.0", "table t"));

    [Fact]
    public void Token_ServersExchangeRoles_StaysTheSame()
    {
        CatalogEntry other = Function with { Owner = "app" };

        Assert.Equal(Mismatch.Find([Function], [other])[0].Token, Mismatch.Find([other], [Function])[0].Token);
    }

    [Fact]
    public void Token_GrantOnObjectOfOneVersion_Changes() =>
        Assert.NotEqual(Mismatch.Find([], [Function])[0].Token, Mismatch.Find([], [Function with { Privileges = "x" }])[0].Token);

    private static Mismatch Differing(string name, string source, string copy)
    {
        var entry = new CatalogEntry(name) { Address = "1, 2, 0", PropertyNames = "kind tablespace\n list;options" };
        return Mismatch.Find([entry with { Properties = source }], [entry with { Properties = copy, Definition = "2" }])[0];
    }
}
