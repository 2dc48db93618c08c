namespace VersionManager.Fleet.Install;

/// <summary>Checks whether a node can run the daemon, before anything is changed on it.</summary>
internal static class NodePreflight
{
    /// <summary>The first kernel with nftables' <c>socket wildcard</c>, without which a cutover cannot hold clients. Next come
    /// <c>reject</c> in prerouting (5.9) and <c>pidfd_getfd</c> (5.6). The daemon has fallbacks for all newer features.</summary>
    private static readonly Version OldestKernel = new(5, 10);

    /// <summary>Every check and its result.</summary>
    public static IReadOnlyList<NodeCheck> Check(string node, NodeFacts facts, DaemonSource source) =>
        [
            .. CheckPlatform(node, facts, source, needsPrograms: facts.DaemonSha256.Length == 0),
            new(
                node,
                "Root",
                facts.IsRoot || facts.CanSudo,
                true,
                facts.IsRoot ? "root"
                    : facts.CanSudo ? "sudo"
                    : "log in as root, allow sudo without a password, or give Connect-VmNode -SudoPassword"
            ),
            new(
                node,
                "Addresses",
                facts.Overlap is null,
                true,
                facts.Overlap is string overlap
                    ? $"the host has a route to {overlap}, which overlaps the addresses of its guests: remove the route or make it narrower"
                    : "the private addresses of guests are free"
            ),
            new(node, "Supervisor", true, false, facts.HasSystemd ? "systemd" : "none: nothing restarts the daemon if it exits"),
            .. NodeTool.All.Select(tool => CheckTool(node, facts, tool)),
        ];

    /// <summary>The required programs and libraries that a node lacks.</summary>
    public static IReadOnlyList<NodeTool> MissingTools(NodeFacts facts) =>
        [.. NodeTool.All.Where(tool => tool.Required && facts.ToolPath(tool).Length == 0)];

    /// <summary>Fails for faults that prevent both an installation and a removal.</summary>
    /// <exception cref="NodeException">The node cannot run the daemon; the message says why and what to do.</exception>
    public static void RequireSystem(string node, NodeFacts facts)
    {
        if (facts.Kernel != "Linux" || facts.Architecture is null)
            throw NodeErrorKind.UnsupportedNode.At(
                node,
                $"its system is {facts.Kernel} on {facts.Machine}; the daemon runs on Linux on x86_64 or aarch64."
            );
        if (!facts.IsRoot && !facts.CanSudo)
            throw NodeErrorKind.PermissionDenied.At(
                node,
                "the user is neither root nor may use sudo without a password. "
                    + "Connect as root or with -SudoPassword, or allow it in sudoers."
            );
    }

    /// <summary>Fails if the programs to install do not fit the node's kernel, architecture or C library.</summary>
    /// <exception cref="NodeException">They do not; the message says why and what to do.</exception>
    public static void RequirePlatform(string node, NodeFacts facts, DaemonSource source)
    {
        if (CheckPlatform(node, facts, source, needsPrograms: true).FirstOrDefault(check => !check.Passed) is { } failed)
            throw NodeErrorKind.UnsupportedNode.At(node, $"it has {failed.Detail}.");
    }

    /// <summary>Fails when a required program or library is missing or too old.</summary>
    /// <exception cref="NodeException">One is; the message names the packages.</exception>
    public static void RequireTools(string node, NodeFacts facts)
    {
        if (FindNftablesFault(facts) is { } fault)
            throw NodeErrorKind.UnsupportedNode.At(node, $"it has {fault}.");
        IReadOnlyList<NodeTool> missing = MissingTools(facts);
        if (missing.Count == 0)
            return;
        string advice = facts.PackageManager is { } manager
            ? $"Run '{manager.Program} install {string.Join(" ", manager.PackagesOf(missing))}' there, "
                + "or let Install-VmNode do it with -InstallDependencies."
            : "It has neither apt-get nor dnf, so install the equivalents of these Debian packages: "
                + $"{string.Join(", ", PackageManager.Apt.PackagesOf(missing))}.";
        throw NodeErrorKind.ToolMissing.At(
            node,
            $"{string.Join(", ", missing.Select(t => t.Program))} "
                + $"{(missing.Count == 1 ? "is" : "are")} not on the node. {advice}"
        );
    }

    private static IEnumerable<NodeCheck> CheckPlatform(string node, NodeFacts facts, DaemonSource source, bool needsPrograms)
    {
        // dpkg has checked the package's programs.
        DaemonFile[] files = facts.UsesPackage ? [] : [.. source.For(facts)?.All ?? []];
        yield return Result(
            "Kernel",
            $"{facts.Kernel} {facts.KernelRelease}",
            facts.Kernel == "Linux" && facts.KernelVersion >= OldestKernel
                ? null
                : $"the daemon needs Linux {OldestKernel} or newer"
        );
        yield return Result("Architecture", facts.Machine, FindArchitectureFault(facts, files, needsPrograms));
        Version? needed = files.Max(file => file.Elf?.Glibc);
        yield return Result(
            "glibc",
            facts.Glibc is { } glibc ? $"glibc {glibc}" : "no glibc",
            needed is null || facts.Glibc >= needed
                ? null
                : $"the node programs need glibc {needed} or newer. "
                    + "docs/reference/packages.md says which builds run on older systems"
        );

        NodeCheck Result(string check, string found, string? fault) =>
            new(node, check, fault is null, true, fault is null ? found : $"{found}, but {fault}");
    }

    private static string? FindArchitectureFault(NodeFacts facts, DaemonFile[] files, bool needsPrograms)
    {
        if (facts.Architecture is not { } architecture)
            return "the daemon runs on x86_64 and aarch64";
        if (facts.Has32BitPrograms)
            return "a 32-bit system on it, and the daemon needs a 64-bit one";
        if (needsPrograms && files.Length == 0 && !facts.UsesPackage)
            return $"this module has no daemon for it in bin/{architecture.Runtime}. "
                + "Install a module that has one (docs/reference/packages.md), or give the file with -DaemonPath";
        return files.FirstOrDefault(file => file.Elf is { } elf && elf.Architecture != architecture) is { } foreign
            ? $"'{foreign.Path}' is built for {foreign.Elf!.Architecture?.Machine ?? "another architecture"}. "
                + "Give a file for this node, or omit -DaemonPath and -GatewayPath to install the module's own"
            : null;
    }

    // From Linux 5.12 on, the daemon uses a table with the flag "owner", which nftables knows since 0.9.9.
    private static string? FindNftablesFault(NodeFacts facts)
    {
        Version needed = facts.KernelVersion < new Version(5, 12) ? new(0, 9, 8) : new(0, 9, 9);
        return facts.Nftables is { } found && found < needed
            ? $"nftables {found}, but on this kernel the daemon needs {needed} or newer"
            : null;
    }

    private static NodeCheck CheckTool(string node, NodeFacts facts, NodeTool tool)
    {
        if (tool.Program == "nft" && FindNftablesFault(facts) is { } fault)
            return new NodeCheck(node, tool.Program, false, true, fault);
        string path = facts.ToolPath(tool);
        string advice =
            facts.PackageManager != PackageManager.Dnf ? $"Install the Debian package {tool.Package}"
            : tool.RpmPackage is { } package ? $"Install the package {package}"
            : "dnf has no package for it";
        string detail = path.Length > 0 ? path : $"not on the node: it {tool.Purpose}. {advice}";
        return new NodeCheck(node, tool.Program, path.Length > 0, tool.Required, detail);
    }
}
