using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Tests.Settings;

public sealed class RedactorTests
{
    private static readonly Redactor Secrets = new([
        "hunter2",
        "hunter2-ünï",
        "it's \"a\"/b",
        "{\r\n  first-line\r\n  second-line\r\n}\r\n",
    ]);

    [Theory]
    [InlineData("hunter2hunter2 hhunter2 hunter", "****** h*** hunter")]
    [InlineData("é hunter2-ünï hunter2-ün", "é *** ***-ün")]
    [InlineData("redis://:it%27s%20%22a%22%2Fb@host", "redis://:***@host")]
    [InlineData("""{"password":"it's \"a\"/b"}""", """{"password":"***"}""")]
    [InlineData("""+ login 'it'\''s "a"/b'""", "+ login '***'")]
    [InlineData("""PASSWORD 'it''s "a"/b'""", "PASSWORD '***'")]
    [InlineData("1: first-line\n2: second-line\n", "1: ***\n2: ***\n")]
    public void Redact_InPiecesOfAnySize_HidesEverySecret(string text, string expected)
    {
        Assert.Equal(expected, Secrets.Redact(text));
        for (int size = 1; size <= text.Length; size++)
        {
            using var output = new MemoryStream();
            var stream = new StreamRedactor(() => Secrets);
            foreach (byte[] piece in Encoding.UTF8.GetBytes(text).Chunk(size))
                output.Write(stream.Redact(piece, isFinal: false));
            output.Write(stream.Redact([], isFinal: true));
            Assert.Equal(expected, Encoding.UTF8.GetString(output.ToArray()));
        }
    }

    [Theory]
    [InlineData("unter2 or hunter2", "*** or ***")]
    [InlineData("2 errors", "2 errors")]
    public void RedactTail_CutInsideASecret_HidesTheRest(string tail, string expected) =>
        Assert.Equal(expected, Secrets.RedactTail(tail));

    [Fact]
    public async Task Command_PrintsASecretEverywhere_NoneGetsThrough()
    {
        string output = "",
            error = "",
            message = "";
        GuestCommand command = GuestCommand.Run(["hook"], TimeSpan.FromSeconds(1)) with
        {
            Progress = progress => message += progress.Message,
            Output = part =>
            {
                (output, error) = (output + part.Output, error + part.Error);
                return Task.CompletedTask;
            },
        };

        CommandResult result = await new RedactedCommand(command, () => Secrets).RunAsync(async running =>
        {
            running.Progress!(new CommandProgress(0.5, "using hunter2"));
            await running.Output!(new GuestCommandOutput { Output = "hun" });
            await running.Output(new GuestCommandOutput { Error = "hunter2" });
            await running.Output(new GuestCommandOutput { Output = "ter2 hun" });
            return new CommandResult(1, "wrong: hunter2");
        });

        Assert.Equal(("using ***", "*** hun", "***", "wrong: ***"), (message, output, error, result.Output));
    }
}
