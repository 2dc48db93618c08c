namespace VersionManager.DataPath.Usage;

/// <summary>Why the router dropped a packet or refused a flow.</summary>
public enum DropReason
{
    /// <summary>A datagram too long to carry a header.</summary>
    Oversize,

    /// <summary>Bytes on the overlay port that are not a header.</summary>
    Malformed,

    /// <summary>From an address that belongs to no guest.</summary>
    UnknownGuest,

    /// <summary>From a host that is not accepted as a node, possibly forged; or to a node that does not accept this
    /// one.</summary>
    UnknownNode,

    /// <summary>For a version that does not run here, after holding it. This is normal after a version was stopped.</summary>
    NoSuchVersion,

    /// <summary>For a port that the application has not registered.</summary>
    NotManaged,

    /// <summary>To an unmanaged host, by policy.</summary>
    Denied,

    /// <summary>The limit on held traffic for one version or peer was reached.</summary>
    HoldFull,

    /// <summary>Too many flows at once.</summary>
    Overloaded,

    /// <summary>The peer could not be reached.</summary>
    Unreachable,

    /// <summary>The kernel would not take a datagram.</summary>
    SendFailed,

    /// <summary>Between guests, but it missed the kernel rule that ties it to its version.</summary>
    Unversioned,
}
