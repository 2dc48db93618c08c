namespace VersionManager.Contracts.Findings;

/// <summary>
/// The command through which the operator works. A recipe names a kind of remedy, and the front end has the words for it.
/// </summary>
public sealed record FrontEnd
{
    /// <summary>The variable that names the front end of a recipe's process.</summary>
    public const string Variable = "VM_FRONT_END";

    /// <summary>The setting with the plan of <c>Invoke-DatabaseUpgrade</c>, which the application's hooks get too.</summary>
    public const string UpgradeSetting = "DATABASE_UPGRADE";

    private FrontEnd(string name) => Name = name;

    /// <summary>The cmdlets of a managed application.</summary>
    public static FrontEnd Cmdlets { get; } = new(nameof(Cmdlets));

    /// <summary><c>Invoke-DatabaseUpgrade</c>.</summary>
    public static FrontEnd DatabaseUpgrade { get; } =
        new(nameof(DatabaseUpgrade)) { SetOption = "Invoke-DatabaseUpgrade -Setting" };

    /// <summary><c>vmcompose</c>.</summary>
    public static FrontEnd Compose { get; } =
        new(nameof(Compose))
        {
            AcceptOption = "--accept",
            PauseOption = "--max-pause",
            Log = "the server's log",
            Rebuild = "'vmcompose upgrade'",
            GiveUpTemplate = "run 'vmcompose finish', and delete the old data",
        };

    /// <summary><c>Invoke-DatabaseUpgrade -ComposeFile</c>.</summary>
    public static FrontEnd ComposeCmdlet { get; } =
        Compose with
        {
            Name = nameof(ComposeCmdlet),
            AcceptOption = Cmdlets.AcceptOption,
            PauseOption = Cmdlets.PauseOption,
        };

    /// <summary>The front end that this process works for. Its entry point sets it, before any rule is used.</summary>
    public static FrontEnd Current { get; set; } = Cmdlets;

    /// <summary>The value of <see cref="Variable"/>.</summary>
    public string Name { get; private init; }

    /// <summary>Limits the pause.</summary>
    public string PauseOption { get; private init; } = "-MaxPause";

    /// <summary>Sets a recipe's option or secret.</summary>
    public string SetOption { get; private init; } = "Set-AppSetting";

    /// <summary>Has the server's log.</summary>
    public string Log { get; private init; } = "Get-VmLog";

    /// <summary>Copies the data to the following version again.</summary>
    public string Rebuild { get; private init; } = "Sync-AppVersion -Data";

    /// <summary>Compares the data of both versions.</summary>
    public string Compare { get; } = "Compare-AppVersion -Data";

    /// <summary>Gives the server a folder of the host.</summary>
    public string GrantFolder { get; } = "Set-AppFolder";

    /// <summary>Restarts the server.</summary>
    public string Restart { get; } = "Restart-AppVersion";

    /// <summary>Runs a program beside the server.</summary>
    public string RunInGuest { get; } = "Invoke-VmGuest";

    /// <summary>Shows which version has the clients.</summary>
    public string ShowTraffic { get; } = "Get-AppTraffic";

    /// <summary>Makes a release.</summary>
    public string MakeRelease { get; } = "New-AppRelease";

    /// <summary>Upgrades a server in Docker Compose.</summary>
    public string UpgradeCompose { get; } = "Invoke-DatabaseUpgrade -ComposeFile";

    private string AcceptOption { get; init; } = "-Accept";

    private string GiveUpTemplate { get; init; } =
        "run 'Stop-AppVersion {version} -RemoveState', and delete that version's folder if Get-AppFolder still lists it";

    /// <summary>The front end that a process's variables name; null if they name none.</summary>
    public static FrontEnd? Of(Func<string, string?> variables)
    {
        FrontEnd[] all = [Cmdlets, DatabaseUpgrade, Compose, ComposeCmdlet];
        FrontEnd? named = Array.Find(all, each => each.Name == variables(Variable));
        return named ?? (variables(UpgradeSetting) is null ? null : DatabaseUpgrade);
    }

    /// <summary>How to remove the older version and its data.</summary>
    public string GiveUpRollback(string application, string older) =>
        GiveUpTemplate.Replace("{version}", $"{application} {older}", StringComparison.Ordinal);

    /// <summary>How to go on despite a harmful finding.</summary>
    public string Accept(Harm harm, IEnumerable<string> names)
    {
        string risk = harm switch
        {
            Harm.Loss => "the loss of data",
            Harm.Access => "this change of access",
            _ => "wrong results",
        };
        return $"To accept {risk}, add {AcceptOption} {string.Join(',', names)}.";
    }
}
