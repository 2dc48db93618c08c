using System.Management.Automation;
using VersionManager.Contracts.Shadows;

namespace VersionManager.Cmdlets;

/// <summary>The parameters of every cmdlet that starts a shadow.</summary>
internal interface IShadowParameters
{
    string[]? AllowOutbound { get; }

    SwitchParameter AllowWrites { get; }

    string? ShadowMemory { get; }

    double? ShadowCpus { get; }

    /// <summary>The request, without an id.</summary>
    static ShadowRequest ToRequest(IShadowParameters parameters) =>
        new("")
        {
            AllowOutbound = parameters.AllowOutbound,
            AllowWrites = parameters.AllowWrites,
            Memory = parameters.ShadowMemory,
            Cpus = parameters.ShadowCpus,
        };
}
