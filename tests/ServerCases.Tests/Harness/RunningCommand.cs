using System.Diagnostics;
using System.Text;

namespace VersionManager.ServerCases.Harness;

/// <summary>A program that has been started. Disposing of it kills it, with its children.</summary>
public sealed class RunningCommand : IAsyncDisposable
{
    private readonly StringBuilder _text = new();
    private readonly Process _process;
    private readonly Task<Output> _result;
    private bool _isReleased;

    /// <param name="start">Its standard error must lead to its standard output.</param>
    public RunningCommand(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        start.StandardInputEncoding = start.StandardOutputEncoding = new UTF8Encoding(false);
        _process = Process.Start(start)!;
        Id = _process.Id;
        Input = _process.StandardInput;
        _result = CollectAsync();
    }

    public int Id { get; }

    public StreamWriter Input { get; }

    public bool HasExited => _result.IsCompleted;

    /// <summary>The output so far.</summary>
    public string Text
    {
        get
        {
            lock (_text)
                return _text.ToString();
        }
    }

    /// <summary>Sends the rest of the input, closes it, and waits until the program exits.</summary>
    public async Task<Output> FinishAsync(string input = "")
    {
        try
        {
            await Input.WriteAsync(input);
            Input.Close();
        }
        catch (IOException)
        {
            // It has exited without reading everything. Its output says why.
        }
        return await _result.WaitAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Waits until the program has printed a text.</summary>
    public async Task WaitForOutputAsync(string text)
    {
        await Wait.UntilAsync(() => HasExited || Text.Contains(text, StringComparison.Ordinal), () => $"No '{text}' in: {Text}");
        Assert.Contains(text, Text, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        lock (_process)
        {
            if (!_isReleased)
                _process.Kill(entireProcessTree: true);
        }
        await _result;
    }

    private async Task<Output> CollectAsync()
    {
        Task reading = ReadAsync(_process.StandardOutput);
        await _process.WaitForExitAsync();
        // A child that the program has left behind may keep the pipe open.
        await Task.WhenAny(reading, Task.Delay(TimeSpan.FromSeconds(10)));
        lock (_process)
        {
            var output = new Output(_process.ExitCode, Text);
            // Until it is disposed, .NET takes a later process with the same id for exited.
            _process.Dispose();
            _isReleased = true;
            return output;
        }
    }

    private async Task ReadAsync(StreamReader reader)
    {
        char[] buffer = new char[8192];
        for (int count; (count = await reader.ReadAsync(buffer)) > 0; )
        {
            lock (_text)
                _text.Append(buffer, 0, count);
        }
    }
}
