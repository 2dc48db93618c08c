using System.Text;
using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Has the server's recipe plan an upgrade on the host. That needs no daemon, and leaves no file.</summary>
internal sealed class RecipeSurvey(UpgradeHost host, UpgradeGoal goal, FleetWork work)
{
    /// <summary>Precedes the random part of the folder that has the recipes' program meanwhile.</summary>
    public static string FolderPrefix(NodeLayout layout) => $"{layout.StateFolder}.check-";

    /// <summary>For another Debian release without a <see cref="UpgradeHost.Build"/>, it only describes the server.</summary>
    /// <param name="replicas">The number of a cluster's other hosts, once that is known.</param>
    /// <exception cref="NodeException">The recipe refuses.</exception>
    public async Task<DatabaseUpgradePlan> RunAsync(int? replicas = null)
    {
        VmNode node = host.Node;
        work.Output.Progress(node.Name, "Checking the server");
        RecipeFile file = RecipePlanner.ReadProgram(node, host.Facts.Architecture!);
        string upload = await RecipePlanner.UploadAsync(node, file, work.Cancellation).ConfigureAwait(false);
        // Temporary folders are often mounted with noexec. The program looks for SQL scripts where a release has them.
        string folder = FolderPrefix(node.Connection.Layout) + Guid.NewGuid().ToString()[..8];
        var program = new HostProgram($"{folder}/bin/host", file.Sha256);
        string exports = string.Concat(
            ListVariables(replicas).Select(each => $"export {each.Name}={ShellText.Quote(each.Value ?? "")}\n")
        );
        // A here document keeps passwords out of the list of processes.
        string end = Guid.NewGuid().ToString("N");
        string commands = $$"""
            folder={{ShellText.Quote(folder)}} upload={{ShellText.Quote(upload)}}
            trap 'rm -rf -- "$folder" "$upload"' EXIT; trap exit HUP PIPE TERM; cd /
            umask 022; mkdir -p "$folder/sql" "$folder/bin/host"; mkdir -m 1777 "$folder/tmp"
            {{WriteScripts(end)}}{{program.Install(upload)}}{{program.Find}}
            env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR="$folder/tmp" vmrecipe="$vmrecipe" sh -e <<'{{end}}'
            address=$(ip -4 route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([0-9.]*\).*/\1/p')
            [ -n "$address" ] || address=$(hostname -I | cut -d ' ' -f 1)
            {{exports}}export VM_ADDRESS="${VM_ADDRESS:-$address}"
            export VM_ADVERTISED_ADDRESS="$VM_ADDRESS"
            exec "$vmrecipe" {{(goal.Service is null ? "any" : ServiceJob.Recipe)}} host plan-upgrade </dev/null
            {{end}}
            """;
        RemoteResult result = await new RemoteScript(node.Connection, host.Facts, host.Refusal)
            .TryRunAsRootAsync(commands, work.Cancellation)
            .ConfigureAwait(false);
        if (result.ExitStatus != 0)
            throw host.Refuse($"nothing was changed. {result.Reason}");
        // A login script may print lines of its own first.
        DatabaseUpgradePlan plan = JsonSerializer.Deserialize<DatabaseUpgradePlan>(
            result.Output.TrimEnd().Split('\n')[^1],
            HostReader.Json
        )!;
        return plan with { Suite = host.Build is null ? null : goal.Suite };
    }

    private static string WriteScripts(string end) =>
        string.Concat(
            from script in RecipeCatalog.BuiltIn.Load("postgresql").Files
            where script.Name.EndsWith(".sql", StringComparison.Ordinal)
            let text = Encoding.UTF8.GetString(script.Content).TrimEnd('\n')
            select $"cat >\"$folder/sql/{Path.GetFileName(script.Name)}\" <<'{end}'\n{text}\n{end}\n"
        );

    private IEnumerable<(string Name, string? Value)> ListVariables(int? replicas)
    {
        string? ofHost = goal.Suite == host.Facts.Suite ? "/usr" : null;
        return
        [
            .. goal.Settings.Select(setting => (setting.Key, (string?)setting.Value.Value)),
            ("VM_APPLICATION", host.Application),
            ("VM_ADDRESS", host.State.Daemon == DaemonState.Absent ? null : host.Node.IPAddress),
            ("VM_TO", goal.Suite is null ? goal.To : ofHost),
            ("VM_SUITE_VERSION", host.Build?.Facts.VersionOf(host.Build.Plan.Packages[0])?.ToString()),
            ("VM_SUITE_PROGRAMS", host.Build?.Plan.Bin),
            ("VM_ACCEPT", $"{work.Consent}"),
            (FrontEnd.Variable, FrontEnd.DatabaseUpgrade.Name),
            (ServiceRequest.Variable, goal.Service is null ? null : JsonSerializer.Serialize(goal.Service, HostReader.Json)),
            ("VM_UNIT", goal.Unit),
            ("VM_PORT", $"{goal.Port}"),
            ("VM_KEEP_ROLLBACK", goal.KeepRollback ? "1" : null),
            ("VM_MAX_PAUSE_MS", $"{(long?)goal.MaxPause?.TotalMilliseconds}"),
            ("VM_HOST_LISTENERS", "1"),
            ("VM_REPLICATED_HANDOVERS", "1"),
            .. new HostPlan { Replicas = replicas }.Variables?.Select(each => (each.Key, (string?)each.Value)) ?? [],
        ];
    }
}
