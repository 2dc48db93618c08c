using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Kernel.Native;

namespace VersionManager.Kernel.Tools;

/// <summary>
/// Runs the node's own tools (<c>ip</c>, <c>runc</c>, <c>rsync</c>, ...) with argument arrays: nothing goes through a shell's
/// quoting.
/// </summary>
public sealed class ToolRunner
{
    /// <summary>How long a tool may take unless the caller says otherwise.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    // Daemons and `ssh host command` often run with a PATH that lacks the folders of system tools.
    private static readonly string[] SystemFolders =
    [
        "/usr/local/sbin",
        "/usr/local/bin",
        "/usr/sbin",
        "/usr/bin",
        "/sbin",
        "/bin",
    ];

    private static readonly ConcurrentDictionary<string, string> Found = new(StringComparer.Ordinal);

    /// <summary>Runs tools in a network namespace.</summary>
    /// <param name="networkNamespace">Path of the namespace; null for the daemon's own. Tests use it to run several nodes in one
    /// process.</param>
    public ToolRunner(string? networkNamespace = null)
    {
        NetworkNamespace = networkNamespace;
        Nft = new NftSession(this);
    }

    /// <summary>Path of the network namespace that tools run in; null for the daemon's own.</summary>
    public string? NetworkNamespace { get; }

    /// <summary>Runs the commands of <c>nft</c>, without a process for each.</summary>
    public NftSession Nft { get; }

    /// <summary>The command line of the process that does so: the daemon's own program, unless tests name another.</summary>
    public IReadOnlyList<string> NftServer { get; init; } = [Environment.ProcessPath!, "nft-server"];

    /// <summary>Does short work in the tools' network namespace, such as reading <c>/proc/sys/net</c>. Sockets that the work
    /// opens stay in that namespace.</summary>
    public T Inside<T>(Func<T> work) => NetworkNamespace is null ? work() : NetworkNamespaceThread.Run(NetworkNamespace, work);

    /// <summary>Where <paramref name="tool"/> is on this node; a path is taken as it is.</summary>
    /// <exception cref="ToolMissingException">The tool is not on this node.</exception>
    public static string Find(string tool) => TryFind(tool, out string path) ? path : throw new ToolMissingException(tool);

    /// <summary>Whether <paramref name="tool"/> is on this node.</summary>
    /// <param name="tool">The tool's name, or its path.</param>
    /// <param name="path">Where the tool is; empty where it is not found.</param>
    public static bool TryFind(string tool, out string path)
    {
        if (tool.Contains('/', StringComparison.Ordinal))
        {
            path = tool;
            return File.Exists(tool);
        }
        if (Found.TryGetValue(tool, out string? known) && File.Exists(known))
        {
            path = known;
            return true;
        }
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        path = folders.Concat(SystemFolders).Select(folder => Path.Combine(folder, tool)).FirstOrDefault(File.Exists) ?? "";
        if (path.Length == 0)
            return false;
        Found[tool] = path;
        return true;
    }

    /// <summary>Runs a tool to its end and says how it ended.</summary>
    /// <param name="tool">The tool's name, or its path.</param>
    /// <param name="arguments">The tool's arguments, one an element.</param>
    /// <param name="input">Written to its standard input, which is then closed; null for an empty one.</param>
    /// <param name="timeout">How long the tool may take before it and its children are killed; null for
    /// <see cref="DefaultTimeout"/>.</param>
    /// <param name="cancellation">Kills the tool and its children.</param>
    /// <exception cref="ToolMissingException">The tool is not on this node.</exception>
    /// <exception cref="ToolException">The tool took longer than <paramref name="timeout"/>.</exception>
    public Task<ToolResult> RunAsync(
        string tool,
        IReadOnlyList<string> arguments,
        string? input = null,
        TimeSpan? timeout = null,
        CancellationToken cancellation = default
    ) => RunAsync(tool, arguments, Encoding.UTF8.GetBytes(input ?? "").AsMemory(), timeout, cancellation);

    /// <inheritdoc cref="RunAsync(string, IReadOnlyList{string}, string?, TimeSpan?, CancellationToken)"/>
    public async Task<ToolResult> RunAsync(
        string tool,
        IReadOnlyList<string> arguments,
        ReadOnlyMemory<byte> input,
        TimeSpan? timeout = null,
        CancellationToken cancellation = default
    )
    {
        using Process process = Start(tool, arguments);
        TimeSpan limit = timeout ?? DefaultTimeout;
        using var deadline = new Deadline(limit, TimeProvider.System, cancellation);
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync(deadline.Token);
            Task<string> error = process.StandardError.ReadToEndAsync(deadline.Token);
            await WriteInputAsync(process, input, deadline.Token);
            await process.WaitForExitAsync(deadline.Token);
            return new ToolResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            Kill(process);
            cancellation.ThrowIfCancellationRequested();
            throw new ToolException(CommandLine(tool, arguments), limit);
        }
    }

    /// <summary>Runs a tool to its end and returns its standard output.</summary>
    /// <inheritdoc cref="RunAsync(string, IReadOnlyList{string}, string?, TimeSpan?, CancellationToken)"/>
    /// <exception cref="ToolException">The tool ended with a status other than 0, or took longer than
    /// <paramref name="timeout"/>.</exception>
    public async Task<string> CheckAsync(
        string tool,
        IReadOnlyList<string> arguments,
        string? input = null,
        TimeSpan? timeout = null,
        CancellationToken cancellation = default
    )
    {
        ToolResult result = await RunAsync(tool, arguments, input, timeout, cancellation);
        return result.Succeeded ? result.Output : throw new ToolException(CommandLine(tool, arguments), result);
    }

    /// <summary>Starts a tool whose standard streams the caller reads and writes, and which the caller disposes of.</summary>
    /// <exception cref="ToolMissingException">The tool is not on this node.</exception>
    public Process Start(string tool, IReadOnlyList<string> arguments)
    {
        string path = Find(tool);
        string[] command = NetworkNamespace is null
            ? [path, .. arguments]
            : [Find("nsenter"), "--net=" + NetworkNamespace, "--", path, .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(false),
            UseShellExecute = false,
        };
        // The daemon matches messages, so they must be in one language.
        start.Environment["LC_ALL"] = "C";
        // A managed launcher never exits, but becomes another program. It would leave the runtime's sockets in /tmp.
        if (ManagedBuild.IsRunning)
            start.Environment["DOTNET_EnableDiagnostics"] = "0";
        var process = new ToolProcess { StartInfo = start };
        process.Start();
        return process;
    }

    private static async Task WriteInputAsync(Process process, ReadOnlyMemory<byte> input, CancellationToken cancellation)
    {
        try
        {
            await process.StandardInput.BaseStream.WriteAsync(input, cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The tool ended without reading all of its input; its status and error output say why.
        }
    }

    private static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (InvalidOperationException)
        {
            // The process has ended in the meantime.
        }
    }

    private static string CommandLine(string tool, IReadOnlyList<string> arguments) => string.Join(' ', arguments.Prepend(tool));
}
