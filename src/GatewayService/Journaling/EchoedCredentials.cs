using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Writes;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Masks a write's own credentials where they appear again under a neutral name, as in a debug message.</summary>
internal sealed partial class EchoedCredentials
{
    // Shorter values and plain numbers would also match the data that a repair needs.
    private const int MinLength = 8;
    private const int MaxCount = 32;

    private readonly string[] _secrets;

    public EchoedCredentials(CapturedWrite write)
    {
        IEnumerable<string> found = write
            .Request.Headers.Concat(write.Response.Headers)
            .SelectMany(InHeader)
            .Concat(Assigned(write.Target))
            .Concat(Assigned(Encoding.UTF8.GetString(write.Request.Body?.Start ?? [])));
        _secrets =
        [
            .. found
                .Where(secret => secret.Length >= MinLength && secret.Any(char.IsLetter))
                .Take(MaxCount)
                .SelectMany(secret => new[] { secret, Uri.UnescapeDataString(secret) })
                .Distinct()
                .OrderByDescending(secret => secret.Length),
        ];
    }

    [GeneratedRegex("""(?<![\w-])(?<name>[\w-]{1,100})"?\s{0,8}[:=]\s{0,8}(?:"(?<value>[^"\\]+)"|(?<value>[^\s"&;,{}\[\]]+))""")]
    private static partial Regex Assignment { get; }

    public JournalMessage MaskIn(JournalMessage message) =>
        _secrets.Length == 0
            ? message
            : message with
            {
                Headers = message.Headers.ToDictionary(header => header.Key, header => Mask(header.Value)),
                Body = message.Body is { } body ? Mask(body) : null,
            };

    private string Mask(string text) =>
        _secrets.Aggregate(text, (rest, secret) => rest.Replace(secret, JournalRedaction.Mask, StringComparison.Ordinal));

    // Other cookies may hold the id of a cart or an order.
    private static IEnumerable<string> InHeader(KeyValuePair<string, StringValues> header) =>
        header.Key.EndsWith("Cookie", StringComparison.OrdinalIgnoreCase) ? Assigned(header.Value.ToString())
        : JournalRedaction.IsSecretName(header.Key) ? [header.Value.ToString().Split(' ')[^1]]
        : [];

    private static IEnumerable<string> Assigned(string text) =>
        Assignment
            .Matches(text)
            .Where(match => JournalRedaction.IsSecretName(match.Groups["name"].Value))
            .Select(match => match.Groups["value"].Value);
}
