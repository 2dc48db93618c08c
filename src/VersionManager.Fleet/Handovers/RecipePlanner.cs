using VersionManager.Contracts.Control;
using VersionManager.Fleet.Recipes;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Handovers;

/// <summary>Asks a node for a recipe's plan, and uploads the recipes' program if the node lacks it.</summary>
internal sealed class RecipePlanner(VmNode node, string application, CancellationToken cancellation)
{
    /// <param name="request">Its script is the recipe's <c>host.sh</c>.</param>
    public async Task<PlannedHandover> PlanAsync(HandoverRequest request)
    {
        NodeInfo info = await node.RefreshAsync(cancellation).ConfigureAwait(false);
        RecipeFile file = ReadProgram(node, NodeArchitecture.Find(info.Architecture ?? "") ?? NodeArchitecture.Amd64);
        var program = new HostProgram($"{node.Connection.Layout.StateFolder}/recipes", file.Sha256);
        string script = program.Find + PassConsent(request) + request.Script;
        try
        {
            return await AskAsync(script).ConfigureAwait(false);
        }
        catch (ProblemException error) when (error.Message.Contains(HostProgram.Missing, StringComparison.Ordinal))
        {
            string upload = await UploadAsync(node, file, cancellation).ConfigureAwait(false);
            try
            {
                PlannedHandover planned = await AskAsync(program.Install(upload) + script).ConfigureAwait(false);
                return planned with { Request = planned.Request with { Script = script } };
            }
            finally
            {
                await node.Connection.RunAsync($"rm -f {ShellText.Quote(upload)}", null, cancellation).ConfigureAwait(false);
            }
        }

        Task<PlannedHandover> AskAsync(string text) =>
            PlannedHandover.OfAsync(node, application, request with { Script = text }, cancellation);
    }

    /// <summary>The module's own copy of the recipes' program.</summary>
    public static RecipeFile ReadProgram(VmNode node, NodeArchitecture architecture) =>
        RecipeCatalog.BuiltIn.ReadProgram(architecture)
        ?? throw NodeErrorKind.HandoverFailed.At(
            node.Name,
            $"the module has no {RecipeProgram.Name} for {architecture.Name}. Install a module that supports this node."
        );

    /// <summary>Returns the path of a temporary file on the node.</summary>
    public static async Task<string> UploadAsync(VmNode node, RecipeFile file, CancellationToken cancellation)
    {
        using var content = new MemoryStream(file.Content);
        RemoteResult result = await node.Connection.RunAsync(HostProgram.Upload, content, cancellation).ConfigureAwait(false);
        // A login script may print lines of its own first.
        return result.ExitStatus == 0
            ? result.Output.TrimEnd().Split('\n')[^1]
            : throw NodeErrorKind.HandoverFailed.At(node.Name, $"the upload of {RecipeProgram.Name} failed: {result.Reason}");
    }

    /// <summary>A daemon of 0.6.0 does not set this variable, and may have to end an upgrade with this module's recipe.</summary>
    public static string PassConsent(HandoverRequest request) =>
        request is { Kind: HandoverKind.Export, Accept: [_, ..] names }
            ? $"export VM_ACCEPT={ShellText.Quote(string.Join(',', names))}\n"
            : "";
}
