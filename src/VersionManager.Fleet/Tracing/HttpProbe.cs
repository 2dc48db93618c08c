using System.Text;

namespace VersionManager.Fleet.Tracing;

/// <summary>Writes the HTTP/1.1 request of a probe.</summary>
internal static class HttpProbe
{
    private const string TokenSymbols = "!#$%&'*+-.^_`|~";

    /// <summary>The request's bytes. It asks the server to close the connection, which ends the response.</summary>
    /// <exception cref="FormatException">A part is not valid in HTTP.</exception>
    public static byte[] Of(string method, string path, IReadOnlyList<(string Name, string Value)> headers, byte[]? body)
    {
        if (!IsToken(method))
            throw new FormatException($"'{method}' is not an HTTP method.");
        if (!path.StartsWith('/') || path.Any(character => character is <= ' ' or > '~'))
            throw new FormatException("-Path must begin with '/'. Percent-encode spaces and characters outside ASCII.");
        var head = new StringBuilder($"{method.ToUpperInvariant()} {path} HTTP/1.1\r\n");
        if (!headers.Any(header => header.Name.Equals("Host", StringComparison.OrdinalIgnoreCase)))
            head.Append("Host: localhost\r\n");
        foreach ((string name, string value) in headers)
        {
            if (!IsToken(name) || value.Any(character => char.IsControl(character) && character != '\t'))
                throw new FormatException($"The header '{name}' has an invalid name, or a control character in its value.");
            if (name.ToUpperInvariant() is "CONNECTION" or "CONTENT-LENGTH" or "TRANSFER-ENCODING")
                throw new FormatException($"The header '{name}' cannot be set. To send exact bytes, use -Body without -Path.");
            head.Append(name).Append(": ").Append(value).Append("\r\n");
        }
        if (body is not null)
            head.Append("Content-Length: ").Append(body.Length).Append("\r\n");
        return [.. Encoding.UTF8.GetBytes(head.Append("Connection: close\r\n\r\n").ToString()), .. body ?? []];
    }

    private static bool IsToken(string text) =>
        text.Length > 0 && text.All(character => char.IsAsciiLetterOrDigit(character) || TokenSymbols.Contains(character));
}
