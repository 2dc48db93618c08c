using System.Security.Cryptography;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests;

public sealed class HookServerTests : IDisposable
{
    private const string Greeting = "deactivate recipe/deactivate.sh|final recipe/copy.sh|activate recipe/activate.sh|END|";
    private readonly string _release = Directory.CreateTempSubdirectory("vmrecipe-").FullName;
    private Action<Hook> _connect = hook => hook.Prepared.Add("source", new StringReader("connected"));

    public HookServerTests()
    {
        Directory.CreateDirectory($"{_release}/recipe");
        File.WriteAllText($"{_release}/recipe/copy.sh", "copy");
        File.WriteAllText($"{_release}/recipe/.vm-recipe", $"{Convert.ToHexStringLower(SHA256.HashData("copy"u8))}  copy.sh\n");
    }

    public static TheoryData<string> Names => [.. AllRecipes.List.Select(recipe => recipe.Name)];

    public void Dispose() => Directory.Delete(_release, recursive: true);

    [Fact]
    public void Serve_SeveralHooks_SharesConnectionsButNoVariables() =>
        Assert.Equal(
            (0, $"{Greeting}copy,ü,connected|END|activate,,|END|"),
            Serve("""{"VM_PHASE":"final","NOTE":"\u00fc"}""", """{"VM_PHASE":"activate"}""")
        );

    [Fact]
    public void Serve_FailingHook_ExitsWithoutTheMarker() =>
        Assert.Equal((1, $"{Greeting}why|"), Serve("""{"VM_PHASE":"final","FAIL":"why"}""", """{"VM_PHASE":"activate"}"""));

    [Fact]
    public void Serve_FailedConnection_LeavesConnectingToTheHooks()
    {
        _connect = _ => throw new HookException("wrong password");

        Assert.Equal((0, $"{Greeting}copy,,|END|"), Serve("""{"VM_PHASE":"final"}"""));
    }

    [Fact]
    public void Serve_EditedScript_OffersNothing()
    {
        File.AppendAllText($"{_release}/recipe/copy.sh", "; backup");

        Assert.Equal((1, $"{_release}/recipe/copy.sh was edited.|"), Serve());
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Offers_OfARecipe_AreAllItsHooksInThePause(string recipe)
    {
        HookServer server = AllRecipes.Named(recipe).PauseHooks;
        IEnumerable<string> expected =
            from hook in JsonNode.Parse(Recorded.Text($"../../module/recipes/{recipe}/recipe.json"))!["hooks"]!.AsObject()
            let phase = hook.Key is "migrate" or "reverse" ? "final" : hook.Key
            where phase is "pause" or "deactivate" or "final" or "verify" or "activate" or "resume"
            select $"{phase} {string.Join(' ', hook.Value!.AsArray())}";

        Assert.Equal(expected.Distinct().Order(), server.Offers.Order());
    }

    private static int Run(Hook hook, string command, string[] _)
    {
        if (hook["FAIL"] is string cause)
            throw new HookException(cause);
        hook.Print($"{command},{hook["NOTE"]},{hook.Prepared.Take<StringReader>("source")?.ReadToEnd()}");
        return 0;
    }

    private (int, string) Serve(params string[] requests)
    {
        using var output = new StringWriter { NewLine = "|" };
        var start = new Hook(new Dictionary<string, string> { ["VM_PATH"] = _release, ["NOTE"] = "start" }, output);
        var server = new HookServer(Run, _connect);
        return (start.Run(() => server.Serve(start, "END", new StringReader(string.Join('\n', requests)))), $"{output}");
    }
}
