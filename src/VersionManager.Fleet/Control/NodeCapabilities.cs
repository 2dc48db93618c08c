using System.Net;
using System.Text.Json;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>What a node's daemon supports. A daemon ignores unknown request fields, so callers check first.</summary>
internal sealed class NodeCapabilities(string node, NodeInfo info)
{
    private static readonly string[] Of904ad65 = [Capability.FileUpload];

    private static readonly string[] Of139efe0 =
    [
        Capability.BatchUpload,
        Capability.FleetKey,
        Capability.GuestCommands,
        Capability.GuestLogs,
        Capability.ReleaseClustered,
        Capability.ReleaseHostPorts,
        Capability.ReleaseRoot,
        Capability.ReleaseWorkingFolder,
        Capability.Signatures,
        Capability.Withdraw,
    ];

    /// <summary>The capabilities of a 0.1.0 daemon, which reports none.</summary>
    /// <param name="response">Its response to <c>GET /v1/node</c>.</param>
    public static IReadOnlyList<string> Infer(byte[] response)
    {
        // Two releases have that version. The later one always sends this field, and the earlier one never does.
        using JsonDocument json = JsonDocument.Parse(response);
        return json.RootElement.TryGetProperty("requiresSignature", out _) ? Of139efe0 : Of904ad65;
    }

    /// <summary>The node's name.</summary>
    public string Node => node;

    /// <summary>The node's architecture; null for one that this module does not know. Daemons that report none exist only for
    /// amd64.</summary>
    public NodeArchitecture? Architecture => info.Architecture is { } name ? NodeArchitecture.Find(name) : NodeArchitecture.Amd64;

    /// <summary>Whether the daemon has a <see cref="Capability"/>.</summary>
    public bool Has(string capability) => info.Capabilities?.Contains(capability) == true;

    /// <summary>Fails if the daemon would make a rolled-back version obsolete without being asked to.</summary>
    public void RequireWithdraw() =>
        Require(Capability.Withdraw, "withdrawing a version, only retiring it permanently (-Obsolete)");

    /// <summary>Fails if the node requires a signature and gets none, or gets one that it would drop.</summary>
    /// <exception cref="ProblemException">It requires one.</exception>
    /// <exception cref="NodeException">Its daemon is too old for one.</exception>
    public void CheckSigning(bool hasKey)
    {
        if (hasKey)
            Require(Capability.SignedRecords, "signed records (-SigningKey)");
        else if (info.RequiresSignedRecords)
            throw new ProblemException(
                node,
                new Problem(
                    ProblemCode.RecordUnsigned,
                    "The node requires signed records, so nothing was changed.",
                    "Give an operator's key with -SigningKey.",
                    (int)HttpStatusCode.Forbidden
                )
            );
    }

    /// <summary>Fails unless the daemon has a capability.</summary>
    /// <param name="capability">A <see cref="Capability"/>.</param>
    /// <param name="feature">What needs it, as a phrase that follows "does not support".</param>
    /// <exception cref="NodeException">The daemon lacks it.</exception>
    public void Require(string capability, string feature)
    {
        if (Has(capability))
            return;
        throw NodeErrorKind.CapabilityMissing.At(
            node,
            $"its daemon ({info.DaemonBuild ?? info.DaemonVersion}) does not support {feature}. "
                + "Upgrade the daemon with Install-VmNode."
        );
    }
}
