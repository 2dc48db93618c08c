using System.Text.Json;

namespace VersionManager.Contracts.Tests;

public sealed class TerminalTextTests
{
    [Theory]
    [InlineData("fatal\e[2K\rok", @"fatal\x1b[2K\x0dok")]
    [InlineData("\e]0;title\a\b\0", @"\x1b]0;title\x07\x08\x00")]
    [InlineData("\u009b2J\u007f\u202e\u2066", @"\u009b2J\u007f\u202e\u2066")]
    [InlineData("one\r\ntwo\n", "one\ntwo\n")]
    [InlineData("C:\\Köln\t日本 👩\u200d💻", "C:\\Köln\t日本 👩\u200d💻")]
    public void Escape_OnceOrTwice_ShowsOnlyControlsAsText(string text, string expected)
    {
        Assert.Equal(expected, TerminalText.Escape(text));
        Assert.Equal(expected, TerminalText.Escape(expected));
    }

    [Fact]
    public void EscapeLine_Json_KeepsItsValue()
    {
        string value = string.Concat(Enumerable.Range(0x7f, 0x3000).Select(code => (char)code));
        string json = TerminalText.EscapeLine($"\"{value}\"");
        Assert.DoesNotContain(json, char.IsControl);
        Assert.Equal(value, JsonSerializer.Deserialize<string>(json));
    }
}
