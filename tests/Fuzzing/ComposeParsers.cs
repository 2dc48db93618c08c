using System.Text;
using VersionManager.Compose.Docker;
using VersionManager.Compose.Driving;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parsers of vmcompose: command lines, image names, /etc/hosts and a container's log.</summary>
internal static class ComposeParsers
{
    public static void Read(byte[] input)
    {
        string text = Encoding.Latin1.GetString(input);
        string[] lines = text.Split('\n');
        _ = (UpgradeDecision.GuessImage(text, 18, 15), Status.Describe(lines), HoldPlan.Clients(lines, 5432).Count());
        string hosts = HoldPlan.WithoutPins(text, "tag") + "\n";
        if (HoldPlan.WithoutPins(hosts + HoldPlan.Pins(new("n", ["10.0.0.2"], lines, false), "tag", []), "tag") != hosts)
            throw new InvalidOperationException("A pinned name has changed the other lines.");
        foreach (Action<string[]> parse in (Action<string[]>[])[ReadCommandLine, words => ServiceDecision.Arguments(words)])
        {
            try
            {
                parse(lines);
            }
            catch (HookException)
            {
                // It is refused.
            }
        }
    }

    // As in vmcompose. With --help, the parser reports no errors.
    private static void ReadCommandLine(string[] words)
    {
        var line = new CommandLine(words);
        if (!line.TryShowHelp(TextWriter.Null))
            line.Read();
    }
}
