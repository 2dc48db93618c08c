using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Changes one setting on a node, and warns if running versions need a restart for it.</summary>
/// <param name="application">The application's name.</param>
/// <param name="name">The setting's name.</param>
/// <param name="send">Sends the request.</param>
internal sealed class SettingChange(string application, string name, Func<NodeClient, CancellationToken, Task> send)
{
    /// <summary>The new value; null if it is removed or not known.</summary>
    public string? Value { get; init; }

    public async Task RunAsync(VmNode node, PipelineOutput output, CancellationToken cancellation)
    {
        IReadOnlyList<PortInfo> ports =
            name == PoolerName.PortVariable ? await node.Client.GetPortsAsync(cancellation).ConfigureAwait(false) : [];
        await send(node.Client, cancellation).ConfigureAwait(false);
        if (ports.FirstOrDefault(port => port.Application == PoolerName.Of(application) && $"{port.Port}" != Value) is { } left)
            output.WriteWarning(
                $"{node.Name}: the pooler of {application} closes port {left.Port} and its clients' connections"
                    + (Value is null ? $", unless {name} still names that port." : ".")
            );
        Version[] pending =
        [
            .. (await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false))
                .Where(known => known.Application == application && known.PendingSettings?.Contains(name) == true)
                .Select(known => known.Version),
        ];
        if (pending.Length > 0)
            output.WriteWarning(
                $"{node.Name}: the change to {name} is pending in {application} {string.Join(", ", pending.AsEnumerable())}. "
                    + $"Hooks get it at once. If the program itself reads it, run Restart-AppVersion {application}."
            );
    }
}
