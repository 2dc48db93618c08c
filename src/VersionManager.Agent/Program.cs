using VersionManager.Agent;
using VersionManager.Guests.Protocol;

const string Usage = """
    Usage: vmproxy register PORT...      Registers managed ports, such as tcp/7000.
           vmproxy unregister PORT...    Releases managed ports.
           vmproxy version               Prints the version of vmproxy.
    This is the vmproxy of a guest. Run the other commands on the node.
    """;

// User-mode Linux adds its own words to the arguments of the first process.
if (args is ["init", ..])
    return InitCommand.Run();

switch (Array.FindAll(args, word => word != "--"))
{
    case [.., "--help" or "-h" or "-?"]:
        Console.WriteLine(Usage);
        return 0;
    case ["register" or "unregister", _, ..] words:
        return await RegisterCommand.RunAsync(words[1..], words[0] == "unregister", Console.Error, CancellationToken.None);
    case ["version" or "--version"]:
        Console.WriteLine(typeof(Program).Assembly.GetName().Version!.ToString(3));
        return 0;
    default:
        Console.Error.WriteLine(Usage);
        return 1;
}
