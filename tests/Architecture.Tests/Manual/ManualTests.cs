namespace Architecture.Tests.Manual;

/// <summary>These reference pages are generated from the source. VM_UPDATE_DOCS=1 rewrites them.</summary>
public sealed class ManualTests
{
    private static readonly Dictionary<string, (string Origin, Func<string[]> Blocks)> s_pages = new()
    {
        ["control-api"] = ("the routes in src/ProxyService/Control", ApiPage.Blocks),
        ["control-api-types"] = ("the JSON contracts and their comments", () => TypesPage.Blocks(ApiPage.Types)),
        ["configuration"] = ("DaemonConfiguration.cs and ConfigurationReader.cs", OptionPages.Configuration),
        ["rollout-options"] = ("the parameters of InvokeAppUpgradeCommand", OptionPages.Rollout),
        ["release-format"] = ("docs/release.schema.json", ReleasePage.Blocks),
        ["monitoring"] = ("src/ProxyService/Metrics and module/monitoring", MetricsPage.Blocks),
        ["daemon-messages"] = ("the LoggerMessage attributes", MessagesPage.Blocks),
        ["findings"] = ("the rules in src", FindingsPage.Blocks),
    };

    public static TheoryData<string> Pages => [.. s_pages.Keys];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Page_InTheManual_MatchesTheSource(string page)
    {
        (string origin, Func<string[]> blocks) = s_pages[page];
        string path = Path.Join(Repository.Root, "docs/reference", page + ".md");
        string expected =
            $"<!-- This page is generated from {origin} by './build.sh document'. -->\n\n{string.Join("\n\n", blocks())}\n";
        if (Environment.GetEnvironmentVariable("VM_UPDATE_DOCS") == "1")
            File.WriteAllText(path, expected);

        Assert.True(File.ReadAllText(path) == expected, $"{path} is out of date. Run ./build.sh document.");
    }
}
