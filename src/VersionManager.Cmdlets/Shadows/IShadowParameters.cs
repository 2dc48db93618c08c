using System.Management.Automation;
using VersionManager.Contracts.Shadows;
using VersionManager.Fleet;
using VersionManager.Fleet.Releases;

namespace VersionManager.Cmdlets;

/// <summary>The parameters of every cmdlet that starts a shadow.</summary>
internal interface IShadowParameters
{
    string[]? Accept { get; }

    string[]? AllowOutbound { get; }

    SwitchParameter AllowWrites { get; }

    string? ShadowMemory { get; }

    double? ShadowCpus { get; }

    /// <summary>The request, without an id.</summary>
    static ShadowRequest ToRequest(IShadowParameters parameters) =>
        new("")
        {
            Accept = parameters.Accept,
            AllowOutbound = parameters.AllowOutbound,
            AllowWrites = parameters.AllowWrites,
            Memory = parameters.ShadowMemory,
            Cpus = parameters.ShadowCpus,
        };

    /// <summary>The error for a shadow's preflight problems; null if there are none.</summary>
    static ErrorRecord? Refusal(ReleaseFolder release, IEnumerable<string> problems) =>
        string.Join(' ', problems) is { Length: > 0 } text
            ? ErrorRecords.Of(
                new NodeException(NodeErrorKind.PreflightFailed, release.Manifest.Application, $"Nothing was changed. {text}"),
                release.Path
            )
            : null;
}
