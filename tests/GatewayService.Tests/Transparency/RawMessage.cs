namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>An HTTP/1 message in which each character stands for one byte.</summary>
internal sealed record RawMessage(string StartLine, IReadOnlyList<(string Name, string Value)> Headers, string Body = "")
{
    public int ChunkLength { get; init; } = 1000;

    public string Trailers { get; init; } = "";

    public string Status => StartLine.Split(' ')[1];

    public string Head => $"{StartLine}\r\n{string.Concat(Headers.Select(header => $"{header.Name}: {header.Value}\r\n"))}\r\n";

    public string FramedBody =>
        this["Transfer-Encoding"] is null
            ? Body
            : string.Concat(Body.Chunk(ChunkLength).Select(chunk => $"{chunk.Length:x}\r\n{new string(chunk)}\r\n"))
                + $"0\r\n{Trailers}\r\n";

    public string? this[string name] =>
        Headers.FirstOrDefault(header => header.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
}
