namespace VersionManager.Cmdlets;

/// <summary>Makes pwsh exit with 1 after Ctrl-C in a script. By itself it exits with 0, which means success.</summary>
internal static class InterruptedScript
{
    public static void FailAtExit()
    {
        if (!IsOnCommandLine(Environment.GetCommandLineArgs()[1..]))
            return;
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (Environment.ExitCode == 0)
                Environment.ExitCode = 1;
        };
    }

    // pwsh accepts any prefix of an option's name. All arguments after the script are the script's own.
    private static bool IsOnCommandLine(string[] arguments)
    {
        foreach (string argument in arguments)
        {
            string option = argument.StartsWith('-') ? argument.TrimStart('-').ToLowerInvariant() : "";
            if (option.Length >= 3 && "noexit".StartsWith(option, StringComparison.Ordinal))
                return false;
            if (option is "" ? File.Exists(argument) : IsScriptOption(option))
                return true;
        }
        return false;
    }

    private static bool IsScriptOption(string option) =>
        option is "cwa" or "ec"
        || "file commandwithargs encodedcommand".Split(' ').Any(name => name.StartsWith(option, StringComparison.Ordinal));
}
