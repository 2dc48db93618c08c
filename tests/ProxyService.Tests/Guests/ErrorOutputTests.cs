using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Tests.Guests;

/// <summary>The samples were recorded from Node.js 20, Python 3.11, OpenJDK 17 and .NET 10.</summary>
public sealed class ErrorOutputTests : IDisposable
{
    private readonly string _log = Path.GetTempFileName();

    public void Dispose() => File.Delete(_log);

    [Theory]
    [InlineData("node-module", "Error: Cannot find module 'expresss'")]
    [InlineData("node-import", "Error [ERR_MODULE_NOT_FOUND]: Cannot find package 'expresss'")]
    [InlineData("node-syntax", "SyntaxError: Unexpected token ';' (/app/server.js:1)")]
    [InlineData("node-thrown", "Error: DATABASE_URL is not set")]
    [InlineData("node-string", "no database")]
    [InlineData("node-chain", "Error: ENOENT: no such file or directory, open 'db.json' | Before that: Error: no config")]
    [InlineData("node-promise", "Error: ENOENT")]
    [InlineData("node-aggregate", "Error: no database")]
    [InlineData("node-port", "Error: listen EADDRINUSE")]
    [InlineData("python-module", "ModuleNotFoundError: No module named 'flaskk'")]
    [InlineData("python-syntax", "SyntaxError: invalid syntax (File \"/app/app.py\", line 1)")]
    [InlineData("python-thrown", "ValueError: 2 invalid settings | DATABASE_URL | required | PORT | required")]
    [InlineData("python-chain", "RuntimeError: no configuration | Before that: KeyError: 'DATABASE_URL'")]
    [InlineData("python-custom", "ImproperlyConfigured: no key | a | b | Shutting down")]
    [InlineData("python-group", "OSError: no database")]
    [InlineData("python-port", "OSError: [Errno 98] Address already in use")]
    [InlineData("java-module", "java.lang.ClassNotFoundException: Lib | Before that: java.lang.NoClassDefFoundError")]
    [InlineData("java-main", "Error: Could not find or load main class Shop")]
    [InlineData("java-syntax", "Bad.java:1: error: illegal start of expression")]
    [InlineData("java-thrown", "java.lang.IllegalStateException: DATABASE_URL is not set")]
    [InlineData("java-chain", "java.io.FileNotFoundException: db.json")]
    [InlineData("java-port", "java.net.BindException: Address already in use")]
    [InlineData("dotnet-module", "System.IO.FileNotFoundException: Could not load file or assembly 'Lib,")]
    [InlineData("dotnet-framework", "You must install or update .NET")]
    [InlineData("dotnet-thrown", "System.InvalidOperationException: DATABASE_URL is not set")]
    [InlineData("dotnet-chain", "System.IO.FileNotFoundException: Could not find file '/app/db.json'")]
    [InlineData("dotnet-port", "System.Net.Sockets.SocketException (98): Address already in use")]
    public void LastWords_RecordedCrash_StartsWithTheCause(string sample, string cause)
    {
        File.WriteAllText(_log, Recorded(sample) + "vmproxy init: The application exited.\n");

        string words = LogFile.LastWords(_log);

        Assert.StartsWith(cause, words.Split(": ", 2)[1], StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\| at |vmproxy|Node\.js v|Traceback|errno:", words);
    }

    [Theory]
    [InlineData("a\nb\n\nc\r\nd\n", "Its last output: b | c | d")]
    [InlineData("no such user\nError: stopping\n", "Its last output: no such user | Error: stopping")]
    [InlineData("\e[31mTypeError\e[0m: x\n    at f (a.js:1:1)\nnpm failed\n", "Its last error: TypeError: x | npm failed")]
    [InlineData("starting\nBadConfig: x\n    at f (a.js:1:1)\n", "Its last error: BadConfig: x")]
    public void Describe_OtherOutput_KeepsTheLastLines(string output, string expected) =>
        Assert.Equal(expected, ErrorOutput.Describe(output));

    [Fact]
    public void Describe_ErrorLongAgo_IsNotTheCause() =>
        Assert.Equal(
            "Its last output: 48 | 49 | 50",
            ErrorOutput.Describe(Recorded("java-chain") + string.Join('\n', Enumerable.Range(1, 50)))
        );

    [Fact]
    public void LastWords_ErrorOfAnEarlierRun_IsNotTheCause()
    {
        string earlier = Recorded("node-module");
        File.WriteAllText(_log, earlier + "bye\n");

        Assert.Equal("Its last output: bye", LogFile.LastWords(_log, start: earlier.Length));
    }

    [Fact]
    public void LastWords_LongSecretAboveADeepStack_IsRedacted()
    {
        string secret = new('s', 500);
        File.WriteAllLines(_log, [$"Error: bad key {secret}", .. Enumerable.Repeat("\tat shop.App.run(App.java:5)", 1024)]);

        Assert.Equal("Its last error: Error: bad key ***", LogFile.LastWords(_log, new Redactor([secret]).RedactTail));
    }

    [Fact]
    public void LastLine_HookCrashed_IsTheCause() =>
        Assert.Equal("Error: DATABASE_URL is not set", HookOutput.LastLine(new(1, Recorded("node-thrown"), false), 300));

    [Fact]
    public void LastLine_HookWithoutAStack_IsItsOwnReason() =>
        Assert.Equal("No quorum.", HookOutput.LastLine(new(1, "Error: retrying\nNo quorum.\n", false), 300));

    private static string Recorded(string name) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Corpus", "error-output", name));
}
