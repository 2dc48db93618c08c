using VersionManager.Recipes.Postgresql.Catalogs;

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

    [Fact]
    public void Token_ServersExchangeRoles_StaysTheSame()
    {
        CatalogEntry other = Function with { Owner = "app" };

        Assert.Equal(Mismatch.Find([Function], [other])[0].Token, Mismatch.Find([other], [Function])[0].Token);
    }

    [Fact]
    public void Token_GrantOnObjectOfOneVersion_Changes() =>
        Assert.NotEqual(Mismatch.Find([], [Function])[0].Token, Mismatch.Find([], [Function with { Privileges = "x" }])[0].Token);
}
