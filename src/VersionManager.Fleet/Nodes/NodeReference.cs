using VersionManager.Fleet;
using VersionManager.Fleet.Inventories;

// Scripts know the type by this name.

namespace VersionManager.Cmdlets;

/// <summary>The value of <c>-Node</c>: a node's name, or a node from <c>Connect-VmNode</c> or <c>Get-VmNode</c>.
/// The cmdlets convert other objects to it.</summary>
public sealed class NodeReference
{
    /// <summary>A node by its name.</summary>
    /// <param name="name">The name that the node was connected by, or any host that ssh_config(5) can resolve.</param>
    public NodeReference(string name)
    {
        if (string.IsNullOrWhiteSpace(name))
            throw new ArgumentException("A node's name must not be empty.", nameof(name));
        // Connect-VmNode trims names too.
        Name = HostList.Trim(name) ?? name;
    }

    /// <summary>A node.</summary>
    /// <param name="node">The node.</param>
    public NodeReference(VmNode node)
    {
        Name = (node ?? throw new ArgumentNullException(nameof(node))).Name;
        Node = node;
    }

    /// <summary>The node's name.</summary>
    public string Name { get; }

    internal VmNode? Node { get; }

    /// <summary>The address that the node last reported to this process; null if it reported none.</summary>
    internal string? KnownAddress => Node?.IPAddress ?? NodeRegistry.Shared.AddressOf(Name);

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>The node, which is connected first if necessary.</summary>
    /// <exception cref="NodeException">The node cannot be connected to, or its name is another host's by now.</exception>
    internal async Task<VmNode> ConnectAsync(CancellationToken cancellation)
    {
        if (Node is { IsConnected: true })
            return Node;
        if (Node is not null && NodeRegistry.Shared.Find(Name) is VmNode there && !there.IsAt(Node.Connection.Settings))
        {
            throw NodeErrorKind.ConnectionLost.At(
                Name,
                $"this was {PlaceOf(Node)}, but Connect-VmNode has given the name to {PlaceOf(there)} since. "
                    + "Connect to the first again, with -Name for another name."
            );
        }
        return await NodeRegistry.Shared.ConnectAsync(Name, Node?.Options, false, cancellation).ConfigureAwait(false);
    }

    private static string PlaceOf(VmNode node) => $"{node.UserName}@{node.HostName}:{node.SshPort}";
}
