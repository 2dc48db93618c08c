using System.Text;
using VersionManager.Guests.Model;
using VersionManager.Guests.Protocol;

namespace VersionManager.Agent;

/// <summary>The end of what a command writes, and what it says of its progress.</summary>
/// <param name="progress">
/// Called for each line that says how far a hook is: <c>{"progress":0.5,"message":"words"}</c> with either or both of the two, or
/// <c>progress 0.5 words</c>, which a shell script writes more easily.
/// </param>
internal sealed class OutputTail(Action<CommandProgress> progress)
{
    private readonly Lock _lock = new();
    private readonly StringBuilder _text = new();

    /// <summary>The lines of a stream. Only the end of a very long line is kept: the agent's heap is small.</summary>
    public static IEnumerable<string> Lines(TextReader reader)
    {
        var line = new StringBuilder();
        for (int previous = 0, next; (next = reader.Read()) >= 0; previous = next)
        {
            if (line.Length == 2 * CommandOutput.Limit)
                line.Remove(0, CommandOutput.Limit);
            if (next is not ('\r' or '\n'))
            {
                line.Append((char)next);
            }
            else if ((previous, next) != ('\r', '\n'))
            {
                yield return line.ToString();
                line.Clear();
            }
        }
        if (line.Length > 0)
            yield return line.ToString();
    }

    /// <summary>Takes every line of a stream.</summary>
    public void Read(TextReader reader)
    {
        foreach (string line in Lines(reader))
            Add(line);
    }

    /// <summary>Takes a line of output.</summary>
    public void Add(string line)
    {
        lock (_lock)
        {
            _text.Append(line).Append('\n');
            if (_text.Length > CommandOutput.Limit)
                _text.Remove(0, _text.Length - CommandOutput.Limit);
        }
        if (CommandOutput.ParseProgress(line) is { } said)
            progress(said);
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        lock (_lock)
            return _text.ToString();
    }
}
