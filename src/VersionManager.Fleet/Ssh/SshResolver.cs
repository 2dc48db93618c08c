using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Ssh;

/// <summary>Looks up a host's settings with <c>ssh -G</c>, and with <see cref="SshConfig"/> where ssh is missing or cannot read
/// the configuration.</summary>
/// <param name="path">A file to read instead of the user's and the system's; null for those.</param>
/// <param name="program">The OpenSSH client.</param>
internal sealed class SshResolver(string? path = null, string program = "ssh")
{
    private readonly string _home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    /// <summary>How long ssh may take. <c>Match exec</c> runs the user's commands, which may fetch a certificate.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The settings for a host.</summary>
    /// <param name="host">A host, or a name that the configuration has for it.</param>
    /// <param name="user">The user that logs in; null for the configuration's.</param>
    /// <param name="port">The port; null for the configuration's.</param>
    /// <param name="cancellation">Stops ssh.</param>
    /// <exception cref="FormatException">A name or the configuration is invalid.</exception>
    /// <exception cref="IOException">A file cannot be read, or ssh did not finish.</exception>
    public async Task<SshHostSettings> ResolveAsync(string host, string? user, int? port, CancellationToken cancellation)
    {
        // Before ssh sees the names: 'Match exec' passes them to a shell, and ssh before 9.6 does not check them.
        SshNames.CheckHost(host);
        if (user is not null)
            SshNames.CheckUser(user, proxy: []);
        SshConfig? own = TryLoad();
        if (user is not null && own?.PassesUserToCommand != false)
            SshNames.CheckUser(user, proxy: ["%r"]);
        (OpenSshDump? dump, string? error) =
            own?.IsMisreadBySsh(host) == true ? default : await AskAsync(host, user, port, cancellation).ConfigureAwait(false);
        if (dump?.Value("HOSTNAME") is not { } hostName || dump.Value("USER") is not { } login || IsOtherHome(dump))
            return (own ?? SshConfig.Load(path)).Resolve(host, user) with { OpenSshError = error };

        IReadOnlyList<string> proxy = (own?.Proxies ?? new SshProxies([], path)).Of(host, dump.Lines);
        if (user is not null)
            SshNames.CheckUser(user, proxy);
        // ssh prints host names in lower case.
        hostName = hostName.Equals(host, StringComparison.OrdinalIgnoreCase) ? host : hostName;
        return new SshSettingsBuilder(dump.Lines, dump.Home ?? _home, dump.LocalTokens).Build(host, hostName, login) with
        {
            Proxy = proxy,
        };
    }

    private SshConfig? TryLoad()
    {
        try
        {
            return SshConfig.Load(path);
        }
        catch (Exception error)
            when (error is FormatException or (IOException and not FileLimitException) or UnauthorizedAccessException)
        {
            // ssh accepts syntax that the built-in reader does not.
            return null;
        }
    }

    // ssh ignores $HOME, with which a script or a CI job selects its own keys and configuration.
    private bool IsOtherHome(OpenSshDump dump) =>
        dump.Home is { } home
        && Path.GetRelativePath(home, Path.Combine(_home, ".ssh")) != ".ssh"
        && Directory.Exists(Path.Combine(_home, ".ssh"));

    /// <summary>Runs ssh. Returns its output or its error message, or neither if it is not installed.</summary>
    private async Task<(OpenSshDump? Dump, string? Error)> AskAsync(
        string host,
        string? user,
        int? port,
        CancellationToken cancellation
    )
    {
        List<string> arguments = ["-G", "-T", "-o", OpenSshDump.TokenOption];
        if (path is not null)
            arguments.AddRange(["-F", path]);
        if (user is not null)
            arguments.AddRange(["-l", user]);
        if (port is int number)
            arguments.AddRange(["-p", number.ToString(CultureInfo.InvariantCulture)]);
        using Process? ssh = Start([.. arguments, "--", host]);
        if (ssh is null)
            return default;
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        // Process.Dispose leaves streams open once they have been read.
        using StreamReader output = ssh.StandardOutput,
            errors = ssh.StandardError;
        try
        {
            ssh.StandardInput.Close();
            Task<string> said = errors.ReadToEndAsync(limit.Token);
            string text = await output.ReadToEndAsync(limit.Token).ConfigureAwait(false);
            await ssh.WaitForExitAsync(limit.Token).ConfigureAwait(false);
            // A background process of 'Match exec' may keep standard error open, so only a failure waits for it.
            return ssh.ExitCode == 0
                ? (new OpenSshDump(text), null)
                : (null, (await said.ConfigureAwait(false)).Trim().ReplaceLineEndings(" "));
        }
        catch (OperationCanceledException)
        {
            ssh.Kill(entireProcessTree: true);
            cancellation.ThrowIfCancellationRequested();
            throw new IOException(
                $"'ssh -G {host}' did not finish in {Timeout.TotalSeconds:0} s. Check the 'Match exec' commands in ssh_config."
            );
        }
        finally
        {
            await limit.CancelAsync().ConfigureAwait(false);
        }
    }

    private Process? Start(IEnumerable<string> arguments)
    {
        if (ProgramPath.Find(program) is not { } file)
            return null;
        try
        {
            return Process.Start(
                new ProcessStartInfo(file, arguments)
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            );
        }
        catch (Win32Exception error)
        {
            // Falling back here would give some nodes other settings than the rest, for example when file descriptors run out.
            throw new IOException($"{file} cannot be started: {error.Message}", error);
        }
    }
}
