using System.Collections;
using System.Management.Automation;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Tracing;
using VersionManager.Fleet;
using VersionManager.Fleet.Tracing;

namespace VersionManager.Cmdlets;

[OutputType(typeof(AppHopComparison), ParameterSetName = [PerHopSet])]
public sealed partial class CompareAppVersionCommand
{
    private const string PerHopSet = "PerHop";

    /// <summary>Sends one probe through both versions, and names the first node whose output differs. The probe really executes
    /// in both, so its writes take effect in the active version.</summary>
    [Parameter(ParameterSetName = PerHopSet, Mandatory = true)]
    public SwitchParameter PerHop { get; set; }

    /// <summary>The node at which the probe enters. The other nodes of its route must be in -Node, or connected.</summary>
    [Parameter(ParameterSetName = PerHopSet, Mandatory = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [ValidateCount(1, 1)]
    public NodeReference[] EntryNode { get; set; } = [];

    /// <summary>A text that only the probe contains, and that the application passes on in every request between nodes.</summary>
    [Parameter(ParameterSetName = PerHopSet, Mandatory = true)]
    [ValidateLength(TraceRequest.ShortestMarker, TraceRequest.LongestMarker)]
    [TextTransformation]
    public string Marker { get; set; } = "";

    /// <summary>The version to compare with. The default is the entry node's active version.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version? Baseline { get; set; }

    /// <summary>The managed port that gets the probe, such as tcp/8080 or udp/53.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNullOrEmpty]
    public string? Port { get; set; }

    /// <summary>Makes the probe an HTTP request for this path and query.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNullOrEmpty]
    public string? Path { get; set; }

    /// <summary>The HTTP method. The default is GET, or POST with -Body.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNullOrEmpty]
    public string? Method { get; set; }

    /// <summary>The HTTP request's headers.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNull]
    [TextTransformation]
    public IDictionary? Headers { get; set; }

    /// <summary>Text or bytes: the HTTP request's body or, without -Path, the whole probe.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNull]
    public object? Body { get; set; }

    /// <summary>A program and its arguments that send the probe from inside each version's guest, instead of -Port.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? Command { get; set; }

    /// <summary>The command for the baseline, if it differs from -Command.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? BaselineCommand { get; set; }

    /// <summary>Turns a captured message, $_, into the text that is compared. Use it to remove timestamps, or to decode
    /// versions that encode their messages differently.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateNotNull]
    public ScriptBlock? Normalize { get; set; }

    /// <summary>How long to wait for each version's response, in seconds. The default is 10.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateRange(1, ProbeRequest.MaximalSeconds)]
    [NumberTransformation]
    public int TimeoutSec { get; set; } = 10;

    /// <summary>The silence after which the trace, and a response other than HTTP, is complete, in seconds. The
    /// default is 1.</summary>
    [Parameter(ParameterSetName = PerHopSet)]
    [ValidateRange(0.1, 20d)]
    [NumberTransformation]
    public double QuietSec { get; set; } = 1;

    private void ComparePerHop(string application, Version? version, NodeReference[] nodes)
    {
        ProbeRequest probe = ReadProbe();
        NodeReference entry = EntryNode[0];
        string action =
            $"Trace {application} on {NodeNames.Of(nodes)}, and execute the probe in "
            + "both versions. What it changes in the active version stays changed";
        if (!ShouldProcess(entry.Name, action))
            return;
        var comparison = new HopTracing(application, Marker, probe, BaselineCommand) { Quiet = TimeSpan.FromSeconds(QuietSec) };

        Progress.Begin(Activity, 1);
        if (RunWorkflow(work => comparison.RunAsync([entry, .. nodes], version, Baseline, work)) is { } traced)
            WriteObject(
                HopBlame.Compare(
                    application,
                    traced.Version,
                    traced.Baseline,
                    traced.Nodes,
                    Normalize is null ? null : Normalized
                )
            );
    }

    // The version is filled in when it is known.
    private ProbeRequest ReadProbe()
    {
        try
        {
            if (Path is null && (Method is not null || Headers is not null))
                throw new FormatException("-Method and -Headers need -Path.");
            if (Command is null ? Port is null || (Path ?? Body) is null : (Port ?? Path ?? Body) is not null)
                throw new FormatException("Give either -Port with -Path or -Body, or -Command.");
            if (Command is null && BaselineCommand is not null)
                throw new FormatException("-BaselineCommand needs -Command.");
            WarnOfCommandLine(nameof(Command), Command);
            WarnOfCommandLine(nameof(BaselineCommand), BaselineCommand);
            var probe = new ProbeRequest(new Version(), TimeoutSec) { Command = Command };
            return Port is null ? probe : WithPayload(probe, ManagedPort.Parse(Port));
        }
        catch (FormatException error)
        {
            var escaped = new ArgumentException(TerminalText.Escape(error.Message), error);
            ThrowTerminatingError(new ErrorRecord(escaped, "InvalidProbe", ErrorCategory.InvalidArgument, Application));
            throw;
        }
    }

    private ProbeRequest WithPayload(ProbeRequest probe, ManagedPort port)
    {
        byte[]? body = (Body is PSObject wrapped ? wrapped.BaseObject : Body) switch
        {
            null => null,
            string text => Encoding.UTF8.GetBytes(text),
            Array array when LanguagePrimitives.TryConvertTo(array, out byte[] bytes) => bytes,
            _ => throw new FormatException("-Body must be a string or an array of bytes."),
        };
        if (Path is not null && port.Protocol != TransportProtocol.Tcp)
            throw new FormatException("An HTTP probe needs a TCP port.");
        byte[] payload = Path is null
            ? body!
            : HttpProbe.Of(
                Method ?? (body is null ? "GET" : "POST"),
                Path,
                [.. Headers?.Keys.Cast<object>().Select(name => ($"{name}", $"{Headers[name]}")) ?? []],
                body
            );
        if (payload.Length > TraceMessage.MaximalData)
            throw new FormatException($"The probe has {payload.Length} bytes. The limit is {TraceMessage.MaximalData}.");
        if (payload.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Marker)) < 0)
            throw new FormatException($"The probe does not contain the marker '{Marker}'.");
        return probe with
        {
            Protocol = port.Protocol,
            Port = port.Port,
            Payload = payload,
            QuietSeconds = Path is null ? QuietSec : null,
        };
    }

    // A script that fails or returns nothing would make different messages look alike.
    private string Normalized(HopMessage message)
    {
        string failure = "It returned nothing.";
        try
        {
            List<PSVariable> variables = [new("_", message), new("ErrorActionPreference", ActionPreference.Stop)];
            string[] lines = [.. Normalize!.InvokeWithContext(null, variables, message).OfType<PSObject>().Select(TextOf)];
            if (lines.Length > 0)
                return string.Join('\n', lines);
        }
        catch (RuntimeException error) when (error is not PipelineStoppedException)
        {
            failure = error.Message;
        }
        string text = $"-Normalize failed for the message of {message.Version} from {message.From} to {message.To}. {failure}";
        var exception = new InvalidOperationException(TerminalText.Escape(text));
        ThrowTerminatingError(new ErrorRecord(exception, "NormalizeFailed", ErrorCategory.InvalidResult, message));
        throw exception;

        static string TextOf(PSObject output) =>
            output.BaseObject switch
            {
                string line => line,
                byte[] bytes => Encoding.Latin1.GetString(bytes),
                ValueType and not DictionaryEntry => LanguagePrimitives.ConvertTo<string>(output),
                _ => throw new RuntimeException(
                    $"It returned a {output.BaseObject.GetType().Name}. Return text, numbers or bytes."
                ),
            };
    }
}
