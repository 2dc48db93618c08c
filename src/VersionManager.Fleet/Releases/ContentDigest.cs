using System.Security.Cryptography;

namespace VersionManager.Fleet.Releases;

/// <summary>Computes SHA-256 in the form of the contracts.</summary>
internal static class ContentDigest
{
    /// <summary>The SHA-256 of the rest of a stream, in lower-case hexadecimal.</summary>
    public static string Hex(Stream stream) => Convert.ToHexString(SHA256.HashData(stream)).ToLowerInvariant();
}
