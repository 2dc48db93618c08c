using System.Runtime.CompilerServices;
using System.Text;
using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>The operator's console, while an interactive command has it. Ctrl-C goes to that command.</summary>
/// <remarks>It polls for keys, because a blocking read would outlast the command and take a key from the next prompt.</remarks>
internal sealed class LocalTerminal : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly Stream _screen = Console.OpenStandardOutput();
    private readonly bool _tookControlC = Console.TreatControlCAsInput;

    public LocalTerminal() => Console.TreatControlCAsInput = true;

    public static bool IsPresent => !Console.IsInputRedirected && !Console.IsOutputRedirected;

    public static GuestTerminal Describe() =>
        new(
            Environment.GetEnvironmentVariable("TERM") is { Length: > 0 } type ? type : "xterm",
            (ushort)Console.WindowWidth,
            (ushort)Console.WindowHeight
        );

    /// <summary>Keys, and changes from the size <paramref name="known"/>.</summary>
    public static async IAsyncEnumerable<CommandFrame> ReadAsync(
        GuestTerminal known,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        while (true)
        {
            if (Describe() is var now && now != known)
            {
                known = now;
                byte[] size = [(byte)(now.Columns >> 8), (byte)now.Columns, (byte)(now.Rows >> 8), (byte)now.Rows];
                yield return new(CommandFrameKind.Resize, size);
            }
            var typed = new StringBuilder();
            while (typed.Length < CommandFrame.ChunkBytes / 8 && Console.KeyAvailable)
                typed.Append(SequenceOf(Console.ReadKey(intercept: true)));
            if (typed.Length > 0 && char.IsHighSurrogate(typed[^1]))
                typed.Append(Console.ReadKey(intercept: true).KeyChar);
            if (typed.Length > 0)
                yield return new(CommandFrameKind.Input, Encoding.UTF8.GetBytes(typed.ToString()));
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }

    public Task WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        _screen.Write(bytes.Span);
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        Console.TreatControlCAsInput = _tookControlC;
        _screen.Dispose();
    }

    // .NET has decoded the key, so this encodes it again as xterm does.
    private static string SequenceOf(ConsoleKeyInfo key)
    {
        bool alt = key.Modifiers.HasFlag(ConsoleModifiers.Alt);
        bool control = key.Modifiers.HasFlag(ConsoleModifiers.Control);
        string cursor = control ? "\u001b[1;5" : "\u001bO";
        return key.Key switch
        {
            ConsoleKey.UpArrow => cursor + "A",
            ConsoleKey.DownArrow => cursor + "B",
            ConsoleKey.RightArrow => cursor + "C",
            ConsoleKey.LeftArrow => cursor + "D",
            ConsoleKey.Home => cursor + "H",
            ConsoleKey.End => cursor + "F",
            ConsoleKey.Insert => "\u001b[2~",
            ConsoleKey.Delete => "\u001b[3~",
            ConsoleKey.PageUp => "\u001b[5~",
            ConsoleKey.PageDown => "\u001b[6~",
            ConsoleKey.Backspace => alt ? "\u001b\u007f" : "\u007f",
            >= ConsoleKey.D4 and <= ConsoleKey.D7 when control && key.KeyChar == 0 => $"{(char)(key.Key - ConsoleKey.D4 + 0x1c)}",
            _ when key.KeyChar == 0 => "",
            _ => alt && !control ? $"\u001b{key.KeyChar}" : $"{key.KeyChar}",
        };
    }
}
