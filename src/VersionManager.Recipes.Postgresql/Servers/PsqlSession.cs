using System.Text;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>A psql that stays connected between scripts. Scripts and their output are raw text. An error ends it.</summary>
internal sealed class PsqlSession(Tool psql) : IDisposable
{
    private readonly RunningTool _psql = psql.With("--file=-").Start();

    // No data can contain this line.
    private readonly string _end = $"{Guid.NewGuid():N}\n";

    public bool HasExited => _psql.HasExited;

    /// <summary>A line that runs one of the recipe's SQL files.</summary>
    public static string Include(string name) =>
        RawText.From($"\\include '{Options.SqlFile(name).Replace("\\", "\\\\").Replace("'", "''")}'\n");

    /// <summary>Writes part of a script, which must print nothing. <see cref="Run(string)"/> waits for it.</summary>
    public void Write(ReadOnlySpan<char> script) => _psql.Write(script);

    public string Run(string script)
    {
        var output = new StringBuilder();
        Run(script, piece => output.Append(piece));
        return output.ToString();
    }

    /// <summary>Passes the output on as it arrives.</summary>
    public void Run(string script, Action<ReadOnlySpan<char>> consume)
    {
        _psql.Write($"{script}\n\\echo {_end}");
        byte[] bytes = new byte[1 << 15];
        char[] buffer = new char[bytes.Length + _end.Length];
        int length = 0;
        while (_psql.Output.BaseStream.Read(bytes) is > 0 and int count)
        {
            length += RawText.Encoding.GetChars(bytes.AsSpan(0, count), buffer.AsSpan(length));
            int held = Math.Min(length, _end.Length);
            while (!buffer.AsSpan(0, length).EndsWith(_end.AsSpan(0, held)))
                held--;
            consume(buffer.AsSpan(0, length - held));
            if (held == _end.Length)
                return;
            _end.AsSpan(0, held).CopyTo(buffer);
            length = held;
        }
        _psql.Wait();
        throw new HookException("psql exited before the end of its script.");
    }

    public void Kill() => _psql.Kill();

    public void Dispose()
    {
        // An open transaction rolls back either way, but after a kill the server logs a broken connection.
        if (!_psql.HasExited)
        {
            _psql.CloseInput();
            _psql.WaitFor(TimeSpan.FromMilliseconds(200));
        }
        _psql.Dispose();
    }
}
