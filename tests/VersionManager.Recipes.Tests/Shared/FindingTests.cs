using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class FindingTests
{
    private static readonly Rule Sample = Rule.Warning(Harm.None, "{table} has {columns}.", "Alter {table}.");

    [Fact]
    public void Of_FillsPlaceholdersOnce_SoThatNamesStayText() =>
        Assert.Equal("{columns} has a, b. Alter {columns}. [Sample]", Sample.Of("{columns}", "a b".Split(' ')).ToString());

    [Fact]
    public void Report_PrintsNotesAndWarnings_ThenFailsWithAllRefusals()
    {
        using var output = new StringWriter();
        var hook = new Hook(new Dictionary<string, string>(), output);
        Finding[] findings = [HostRules.Occupied.Of("/a"), Sample.Of("t", 1), Finding.Note("Hi."), HostRules.Occupied.Of("/b")];

        string message = Assert.Throws<HookException>(() => hook.Report([.. findings, .. findings])).Message;

        Assert.Equal("/a exists already. Move it away. [Occupied] /b exists already. Move it away. [Occupied]", message);
        Assert.Equal("warning: t has 1. Alter t. [Sample]\nHi.\n", output.ToString());
    }

    [Theory]
    [InlineData("", "2")]
    [InlineData("1", "1")]
    [InlineData("all", "JOBS must be a whole number, not 'all'.")]
    [InlineData("3", "JOBS must be 1, 2 or all, not '3'.")]
    public void Option_HasADefault_AndNamesABadValue(string value, string expected)
    {
        var hook = new Hook(new Dictionary<string, string> { ["JOBS"] = value }, TextWriter.Null);
        int number = 0;

        Exception? error = Record.Exception(() => number = new Option("JOBS", "2", "", "1", "2", "all").Number(hook));

        Assert.Equal(expected, error?.Message ?? $"{number}");
    }
}
