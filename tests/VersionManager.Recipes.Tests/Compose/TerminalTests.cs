using VersionManager.Compose.Driving;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests.Compose;

public sealed class TerminalTests
{
    [Fact]
    public void Relay_Progress_ShowsEachActivityOnce()
    {
        using StringWriter lines = new(),
            shown = new();
        var hook = new Hook(new Dictionary<string, string>(), lines);
        var terminal = new Terminal(shown, TextWriter.Null);
        hook.Begin(0.1, "Copying a:b");
        hook.ProgressOfActivity(0.2, "5 MB");
        hook.Progress(0.9, "Catching up", 7);
        hook.Progress(1, "In sync", 0);

        foreach (string line in $"{lines}".Split('\n'))
            terminal.Relay(line, showsPlan: false);

        Assert.Equal("  Copying a:b\n  Catching up\n", $"{shown}");
    }
}
