using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Primitives;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;
using VersionManager.GatewayService.Comparison.Findings;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Credentials;
using VersionManager.GatewayService.Journaling;

namespace VersionManager.Fuzzing;

/// <summary>Plants a secret among any bytes, and looks for it in the journal's record and in a comparison's example.</summary>
internal static class Redactions
{
    private const string Secret = "Zq7Planted4x";
    private const string Form = "application/x-www-form-urlencoded";

    /// <summary>The first byte chooses the place of the secret, and whether the body was cut off.</summary>
    public static void Redact(byte[] input)
    {
        byte choice = input.FirstOrDefault();
        byte[] bytes = [.. input.Skip(1)];
        if (bytes.AsSpan().IndexOf("Planted"u8) >= 0)
            return;
        string text = Encoding.UTF8.GetString(bytes),
            quoted = $"\"{JsonEncodedText.Encode(text)}\"",
            escaped = Uri.EscapeDataString(text);
        bool isComplete = choice < 128;
        switch (choice % 8)
        {
            case 0:
                Check($"/a?n={escaped}&token={Secret}&{text}", [], "", bytes, isComplete);
                break;
            case 1:
                Check(
                    "/",
                    [new("Authorization", $"Bearer {Secret}"), new("X-Echo", text + Secret)],
                    "",
                    Bytes(text + Secret),
                    isComplete
                );
                break;
            case 2:
                Check("/" + text, [new("Cookie", $"{escaped}; sid={Secret}")], "", Bytes($"[{quoted},\"{Secret}\"]"), isComplete);
                break;
            case 3:
                Check("/", [], "", Bytes($"{{{quoted}:{quoted},\"password\":[{quoted},\"{Secret}\"]}}"), isComplete);
                break;
            case 4:
                Check("/", [], Form, Bytes($"n={escaped}&password={escaped}{Secret}&{text}"), isComplete);
                break;
            case 5:
                Check("/", [], "", Bytes($"[{quoted},\"db://u:{Secret}@h\"]"), isComplete);
                break;
            case 6:
                Check("/", [], "", [.. Bytes($"{{\"secret\":\"{Secret}\","), .. bytes], isComplete);
                break;
            default:
                // The bytes alone, also as a compressed body.
                Check(text, [new("Location", text), new("Content-Encoding", isComplete ? "" : "gzip")], Form, bytes, isComplete);
                break;
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static void Check(
        string target,
        KeyValuePair<string, StringValues>[] headers,
        string type,
        byte[] body,
        bool isComplete
    )
    {
        var message = new CapturedMessage([.. headers, new("Content-Type", type)], new CapturedBody(body, isComplete));
        VersionWrite[] outcomes = [new(new Version(1, 0), WriteOutcome.Committed, 200, null)];
        JournalRecord record = new CapturedWrite(default, "POST", target, outcomes, null, message, message).ToRecord();
        string line = JsonSerializer.Serialize(record, JournalJson.Default.JournalRecord);
        Parsers.Check(!line.Contains(Secret, StringComparison.Ordinal), "The journal has no secret.");

        // Only the response has the body, so its secrets must be found by their names and shapes.
        var filter = new CredentialFilter("POST", target, new KnownCredentials(target, [], headers, Doubt.Mask));
        string shown = Encoding.UTF8.GetString(body);
        // An example shows the text around the first difference.
        string common = shown[..Math.Max(0, shown.IndexOf(Secret, StringComparison.Ordinal))];
        string example = filter.Describe(new FieldDifference("body", common, shown)).ToString();
        Parsers.Check(!example.Contains(Secret, StringComparison.Ordinal), "An example has no secret.");
    }
}
