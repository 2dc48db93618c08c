namespace VersionManager.Contracts.Releases;

/// <summary>The rules between the fields of a release, checked once each field is valid by itself.</summary>
public static class ReleaseChecks
{
    /// <summary>The longest startup or stop timeout.</summary>
    public const int LongestTimeoutSeconds = 3600;

    /// <summary>Every fault of <paramref name="manifest"/>, by <see cref="ReleaseRules"/> and between its fields; empty when it
    /// is valid.</summary>
    public static IReadOnlyList<ReleaseFault> Find(ReleaseManifest manifest)
    {
        var faults = new List<ReleaseFault>();
        var tree = new TreeChecks(manifest);
        void Check(string field, string? message)
        {
            if (message is not null)
                faults.Add(new ReleaseFault(field, message));
        }

        Check("application", ReleaseRules.Application(manifest.Application));
        Check("version", ReleaseRules.Version(manifest.Version.ToString(), out _));
        if (manifest.Label is { } label)
            Check("label", ReleaseRules.Label(label));
        if (manifest.Predecessor is { } predecessor)
            Check("predecessor", ReleaseRules.Predecessor(predecessor, manifest.Version));
        Check("start", Command(manifest.Start));
        if (manifest.Worker is { } worker)
            Check("worker", Command(worker));
        Check("user", manifest.HasOwnUser() ? null : ReleaseRules.User(manifest.User));
        foreach (KeyValuePair<string, string> variable in manifest.Environment)
            Check(
                "environment",
                ReleaseRules.EnvironmentName(variable.Key) ?? Prefix(variable.Key, ReleaseRules.EnvironmentValue(variable.Value))
            );
        Check("path", ReleaseRules.Folder(manifest.Path));
        if (manifest.WorkingFolder is { } folder)
            Check("workingFolder", ReleaseRules.WorkingFolder(folder));
        if (manifest.Root is { } root)
            Check("root", Root(manifest, root));
        if (manifest.Usr is { } usr)
            Check("usr", manifest.Root is null ? Root(manifest, usr) : "cannot be combined with 'root', which has its own /usr.");
        Each("ports", manifest.Ports, port => ReleaseRules.Port(port, out _), Check);
        Each("hostPorts", manifest.HostPorts, port => ReleaseRules.HostPort(port, manifest.Ports), Check);
        if (manifest.HostPorts.Count > 0 && manifest.Isolation == Isolation.Uml)
            Check(
                "hostPorts",
                "needs the isolation 'namespace': guests with 'uml' reach no other program of their node. Change 'isolation', or leave it out."
            );
        if (manifest is { LoopbackClients: true, Isolation: Isolation.Uml })
            Check("loopbackClients", "needs the isolation 'namespace'. Change 'isolation', or leave it out.");
        Each("state", manifest.State, ReleaseRules.Folder, Check);
        foreach (string state in manifest.State)
        {
            if (ReleaseRules.Covers(manifest.Path, state) || ReleaseRules.Covers(state, manifest.Path))
                Check(
                    "state",
                    $"'{state}' overlaps the tree at '{manifest.Path}'. State lives outside the tree: choose another folder."
                );
        }
        Each("shared", manifest.Shared ?? [], shared => ReleaseRules.Folder(shared) ?? Shared(manifest, shared), Check);
        Each("scratch", manifest.Scratch ?? [], scratch => ReleaseRules.Folder(scratch) ?? Scratch(manifest, scratch), Check);
        if (manifest.Memory is { } memory)
            Check("memory", ReleaseRules.Memory(memory, manifest.Isolation, out _));
        faults.AddRange(ProcessFields.Find(manifest));
        foreach ((string name, IReadOnlyList<string>? command) in manifest.Hooks.ByName())
            Check("hooks." + name, command is null ? null : Command(command));
        Check("startupTimeoutSeconds", Timeout(manifest.StartupTimeoutSeconds, shortest: 1));
        Check("stopTimeoutSeconds", Timeout(manifest.StopTimeoutSeconds, shortest: 0));
        faults.AddRange(StrategyField.Find(manifest));
        if (manifest.Migration is { } migration)
            faults.AddRange(MigrationSection.Find(migration, manifest));
        if (manifest.Gateway is { } gateway)
            faults.AddRange(GatewayChecks.Find(gateway, manifest.Ports));
        tree.Entries(Check);
        return faults;

        string? Command(IReadOnlyList<string> command) => ReleaseRules.Command(command) ?? tree.Program(command[0]);
    }

    private static string? Shared(ReleaseManifest manifest, string folder)
    {
        if (ReleaseRules.Covers(folder, manifest.Path))
            return $"'{folder}' would hide the tree at '{manifest.Path}'. Choose another folder.";
        IEnumerable<string> others = manifest.State.Concat(manifest.Shared!.Except([folder]));
        if (others.FirstOrDefault(other => ReleaseRules.Covers(folder, other) || ReleaseRules.Covers(other, folder)) is { } own)
            return $"'{folder}' overlaps '{own}'. Keep one of them.";
        return manifest.CanMount(folder) ? null : $"'{folder}' is inside the tree, which has no such folder. Create it.";
    }

    private static string? Scratch(ReleaseManifest manifest, string folder)
    {
        if (ReleaseRules.Covers(folder, manifest.Path))
            return $"'{folder}' would hide the tree at '{manifest.Path}'. Choose another folder.";
        if (manifest.State.Any(state => ReleaseRules.Covers(folder, state)) || manifest.Shared?.Contains(folder) == true)
            return $"'{folder}' would hide a state folder. Keep one of them.";
        if (ReleaseRules.Covers("/run/vm", folder))
            return $"'{folder}' is reserved for the guest's agent. Choose another folder.";
        if (manifest.Isolation == Isolation.Uml && folder.Split('/') is [_, "run" or "tmp", ..])
            return $"'{folder}' is in a folder that a 'uml' guest creates itself. Let the application create it.";
        return manifest.CanMount(folder) ? null : $"'{folder}' is inside the tree, which has no such folder. Create it.";
    }

    private static string? Root(ReleaseManifest manifest, string root) =>
        manifest.Links.Any(link => ReleaseRules.Covers(link.Path, root))
            ? $"'{root}' is reached by a symbolic link, which nodes do not follow. Write the archive's real path in the release."
        : manifest.Files.All(file => file.Path != root)
            ? $"'{root}' is not among the files. Put the archive into the release's folder, and write its path there."
        : manifest.Isolation == Isolation.Uml
            ? "needs the isolation 'namespace': guests with 'uml' have their node's root. Change 'isolation', or leave it out."
        : null;

    private static void Each(
        string field,
        IReadOnlyList<string> values,
        Func<string, string?> rule,
        Action<string, string?> check
    )
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < values.Count; i++)
            check(
                $"{field}[{i}]",
                rule(values[i]) ?? (seen.Add(values[i]) ? null : $"'{values[i]}' is listed twice. List it once.")
            );
    }

    private static string? Timeout(long? seconds, int shortest) =>
        seconds < shortest || seconds > LongestTimeoutSeconds
            ? $"is {seconds}. Write a whole number from {shortest} to {LongestTimeoutSeconds}."
            : null;

    private static string? Prefix(string name, string? message) => message is null ? null : $"'{name}' {message}";
}
