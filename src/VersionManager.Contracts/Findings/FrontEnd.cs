namespace VersionManager.Contracts.Findings;

/// <summary>The command through which the operator works. It words the remedies, so a recipe names no command.</summary>
public sealed class FrontEnd
{
    /// <summary>The cmdlets.</summary>
    public static FrontEnd Cmdlets { get; } = new() { AcceptOption = "-Accept" };

    /// <summary><c>vmcompose</c>.</summary>
    public static FrontEnd Compose { get; } = new() { AcceptOption = "--accept" };

    /// <summary>The front end that this process works for. Its entry point sets it.</summary>
    public static FrontEnd Current { get; set; } = Cmdlets;

    private string AcceptOption { get; init; } = "";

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
