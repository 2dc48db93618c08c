using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>A shadow version on a node.</summary>
public sealed record AppShadow : ShadowInfo
{
    internal AppShadow(string node, ShadowInfo shadow)
        : base(shadow) => Node = node;

    /// <summary>The node's name.</summary>
    public string Node { get; }
}
