using System.Text;
using VersionManager.Recipes.Redis.Protocol;

namespace VersionManager.Recipes.Tests;

public sealed class RespInputTests
{
    private const string First = "#TS:1\r\n*2\r\n$3\r\nDEL\r\n$0\r\n\r\n";
    private const string Second = "*3\r\n$3\r\nSET\r\n$2\r\n#\0\r\n$12\r\n\r\n*1\r\n\u00ff12345\r\n";

    [Fact]
    public void Read_LogEndsInsideACommand_CountsOnlyWholeOnes()
    {
        for (int length = 0; length < Second.Length; length++)
        {
            RespInput log = Open(First + Second[..length]);

            Assert.Equal(["DEL", ""], log.Read()!.Values);
            Assert.Null(log.Read());
            Assert.Equal(First.Length, log.Consumed);
        }
    }

    [Fact]
    public void Read_CommandsCrossTheBufferAtEveryByte_KeepsThem()
    {
        for (int padding = 65470; padding < 65540; padding++)
        {
            RespInput log = Open($"${padding}\r\n{new string('x', padding)}\r\n{Second}");

            Assert.Equal(padding, log.Read()!.Values[0].Length);
            Assert.Equal(["SET", "#\0", "\r\n*1\r\n\u00ff12345"], log.Read()!.Values);
        }
    }

    [Fact]
    public void Read_ErrorInsideATransaction_ReportsItWithoutArguments() =>
        Assert.Equal("ERR unknown", Open("*2\r\n+OK\r\n-ERR unknown, with args beginning with: 'secret'\r\n").Read()!.Error);

    [Fact]
    public void Read_Snapshot_Fails() => Assert.Throws<IOException>(Open("REDIS0011\r\n").Read);

    private static RespInput Open(string raw) => new(new MemoryStream(Encoding.Latin1.GetBytes(raw)));
}
