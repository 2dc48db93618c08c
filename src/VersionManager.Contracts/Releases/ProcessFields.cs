namespace VersionManager.Contracts.Releases;

/// <summary>Checks <c>worker</c>, <c>cpus</c> and <c>stopSignal</c>.</summary>
internal static class ProcessFields
{
    // The kernel's smallest quota is 1 ms, and the period is 100 ms.
    private const double MinCpus = 0.01,
        MaxCpus = 1024;

    public static IEnumerable<ReleaseFault> Find(ReleaseManifest manifest)
    {
        if (manifest.IsWorkerOnly() && (!manifest.HasNoClients() || manifest.Hooks.Stop is not null))
            yield return new(
                "worker",
                "is the only program, so the release cannot have ports, a gateway or a stop hook. Name the server in 'start'."
            );
        if (manifest.Cpus is not (null or (>= MinCpus and <= MaxCpus)))
            yield return new(
                "cpus",
                FormattableString.Invariant($"is out of range. Write a number from {MinCpus} to {MaxCpus}.")
            );
        if (manifest is { Cpus: not null, Isolation: Isolation.Uml })
            yield return new("cpus", "needs the isolation 'namespace': a 'uml' guest always has one CPU. Leave it out.");
        if (manifest.StopSignal is { } signal && LinuxSignal.Parse(signal) is null)
            yield return new(
                "stopSignal",
                "is not a signal. Write a name such as \"SIGQUIT\", or a number from \"1\" to \"64\"."
            );
    }
}
