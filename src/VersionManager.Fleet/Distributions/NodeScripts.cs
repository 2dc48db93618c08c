using System.Text;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Distributions;

/// <summary>Runs the scripts of this folder on a node, as root.</summary>
internal sealed class NodeScripts(NodeConnection connection, string sudo, string suite, string scratch)
{
    public string Suite => suite;

    public NodeException Fault(string reason) =>
        NodeErrorKind.DistributionFailed.At(connection.Name, $"no release for '{suite}' was made: {reason}".TrimEnd());

    public async Task<RemoteResult> RunAsync(
        string script,
        (string Name, string Value)[] variables,
        string[] arguments,
        Stream? output,
        CancellationToken cancellation
    )
    {
        (string Name, string Value)[] all = [.. variables, ("suite", suite), ("scratch", scratch)];
        string settings = string.Concat(all.Select(variable => $"{variable.Name}={ShellText.Quote(variable.Value)}\n"));
        string text = Read("sources.sh") + Read("copy.sh") + Read(script);
        // The braces keep a partial script from running.
        using var input = new MemoryStream(
            Encoding.UTF8.GetBytes($"{{\n{settings}set -- {ShellText.Join(arguments)}\n{text}}} </dev/null\n")
        );
        string command = $"PATH=$PATH:/usr/sbin:/sbin; trap 's=$?; cat >/dev/null; exit $s' EXIT; {sudo}sh -e";
        RemoteResult result = await connection.RunAsync(command, input, output, cancellation).ConfigureAwait(false);
        return result.ExitStatus == 0 ? result : throw Fault(result.Reason);
    }

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(NodeScripts).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
