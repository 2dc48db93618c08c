namespace VersionManager.Fleet.Install;

internal enum InstallArgument
{
    Address,
    Coordinator,
    Daemon,
    Gateway,
    Signers,
    FleetKey,
}

/// <summary>An <see cref="InstallRequest"/> is invalid, or names an unusable file. No node was changed.</summary>
internal sealed class InstallArgumentException(InstallArgument argument, object? value, Exception cause)
    : Exception(cause.Message, cause)
{
    public InstallArgument Argument => argument;

    public object? Value => value;
}
