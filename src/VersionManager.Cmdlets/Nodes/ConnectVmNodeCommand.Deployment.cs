using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Inventories;

namespace VersionManager.Cmdlets;

// Takes the hosts and options from a deployment file.
public sealed partial class ConnectVmNodeCommand
{
    private DeploymentFile? _deployment;

    // Like an inventory, a deployment file defines its names, whatever they meant earlier in the session.
    private bool IsInventory => Inventory is not null || _deployment is not null;

    internal static ParameterSection SectionOf(DeploymentFile file, PSCmdlet caller) =>
        new(file, caller, "Nodes", typeof(ConnectVmNodeCommand), [nameof(InputObject)], nameof(HostName));

    /// <summary>Connects to the hosts of a deployment file for another cmdlet.</summary>
    internal static SurveyResult<VmNode> Connect(DeploymentFile file, ParameterSection section, VmCmdlet caller)
    {
        using var values = section.ToCommand<ConnectVmNodeCommand>(out var arguments, preferShell: true);
        values._deployment = file;
        // The shell's defaults must not add hosts to a deployment.
        values.HostName = (string[]?)section[nameof(HostName)] ?? [];
        values.Inventory = (string[]?)section[nameof(Inventory)];
        values.RequireHosts(file);
        values.CheckArguments(caller, arguments);
        values.AddHosts(caller);
        return values.Connect(caller, arguments.Keys);
    }

    private void RequireHosts(DeploymentFile file)
    {
        if (HostName.Length == 0 && Inventory is null)
            throw file.Error(file["Nodes"], "Nodes needs HostName or Inventory.");
    }

    // A bare word is a host, even if a folder has that name.
    private static bool IsPath(string text) =>
        text is ['.' or '~', ..] or [.., '\\']
        || Path.IsPathFullyQualified(text)
        || text.EndsWith(".psd1", StringComparison.OrdinalIgnoreCase)
        || (text.Contains('/') && text.AsSpan().IndexOfAny(":@#") < 0);

    private void ReadDeploymentFile()
    {
        if (HostName is not [{ } text] || !IsPath(text))
            return;
        string path = FullPathOf(text);
        try
        {
            _deployment = new(DeploymentFile.Find(path) ?? Path.Combine(path, DeploymentFile.DefaultName), SessionState.Path);
            MyInvocation.BoundParameters.Remove(nameof(HostName));
            HostName = [];
            SectionOf(_deployment, this).ApplyDefaults();
            RequireHosts(_deployment);
        }
        catch (ReleaseException error)
        {
            ThrowTerminatingError(ErrorRecords.Of(error, path));
        }
    }

    private InventoryHost WithDeploymentPaths(InventoryHost host) =>
        _deployment is null
            ? host
            : host with
            {
                KeyFiles = host.KeyFiles?.Select(_deployment.Resolve).ToArray(),
                KnownHostsFiles = host.KnownHostsFiles?.Select(_deployment.Resolve).ToArray(),
            };
}
