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
        string path = PathOf(text);
        try
        {
            _deployment = new(DeploymentFile.Find(path) ?? Path.Combine(path, DeploymentFile.DefaultName), SessionState.Path);
            MyInvocation.BoundParameters.Remove(nameof(HostName));
            HostName = [];
            SectionOf(_deployment, this).ApplyDefaults();
            if (HostName.Length == 0 && Inventory is null)
                throw _deployment.Error(_deployment["Nodes"], "Nodes needs HostName or Inventory.");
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
