using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Runs a command in the guests of a version, as the application's user and with its environment, and returns the lines
/// of its output.</summary>
/// <remarks>Standard error is shown and is no output. A command that fails is an error, with the exit status in
/// <c>$Error[0].Exception.ExitStatus</c>. Ctrl-C ends the command and everything that it started.</remarks>
/// <example>
/// <code>Invoke-VmGuest sourcerouter 2.0 -Node n1 cat /proc/loadavg</code>
/// <para>Runs a program of the guest. Quote arguments that begin with a hyphen.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Invoke-VmGuest sourcerouter 2.0 -Command sh, -c, 'id -un; df -h /' | Select-Object Node, { $_ }</code>
/// <para>Runs a line of shell on every node. Each line of output has the name of its node.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Invoke, "VmGuest", SupportsShouldProcess = true)]
[OutputType(typeof(string))]
public sealed class InvokeVmGuestCommand : VersionActionCmdlet
{
    /// <summary>The program and its arguments. A relative program is one of the release.</summary>
    [Parameter(Mandatory = true, Position = 2, ValueFromRemainingArguments = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[] Command { get; set; } = [];

    /// <summary>Lines for the command's standard input.</summary>
    [Parameter]
    [TextTransformation]
    public string[]? InputLine { get; set; }

    /// <summary>How long the command may take before it is killed, in seconds, 1 to 86400.</summary>
    [Parameter]
    [Alias("TimeoutSeconds")]
    [ValidateRange(1, 86400)]
    [NumberTransformation]
    public int TimeoutSec { get; set; } = 300;

    private protected override string Activity => "Running a command";

    private protected override bool Interleaves => true;

    private protected override void ProcessNode(NodeReference node)
    {
        string application = Application,
            text = string.Join(' ', Command);
        Version version = Version;
        WarnOfCommandLine(nameof(Command), Command);
        if (!ShouldProcess(node.Name, $"Run '{text}' in the guest of {application} {version}"))
            return;
        GuestCommandLine command = new(
            Command,
            TimeoutSec,
            InputLine is null ? null : string.Concat(InputLine.Select(line => line + "\n"))
        );
        Enqueue(
            node,
            async (target, output, cancellation) =>
            {
                string lastError = "";
                LineSplitter lines = new(line => output.Write(Named(line, target.Name)));
                LineSplitter errors = new(line =>
                {
                    output.WriteHost($"{target.Name}: {line}");
                    lastError = line;
                });
                GuestCommandOutput end = await target
                    .Client.RunCommandAsync(
                        application,
                        version,
                        command,
                        part =>
                        {
                            lines.Add(part.Output ?? "");
                            errors.Add(part.Error ?? "");
                        },
                        cancellation
                    )
                    .ConfigureAwait(false);
                lines.Complete();
                errors.Complete();
                if (end.Warning is { } warning)
                    output.WriteWarning($"{target.Name}: {warning}");
                if (end.TimedOut)
                    throw NodeErrorKind.TimedOut.At(
                        target.Name,
                        $"'{text}' was killed after {TimeoutSec} s. Give it more time with -TimeoutSec."
                    );
                if (end.ExitStatus != 0)
                    throw new NodeException(
                        NodeErrorKind.CommandFailed,
                        target.Name,
                        $"{target.Name}: '{text}' ended with status {end.ExitStatus}. {lastError}".TrimEnd()
                    )
                    {
                        ExitStatus = end.ExitStatus,
                    };
            }
        );
    }

    // As Invoke-Command does with PSComputerName.
    private static PSObject Named(string line, string node)
    {
        PSObject named = new(line);
        named.Properties.Add(new PSNoteProperty("Node", node));
        // Selects a view that escapes control characters. The string itself stays unchanged for scripts.
        if (TerminalText.HasControls(line))
            named.TypeNames.Insert(0, "VersionManager.ControlText");
        return named;
    }
}
