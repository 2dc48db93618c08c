using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Primitives;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Handover;

/// <summary>
/// Lets a gateway recognize the late requests of its predecessor, whose forwarded headers are complete. They arrive at the
/// clients' port, where any local process can connect, so the proof is a secret in the data folder.
/// </summary>
internal sealed partial class HandoverToken
{
    private const string Header = "VM-Handover";
    private const int Length = 32;

    private readonly string _secret = RandomNumberGenerator.GetHexString(Length);

    /// <summary>Reads the secret, or stores a new one.</summary>
    public HandoverToken(HandoverOptions options, ILogger<HandoverToken> logger)
    {
        string path = Path.Combine(options.DataFolder, "handover.token");
        try
        {
            if (File.Exists(path) && File.ReadAllText(path) is { Length: Length } stored && stored.All(char.IsAsciiHexDigit))
                _secret = stored;
            else
                AtomicFile.Write(path, Encoding.ASCII.GetBytes(_secret));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            NotStored(logger, e);
        }
    }

    /// <summary>Marks a request that is about to go to the next gateway.</summary>
    public void Attach(HttpContext context) =>
        context.Request.Headers[Header] = $"{_secret} {context.Connection.RemoteIpAddress}";

    /// <summary>Whether a request was passed to the next gateway.</summary>
    public static bool IsAttached(HttpContext context) => context.Request.Headers.ContainsKey(Header);

    /// <summary>Removes the token from a request. If it is genuine, restores the client's address and returns true.</summary>
    public bool TryRedeem(HttpContext context)
    {
        if (
            !context.Request.Headers.Remove(Header, out StringValues value)
            || value.ToString().Split(' ') is not [string secret, string address]
            || !CryptographicOperations.FixedTimeEquals(Bytes(secret), Bytes(_secret))
            || !IPAddress.TryParse(address, out IPAddress? client)
        )
            return false;
        context.Connection.RemoteIpAddress = client;
        return true;
    }

    private static ReadOnlySpan<byte> Bytes(string text) => MemoryMarshal.AsBytes(text.AsSpan());

    [LoggerMessage(5062, LogLevel.Warning, "Cannot store the handover token; late requests will appear to come from this node")]
    private static partial void NotStored(ILogger logger, Exception exception);
}
