using System.Text.Json;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Has the recipe plan an upgrade on the host. That needs no daemon, and leaves no file.</summary>
internal static class RecipeSurvey
{
    /// <summary>Precedes the random part of the folder that has the recipes' program meanwhile.</summary>
    public static string FolderPrefix(NodeLayout layout) => $"{layout.StateFolder}.check-";

    /// <exception cref="NodeException">The recipe refuses.</exception>
    public static async Task<DatabaseUpgradePlan> RunAsync(
        VmNode node,
        NodeFacts facts,
        UpgradeGoal goal,
        string application,
        CancellationToken cancellation
    )
    {
        RecipeFile file = RecipePlanner.ReadProgram(node, facts.Architecture!);
        string upload = await RecipePlanner.UploadAsync(node, file, cancellation).ConfigureAwait(false);
        // Temporary folders are often mounted with noexec.
        string folder = FolderPrefix(node.Connection.Layout) + Guid.NewGuid().ToString("N");
        var program = new HostProgram(folder, file.Sha256);
        string[] variables =
        [
            $"VM_APPLICATION={application}",
            $"VM_TO={goal.To}",
            $"VM_UNIT={goal.Unit}",
            $"VM_PORT={goal.Port}",
            $"VM_KEEP_ROLLBACK={(goal.KeepRollback ? "1" : "")}",
            "VM_HOST_LISTENERS=1",
        ];
        string commands = $"""
            folder={ShellText.Quote(folder)} upload={ShellText.Quote(upload)}
            trap 'rm -rf -- "$folder" "$upload"' EXIT; trap exit HUP PIPE TERM; cd /
            {program.Install(upload)}{program.Find}
            env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin {ShellText.Join(
                variables
            )} "$vmrecipe" {UpgradeGoal.Recipe} host plan-upgrade
            """;
        RemoteResult result = await new RemoteScript(node.Connection, facts, NodeErrorKind.DatabaseUpgradeRefused)
            .TryRunAsRootAsync(commands, cancellation)
            .ConfigureAwait(false);
        if (result.ExitStatus != 0)
            throw NodeErrorKind.DatabaseUpgradeRefused.At(node.Name, $"nothing was changed. {result.Reason}");
        // A login script may print lines of its own first.
        return JsonSerializer.Deserialize<DatabaseUpgradePlan>(result.Output.TrimEnd().Split('\n')[^1], HostReader.Json)!;
    }
}
