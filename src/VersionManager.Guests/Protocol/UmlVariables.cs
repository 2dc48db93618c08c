namespace VersionManager.Guests.Protocol;

/// <summary>The variables by which the daemon describes a User-mode Linux guest's link to its agent.</summary>
internal static class UmlVariables
{
    /// <summary>The host's address and prefix, such as 10.0.0.7/24. From the kernel's command line it comes into the agent's
    /// environment.</summary>
    public const string Address = "vm_address";

    /// <summary>The guest's default gateway.</summary>
    public const string Gateway = "vm_gateway";

    /// <summary>The link's MTU in bytes.</summary>
    public const string Mtu = "vm_mtu";
}
