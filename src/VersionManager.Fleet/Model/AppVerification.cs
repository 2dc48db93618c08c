using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>What a node has compared between a copy and its source: the output of <c>Compare-AppVersion -Data</c>.</summary>
public sealed record AppVerification : VerificationInfo
{
    internal AppVerification(string node, string application, VerificationInfo record)
        : base(record) => (Node, Application) = (node, application);

    /// <summary>The node's name.</summary>
    public string Node { get; }

    /// <summary>The application's name.</summary>
    public string Application { get; }
}
