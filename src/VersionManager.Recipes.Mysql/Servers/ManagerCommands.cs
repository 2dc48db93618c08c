namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>What hooks ask of a supervising process. Later releases send all but Prepare and Final.</summary>
internal static class ManagerCommands
{
    public const string Assign = "assign";
    public const string Rebuild = "rebuild";
    public const string Restart = "restart";
    public const string ReserveLog = "reserve-log";
    public const string TakeOverFiles = "take-over-files";
    public const string ContinueLog = "continue-log";
    public const string RestoreAccount = "restore-account";
    public const string KeepCopy = "keep-copy";
    public const string RevertCopy = "revert-copy";
    public const string Prepare = "prepare";
    public const string Final = "final";

    // The variables of Assign and Rebuild.
    public const string RolePrefix = "role:";
    public const string Port = "source:port";
    public const string Password = "source:password";
    public const string Lineage = "source:lineage";

    /// <summary>Set if KeepCopy or RevertCopy will follow a Rebuild.</summary>
    public const string AwaitsVerdict = "copy:awaits-verdict";

    // The variables of ReserveLog, TakeOverFiles and ContinueLog.
    public const string LogNumber = "log:number";
    public const string FilePrefix = "file:";

    /// <summary>The plan's method.</summary>
    public const string Method = "copy:method";
}
