using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;
using VersionManager.Fleet.Install;

namespace VersionManager.Cmdlets;

/// <summary>Turns failures into error records: the id is the kind's name, the target is the node or file.</summary>
internal static class ErrorRecords
{
    /// <summary>The record of a failure.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="target">The node's name, or the file.</param>
    public static ErrorRecord Of(Exception error, object? target) =>
        error switch
        {
            NodeException node => new ErrorRecord(error, node.Kind.ToString(), CategoryOf(node.Kind), target),
            ProblemException problem => new ErrorRecord(error, problem.Code.ToString(), CategoryOf(problem.Code), target),
            ReleaseException release => new ErrorRecord(error, release.Kind.ToString(), CategoryOf(release.Kind), target),
            InstallArgumentException bad => OfInstall(bad.Argument, bad.InnerException!, bad.Value),
            OperationCanceledException => new ErrorRecord(error, "Cancelled", ErrorCategory.OperationStopped, target),
            _ => new ErrorRecord(error, "UnexpectedError", ErrorCategory.NotSpecified, target),
        };

    /// <summary>The record for a release folder that is invalid or cannot be read.</summary>
    public static ErrorRecord OfRelease(Exception error, string folder) =>
        error is ReleaseException ? Of(error, folder) : new ErrorRecord(error, "FileUnreadable", ErrorCategory.ReadError, folder);

    /// <summary>The record for a session without any node.</summary>
    /// <param name="advice">What to do.</param>
    public static ErrorRecord NoNodeConnected(string advice) =>
        new ErrorRecord(
            new InvalidOperationException($"No node is connected. {advice}"),
            "NoNodeConnected",
            ErrorCategory.ObjectNotFound,
            null
        );

    /// <summary>The record for a wildcard or tag that selects nothing.</summary>
    public static ErrorRecord NoNodeMatches(string message, string selector) =>
        new ErrorRecord(new ItemNotFoundException(message), "NoNodeMatches", ErrorCategory.ObjectNotFound, selector);

    /// <summary>The record for an HTML page that could not be saved.</summary>
    public static ErrorRecord ReportNotWritten(string path, Exception error) =>
        new ErrorRecord(
            new IOException($"The report was not written to {path}. {error.Message}", error),
            "ReportNotWritten",
            ErrorCategory.WriteError,
            path
        );

    private static ErrorRecord OfInstall(InstallArgument argument, Exception cause, object? value) =>
        argument switch
        {
            InstallArgument.Address => new ErrorRecord(
                new PSArgumentException(cause.Message),
                "AddressInvalid",
                ErrorCategory.InvalidArgument,
                value
            ),
            InstallArgument.Coordinator => new ErrorRecord(cause, "CoordinatorInvalid", ErrorCategory.InvalidArgument, value),
            InstallArgument.Daemon => new ErrorRecord(cause, "DaemonFileNotFound", ErrorCategory.ObjectNotFound, value),
            InstallArgument.Gateway => new ErrorRecord(cause, "GatewayFileNotFound", ErrorCategory.ObjectNotFound, value),
            InstallArgument.Signers => new ErrorRecord(cause, "AllowedSignerInvalid", ErrorCategory.InvalidData, value),
            InstallArgument.FleetKey => new ErrorRecord(cause, "FleetKeyInvalid", ErrorCategory.InvalidData, value),
            _ => throw new ArgumentOutOfRangeException(nameof(argument)),
        };

    private static ErrorCategory CategoryOf(NodeErrorKind kind) =>
        kind switch
        {
            NodeErrorKind.UnknownHost
            or NodeErrorKind.NothingToUndo
            or NodeErrorKind.NoOlderVersion
            or NodeErrorKind.MemberNotFound
            or NodeErrorKind.InventoryNotFound
            or NodeErrorKind.RolloutNotFound
            or NodeErrorKind.VersionNotFound => ErrorCategory.ObjectNotFound,
            NodeErrorKind.HostUnreachable or NodeErrorKind.ConnectionLost => ErrorCategory.ConnectionError,
            NodeErrorKind.InventoryInvalid or NodeErrorKind.DuplicateNodeName or NodeErrorKind.CopyDiffers =>
                ErrorCategory.InvalidData,
            NodeErrorKind.TimedOut => ErrorCategory.OperationTimeout,
            NodeErrorKind.HostKeyUnknown
            or NodeErrorKind.HostKeyMismatch
            or NodeErrorKind.HostKeyRevoked
            or NodeErrorKind.VersionUntrusted
            or NodeErrorKind.FleetUnsigned => ErrorCategory.SecurityError,
            NodeErrorKind.AuthenticationFailed => ErrorCategory.AuthenticationError,
            NodeErrorKind.KeyFileInvalid or NodeErrorKind.SshConfigInvalid => ErrorCategory.InvalidArgument,
            NodeErrorKind.DaemonNotInstalled or NodeErrorKind.ToolMissing => ErrorCategory.NotInstalled,
            NodeErrorKind.CutoverAborted
            or NodeErrorKind.HandoverFailed
            or NodeErrorKind.DistributionFailed
            or NodeErrorKind.RolloutFailed
            or NodeErrorKind.RolloutPaused
            or NodeErrorKind.RolloutSuspended
            or NodeErrorKind.RolloutInterrupted => ErrorCategory.OperationStopped,
            NodeErrorKind.RolloutLocked => ErrorCategory.ResourceBusy,
            NodeErrorKind.DaemonNotRunning or NodeErrorKind.CutoverBlocked or NodeErrorKind.ClientsPaused =>
                ErrorCategory.ResourceUnavailable,
            NodeErrorKind.PermissionDenied => ErrorCategory.PermissionDenied,
            NodeErrorKind.UnsupportedNode or NodeErrorKind.CapabilityMissing => ErrorCategory.NotImplemented,
            NodeErrorKind.ProtocolError => ErrorCategory.ProtocolError,
            _ => ErrorCategory.InvalidOperation,
        };

    private static ErrorCategory CategoryOf(ProblemCode code) =>
        code switch
        {
            ProblemCode.InvalidRequest => ErrorCategory.InvalidArgument,
            ProblemCode.PortNotAllowed => ErrorCategory.PermissionDenied,
            ProblemCode.ReleaseUnsigned
            or ProblemCode.ReleaseUntrusted
            or ProblemCode.RecordUnsigned
            or ProblemCode.RecordUntrusted => ErrorCategory.SecurityError,
            ProblemCode.InvalidRelease or ProblemCode.ReleaseTampered or ProblemCode.JournalIncomplete =>
                ErrorCategory.InvalidData,
            ProblemCode.NotFound
            or ProblemCode.ReleaseNotFound
            or ProblemCode.VersionNotFound
            or ProblemCode.GuestNotFound
            or ProblemCode.PortNotFound
            or ProblemCode.ShadowNotFound
            or ProblemCode.HookMissing
            or ProblemCode.NoOlderVersion
            or ProblemCode.VersionWithdrawn => ErrorCategory.ObjectNotFound,
            ProblemCode.ReleaseConflict or ProblemCode.VersionAlreadyRunning or ProblemCode.PortTaken =>
                ErrorCategory.ResourceExists,
            ProblemCode.VersionInUse
            or ProblemCode.UpgradeInProgress
            or ProblemCode.MigrationInProgress
            or ProblemCode.CutoverInProgress
            or ProblemCode.ShadowInUse
            or ProblemCode.RepairInProgress
            or ProblemCode.SourceBusy => ErrorCategory.ResourceBusy,
            ProblemCode.CutoverAborted => ErrorCategory.OperationStopped,
            ProblemCode.CutoverBlocked or ProblemCode.HandoverBlocked or ProblemCode.CoordinatorUnavailable =>
                ErrorCategory.ResourceUnavailable,
            ProblemCode.PeerUnreachable => ErrorCategory.ConnectionError,
            ProblemCode.ToolMissing => ErrorCategory.NotInstalled,
            ProblemCode.IsolationUnsupported => ErrorCategory.NotImplemented,
            ProblemCode.DiskFull => ErrorCategory.LimitsExceeded,
            ProblemCode.DeadlineExceeded => ErrorCategory.OperationTimeout,
            _ => ErrorCategory.InvalidOperation,
        };

    private static ErrorCategory CategoryOf(ReleaseErrorKind kind) =>
        kind switch
        {
            ReleaseErrorKind.ReleaseFolderNotFound
            or ReleaseErrorKind.ManifestNotFound
            or ReleaseErrorKind.RecipeNotFound
            or ReleaseErrorKind.ImageNotFound => ErrorCategory.ObjectNotFound,
            ReleaseErrorKind.ManifestExists or ReleaseErrorKind.RecipeConflict => ErrorCategory.ResourceExists,
            ReleaseErrorKind.SigningToolMissing => ErrorCategory.NotInstalled,
            ReleaseErrorKind.RegistryAccessDenied => ErrorCategory.AuthenticationError,
            ReleaseErrorKind.ImagePullFailed => ErrorCategory.ConnectionError,
            ReleaseErrorKind.SigningFailed => ErrorCategory.SecurityError,
            _ => ErrorCategory.InvalidData,
        };
}
