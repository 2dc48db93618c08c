using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Credentials;

namespace VersionManager.GatewayService.Journaling;

/// <summary>A finished write in memory. It still has its credentials.</summary>
internal sealed record CapturedWrite(
    DateTimeOffset Time,
    string Method,
    string Target,
    VersionWrite[] Outcomes,
    Version? RespondedBy,
    CapturedMessage Request,
    CapturedMessage Response
)
{
    /// <summary>Its approximate memory, in bytes.</summary>
    public long Size { get; } = 500 + (2 * Target.Length) + Request.Size + Response.Size;

    public IEnumerable<Version> Versions => Outcomes.Select(outcome => outcome.Version);

    /// <summary>The record to store, without credentials.</summary>
    public JournalRecord ToRecord()
    {
        var known = new KnownCredentials(
            Target,
            StoredMessage.Decompress(Request)?.Start,
            Request.Headers.Concat(Response.Headers),
            Doubt.Keep
        );
        return new(Time, [.. Versions])
        {
            Write = new JournalWrite(
                Guid.NewGuid().ToString("N"),
                Method,
                known.Redact(CredentialText.RedactUrl(Target)),
                Outcomes,
                RespondedBy,
                Redact(StoredMessage.Of(Request), known),
                Redact(StoredMessage.Of(Response), known)
            ),
        };
    }

    private static JournalMessage Redact(JournalMessage message, KnownCredentials known) =>
        message with
        {
            Headers = message.Headers.ToDictionary(header => header.Key, header => known.Redact(header.Value)),
            Body = message.Body is { } body ? known.Redact(body) : null,
        };
}

/// <summary>A request or response; its body is null if it was not seen.</summary>
internal sealed record CapturedMessage(KeyValuePair<string, StringValues>[] Headers, CapturedBody? Body)
{
    public long Size => (Body?.Start.Length ?? 0) + Headers.Sum(header => 50 + (2 * header.Value.ToString().Length));
}

/// <summary>The start of a body, or all of it.</summary>
internal sealed record CapturedBody(byte[] Start, bool IsComplete);
