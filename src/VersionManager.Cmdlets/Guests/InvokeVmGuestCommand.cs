using System.Management.Automation;
using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>Runs a command in the guests of a version, as the application's user and with its environment, and returns the lines
/// of its output.</summary>
/// <remarks>Standard error is displayed, but not written to the pipeline. A command that fails is an error, with the exit status
/// in <c>$Error[0].Exception.ExitStatus</c>. Ctrl-C stops the command and everything that it started. Secrets are redacted from
/// lines and from standard error. -OutFile and -AsByteStream give the exact bytes, without redaction. A version that is stored
/// but not running gets a one-off guest for the command, without its application and without clients.</remarks>
/// <example>
/// <code>Invoke-VmGuest sourcerouter 2.0 -Node n1 cat /proc/loadavg</code>
/// <para>Runs a program of the guest. Quote arguments that begin with a hyphen.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Invoke-VmGuest sourcerouter 2.0 -Command sh, -c, 'id -un; df -h /' | Select-Object Node, { $_ }</code>
/// <para>Runs a line of shell on every node. Each line of output has the name of its node.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Invoke, "VmGuest", SupportsShouldProcess = true)]
[OutputType(typeof(string), typeof(byte[]))]
public sealed class InvokeVmGuestCommand : VersionActionCmdlet
{
    private const int LongestTimeout = 86400;

    private bool _hasNode;

    /// <summary>The program and its arguments. A relative path is resolved against the release's folder.</summary>
    [Parameter(Mandatory = true, Position = 2, ValueFromRemainingArguments = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Command { get; set; } = [];

    /// <summary>Lines for the command's standard input.</summary>
    [Parameter]
    [TextTransformation]
    public string[]? InputLine { get; set; }

    /// <summary>A file on this computer that is streamed, unchanged, to the command's standard input.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? InFile { get; set; }

    /// <summary>A file on this computer that gets the exact standard output of one guest. It is created or replaced only if the
    /// command succeeds, and only its owner can read it.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? OutFile { get; set; }

    /// <summary>Returns the exact standard output of one guest as arrays of bytes, to pipe into a program.</summary>
    [Parameter]
    public SwitchParameter AsByteStream { get; set; }

    /// <summary>Connects this console to a pseudo-terminal in one guest, for a shell or psql. Ctrl-C goes to the command. Its
    /// output is neither redacted nor escaped.</summary>
    [Parameter]
    public SwitchParameter Interactive { get; set; }

    /// <summary>How long the command may take before it is killed, in seconds, 1 to 86400. The default is 300, and 86400 with
    /// -InFile, -OutFile, -AsByteStream or -Interactive.</summary>
    [Parameter]
    [Alias("TimeoutSeconds")]
    [ValidateRange(1, LongestTimeout)]
    [NumberTransformation]
    public int TimeoutSec { get; set; } = 300;

    private protected override string Activity => "Running a command";

    private protected override bool Interleaves => true;

    private protected override void ProcessNode(NodeReference node)
    {
        WarnOfCommandLine(nameof(Command), Command);
        bool hasOneTarget = OutFile is not null || AsByteStream || Interactive;
        if (InFile is not null && InputLine is not null)
            Refuse("Use either -InFile or -InputLine.");
        if (OutFile is not null && AsByteStream)
            Refuse("Use either -OutFile or -AsByteStream.");
        if (Interactive && (AsByteStream || (InFile ?? OutFile) is not null || InputLine is not null))
            Refuse("-Interactive uses the console for input and output. Omit the other parameters for those.");
        if (Interactive && !LocalTerminal.IsPresent)
            Refuse("-Interactive needs a console. In a script, use -InputLine or -InFile.");
        if (hasOneTarget && _hasNode)
            Refuse("-OutFile, -AsByteStream and -Interactive work with one guest. Name one node.");
        _hasNode = true;
        string saving = OutFile is null ? "" : $", and write its output to {FullPath(OutFile)}";
        if (!ShouldProcess(node.Name, $"Run '{string.Join(' ', Command)}' in the guest of {Application} {Version}{saving}"))
            return;
        bool isUnlimited = (hasOneTarget || InFile is not null) && !MyInvocation.BoundParameters.ContainsKey(nameof(TimeoutSec));
        var command = new GuestCommandLine(
            Command,
            isUnlimited ? LongestTimeout : TimeoutSec,
            InputLine is null ? null : string.Concat(InputLine.Select(line => line + "\n"))
        )
        {
            Terminal = Interactive ? LocalTerminal.Describe() : null,
        };
        var run = new GuestCommandRun(Application, Version, command)
        {
            InFile = FullPath(InFile),
            OutFile = FullPath(OutFile),
            AsByteStream = AsByteStream,
        };
        Enqueue(node, run.RunAsync);

        void Refuse(string why) =>
            RefuseArgument(why, nameof(ProblemCode.InvalidRequest), ErrorCategory.InvalidArgument, node.Name);
    }

    private string? FullPath(string? path) => path is null ? null : SessionState.Path.GetUnresolvedProviderPathFromPSPath(path);
}
