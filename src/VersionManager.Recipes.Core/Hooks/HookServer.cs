using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace VersionManager.Recipes.Hooks;

/// <summary>Runs the hooks of one pause in this process. docs/internals/recipes.md has the protocol.</summary>
/// <param name="run">Runs a command of the recipe with its arguments, and returns the exit status.</param>
/// <param name="connect">Fills <see cref="Hook.Prepared"/>.</param>
/// <param name="own">The recipe's commands by phase, beside those that all recipes have. Each has a script of its name.</param>
public sealed class HookServer(
    Func<Hook, string, string[], int> run,
    Action<Hook>? connect,
    params (string Phase, string[] Command)[] own
)
{
    public const string Command = "hook-server";

    private readonly Dictionary<string, string[]> _commands = new(own.ToDictionary())
    {
        ["deactivate"] = ["deactivate"],
        ["final"] = ["copy"],
        ["activate"] = ["activate"],
    };

    /// <summary>Each phase with the command line that recipe.json has for it.</summary>
    public IEnumerable<string> Offers =>
        _commands.Select(pair => string.Join(' ', [pair.Key, $"recipe/{pair.Value[0]}.sh", .. pair.Value[1..]]));

    /// <summary>Returns at the end of the input. A failed hook also ends the process, and so leaves nothing behind.</summary>
    public int Serve(Hook start, string marker, TextReader requests)
    {
        RequireUnedited(Path.Join(start.Require("VM_PATH"), "recipe"));
        try
        {
            connect?.Invoke(start);
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            // A hook that needs the connection tries again, and reports the cause.
        }
        foreach (string offer in Offers)
            start.Print(offer);
        start.Print(marker);
        while (requests.ReadLine() is string request)
        {
            Hook hook = start.With(
                JsonNode.Parse(request)!.AsObject().ToDictionary(pair => pair.Key, pair => (string)pair.Value!)
            );
            string[] command = _commands[hook.Require("VM_PHASE")];
            if (hook.Run(() => run(hook, command[0], command[1..])) is not 0 and int status)
                return status;
            hook.Print(marker);
        }
        return 0;
    }

    // This process takes the place of the scripts, so it would skip what a user has added to them.
    private static void RequireUnedited(string folder)
    {
        string[] checksums = File.ReadAllLines(Path.Join(folder, ".vm-recipe"));
        foreach (string script in Directory.GetFiles(folder, "*.sh"))
        {
            if (
                !checksums.Contains(
                    $"{Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(script)))}  {Path.GetFileName(script)}"
                )
            )
                throw new HookException($"{script} was edited.");
        }
    }
}
