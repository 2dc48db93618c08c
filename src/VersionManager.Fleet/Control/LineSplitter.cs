using System.Text;

namespace VersionManager.Fleet;

/// <summary>Makes lines of text that comes in pieces.</summary>
/// <param name="line">Gets each line, without its end.</param>
internal sealed class LineSplitter(Action<string> line)
{
    private readonly StringBuilder _begun = new();
    private readonly Decoder _decoder = Encoding.UTF8.GetDecoder();

    /// <summary>Adds the next piece of UTF-8, which may end inside a character.</summary>
    public Task AddAsync(ReadOnlyMemory<byte> bytes)
    {
        char[] text = new char[Encoding.UTF8.GetMaxCharCount(bytes.Length + 3)];
        Add(new string(text, 0, _decoder.GetChars(bytes.Span, text, flush: false)));
        return Task.CompletedTask;
    }

    /// <summary>Adds the next piece.</summary>
    public void Add(string text)
    {
        int start = 0;
        for (int end; (end = text.IndexOf('\n', start)) >= 0; start = end + 1)
        {
            _begun.Append(text, start, end - start);
            End();
        }
        _begun.Append(text, start, text.Length - start);
    }

    /// <summary>Ends the text: a last line may lack its end.</summary>
    public void Complete()
    {
        if (_begun.Length > 0)
            End();
    }

    private void End()
    {
        line(_begun.ToString().TrimEnd('\r'));
        _begun.Clear();
    }
}
