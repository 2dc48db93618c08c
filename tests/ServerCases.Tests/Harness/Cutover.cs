using System.Security.Cryptography;

namespace VersionManager.ServerCases.Harness;

/// <summary>One attempt to switch, with the phases and variables of docs/reference/cutover-hooks.md.</summary>
public sealed class Cutover(Application application, string from, string to)
{
    private readonly List<(string Phase, Output Output)> _outputs = [];

    public bool IsForward { get; } = Version.Parse(from) < Version.Parse(to);

    public string Older => IsForward ? from : to;

    public string Newer => IsForward ? to : from;

    /// <summary>The source's guest on the first node.</summary>
    public Guest Source => application[from];

    public Guest Target => application[to];

    /// <summary>What every hook gets. A test may change them. Nothing enforces the pause limit.</summary>
    public Dictionary<string, string> Variables { get; } =
        new()
        {
            ["VM_MEMBERS"] = application.Members,
            ["VM_EXCLUDED"] = "",
            ["VM_COORDINATOR"] = application[from].Node.Address,
            ["VM_CUTOVER_ID"] = RandomNumberGenerator.GetHexString(16, lowercase: true),
            ["VM_DIRECTION"] = Version.Parse(from) < Version.Parse(to) ? "forward" : "reverse",
            ["VM_MIGRATE_FROM"] = from,
            ["VM_MIGRATE_TO"] = to,
            ["VM_MAX_PAUSE_MS"] = "180000",
        };

    /// <summary>The comparisons that the phases have reported, in order.</summary>
    public IEnumerable<Verification> Verifications => _outputs.Select(run => run.Output.Verification).OfType<Verification>();

    /// <summary>The output of a phase's last run on the first node.</summary>
    public Output this[string phase] => _outputs.Last(run => run.Phase == phase).Output;

    /// <summary>Leaves out a node other than the first, as -Exclude does. No hook runs there.</summary>
    public void Exclude(string address)
    {
        Variables["VM_EXCLUDED"] = address;
        Variables["VM_MEMBERS"] = string.Join(' ', GuestsOf(from).Select(guest => guest.Node.Address));
    }

    /// <summary>Runs all phases. After a failure it aborts the cutover, and throws.</summary>
    /// <param name="duringCopy">Runs after the pre-copy, while the source still has its clients.</param>
    /// <exception cref="CommandException">A hook has failed.</exception>
    public async Task SwitchAsync(Func<Task>? duringCopy = null)
    {
        try
        {
            await RunAsync("check", "precopy");
            await (duringCopy?.Invoke() ?? Task.CompletedTask);
            await RunAsync("pause", "deactivate", "final", "verify");
        }
        catch (CommandException)
        {
            await AbortAsync();
            throw;
        }
        await CommitAsync();
    }

    /// <summary>Runs phases, each on all nodes at once, and returns the last one's output on the first node.</summary>
    /// <param name="phases">Values of VM_PHASE. deactivate runs in the source, and activate in the active version.</param>
    /// <exception cref="CommandException">A hook has failed.</exception>
    public async Task<Output> RunAsync(params string[] phases)
    {
        foreach (string phase in phases)
        {
            foreach (Output output in await TryRunAsync(phase))
                output.Require(phase);
        }
        return this[phases[^1]];
    }

    /// <summary>Runs a phase on all nodes at once, and returns their results even if it has failed.</summary>
    public async Task<Output[]> TryRunAsync(string phase)
    {
        Output[] outputs = await Task.WhenAll(
            phase switch
            {
                "deactivate" => GuestsOf(from).Select(guest => application.SetRoleAsync(guest, isActive: false)),
                "activate" => GuestsOf(application.ActiveVersion).Select(guest => application.SetRoleAsync(guest, true)),
                _ => GuestsOf(Newer).Select(guest => guest.RunHookAsync(HookOf(phase), VariablesOf(phase))),
            }
        );
        _outputs.Add((phase, outputs[0]));
        return outputs;
    }

    /// <summary>Starts a phase's hook on the first node, so that a test can act meanwhile, or kill it.</summary>
    public RunningCommand Start(string phase) =>
        application[Newer].Start(application[Newer].Release.Hooks[HookOf(phase)], VariablesOf(phase));

    /// <summary>Gives the target the clients, and cleans up.</summary>
    public async Task CommitAsync()
    {
        application.ActiveVersion = to;
        Variables["VM_OUTCOME"] = "committed";
        await RunAsync("activate", "resume", "cleanup");
    }

    /// <summary>Leaves the source its clients, and cleans up. Like the daemon, it repeats the hooks until they succeed.</summary>
    public async Task AbortAsync()
    {
        Variables["VM_OUTCOME"] = "aborted";
        if (_outputs.Any(run => run.Phase == "deactivate"))
            await RunAsync("activate");
        foreach (string phase in (string[])["resume", "cleanup"])
            await Wait.UntilSlowAsync(
                async () => (await TryRunAsync(phase)).All(run => run.ExitCode == 0),
                () => this[phase].Text
            );
    }

    private IEnumerable<Guest> GuestsOf(string version) =>
        application.GuestsOf(version).Where(guest => guest.Node.Address != Variables["VM_EXCLUDED"]);

    private string HookOf(string phase) =>
        phase switch
        {
            "precopy" or "final" => IsForward ? "migrate" : "reverse",
            "waiting" => "follow",
            _ => phase,
        };

    private Dictionary<string, string> VariablesOf(string phase) => new(Variables) { ["VM_PHASE"] = phase };
}
