using System.Net;
using System.Text;
using FsCheck;
using FsCheck.Xunit;
using VersionManager.Contracts.Wire;

namespace VersionManager.Contracts.Tests.Wire;

public sealed class MarkMessageTests
{
    private const string None = "0000000000000000";
    private const string NoWrites = None + None + None + "0000";
    private const string OneMark = "06" + None + "0001" + NoWrites;

    private static readonly DateTimeOffset Time = DateTimeOffset.FromUnixTimeMilliseconds(0x0102030405);

    [Fact]
    public void Write_OfEveryKind_IsTheseBytes()
    {
        VersionMark[] marks =
        [
            new(Code("1.0"), RemoveState: true, Time, "bad"),
            new(Code("1.1"), RemoveState: false, Time, "slow", Turn: 1),
            new(Code("1.2"), RemoveState: false, Time, null, Turn: 2),
        ];
        byte[] bytes = new MarkMessage(Code("2.0"), marks).Write();
        Assert.Equal(
            "06"
                + "0003000100000000"
                + "0003"
                + "000300010000000000030001000000000003000100000000"
                + "0000"
                + "0002000100000000"
                + "01"
                + "0000000102030405"
                + "00000000"
                + "03"
                + "626164"
                + "0002000200000000"
                + "00"
                + "0000000102030405"
                + "00000001"
                + "04"
                + "736C6F77"
                + "0002000300000000"
                + "00"
                + "0000000102030405"
                + "00000002"
                + "00",
            Convert.ToHexString(bytes)
        );
        Assert.Equal(marks, MarkMessage.TryRead(bytes)!.Marks);
    }

    [Fact]
    public void Write_OfWhatANodeWritesTo_IsTheseBytes()
    {
        MarkMessage message = new(Code("2.0"), [new VersionMark(Code("1.0"), RemoveState: false, Time, null)])
        {
            Written = Code("1.1"),
            Complete = Code("1.0"),
            Read = Code("0.9"),
            Nodes = [IPAddress.Parse("10.0.0.2"), IPAddress.Parse("10.0.0.3")],
        };
        Assert.Equal(
            "06"
                + "0003000100000000"
                + "0001"
                + "0002000200000000"
                + "0002000100000000"
                + "0001000A00000000"
                + "0002"
                + "0A000002"
                + "0A000003"
                + "0002000100000000"
                + "00"
                + "0000000102030405"
                + "00000000"
                + "00",
            Convert.ToHexString(message.Write())
        );
        MarkMessage read = Again(message);
        Assert.Equal((message.Written, message.Complete), (read.Written, read.Complete));
        Assert.Equal(message.Nodes, read.Nodes);
        Assert.Equal(message.Marks, read.Marks);
    }

    [Fact]
    public void Write_OfAMarkThatEndsTheApplication_SaysSo()
    {
        VersionMark mark = new(Code("1.0"), RemoveState: true, Time, null) { EndsApplication = true };
        Assert.Equal(mark, Assert.Single(Again(new MarkMessage(0, [mark])).Marks));
    }

    [Fact]
    public void Write_OfASignedMark_AppendsTheSignature()
    {
        VersionMark plain = new(Code("1.0"), RemoveState: true, Time, null);
        var message = new MarkMessage(0, [plain, plain with { Signature = new(0, true, true, "sig") }]);
        string unsigned = Convert.ToHexString(new MarkMessage(0, [plain, plain]).Write());
        Assert.Equal(unsigned + "0001" + "03" + "0003" + "736967", Convert.ToHexString(message.Write()));
        Assert.Equal(message.Marks, Again(message).Marks);
    }

    [Fact]
    public void Write_OfTooManySignatures_OmitsThoseOfTheOldestVersions()
    {
        VersionMark signed = new(Code("1.0"), false, Time, null) { Signature = new(0, false, false, new string('s', 8000)) };
        IReadOnlyList<VersionMark> read = Again(new MarkMessage(0, [.. Enumerable.Repeat(signed, 100)])).Marks;
        Assert.Equal((100, signed with { Signature = null }, signed), (read.Count, read[0], read[^1]));
    }

    [Theory]
    [InlineData("0001" + "00" + "0001" + "73")]
    [InlineData("0000" + "04" + "0001" + "73")]
    [InlineData("0000" + "00" + "0002" + "73")]
    [InlineData("0000" + "00" + "0001" + "FF")]
    [InlineData("0000" + "00" + "0000")]
    [InlineData("0000")]
    public void TryRead_MalformedSignature_IsNothing(string section)
    {
        byte[] unsigned = new MarkMessage(0, [new(Code("1.0"), false, Time, null)]).Write();
        Assert.Null(MarkMessage.TryRead([.. unsigned, .. Convert.FromHexString(section)]));
    }

    [Fact]
    public void Write_OfNothing_IsReadAsNothing()
    {
        byte[] bytes = new MarkMessage(VersionCode.None, []).Write();
        Assert.Equal("06" + None + "0000" + NoWrites, Convert.ToHexString(bytes));
        Assert.Empty(MarkMessage.TryRead(bytes)!.Marks);
    }

    [Fact]
    public void Write_LongReason_IsCutBetweenCharacters()
    {
        VersionMark mark = Assert.Single(
            Again(new MarkMessage(0, [new VersionMark(Code("1.0"), false, Time, new string('€', 100))])).Marks
        );
        Assert.Equal(new string('€', 66), mark.Reason);
    }

    [Fact]
    public void Write_OfTheMostMarks_IsReadAgain()
    {
        string reason = new('x', MarkMessage.MaximalReasonLength);
        VersionMark[] marks =
        [
            .. Enumerable
                .Range(0, MarkMessage.MaximalCount)
                .Select(i => new VersionMark(Code($"1.{i}"), false, Time, reason)
                {
                    Signature = new(0, false, false, new string('s', 507)),
                }),
        ];
        MarkMessage longest = new(0, marks)
        {
            Nodes = [.. Enumerable.Range(0, MarkMessage.MaximalNodes).Select(i => new IPAddress([10, 0, 0, (byte)i]))],
        };
        Assert.Equal(MarkMessage.MaximalLength, longest.Write().Length);
        Assert.Equal(marks, Again(longest).Marks);
        Assert.Throws<InvalidOperationException>(() => new MarkMessage(0, [.. marks, marks[0]]).Write());
    }

    [Theory]
    [InlineData("")]
    [InlineData("05" + None + "0000" + NoWrites)]
    [InlineData("07" + None + "0000" + NoWrites)]
    [InlineData("06" + None + "0000")]
    [InlineData("06" + "0000000000000001" + "0000" + NoWrites)]
    [InlineData("06" + None + "0000" + "0000000000000001" + None + None + "0000")]
    [InlineData("06" + None + "0000" + None + None + None + "0001")]
    [InlineData("06" + None + "0000" + None + None + None + "FFFF")]
    [InlineData("06" + None + "FFFF" + NoWrites)]
    [InlineData("06" + None + "0000" + NoWrites + "00")]
    [InlineData(OneMark)]
    [InlineData(OneMark + "0000000000000001" + "00" + "0000000102030405" + "00000000" + "00")]
    [InlineData(OneMark + "0002000100000000" + "04" + "0000000102030405" + "00000000" + "00")]
    [InlineData(OneMark + "0002000100000000" + "01" + "0000000102030405" + "00000001" + "00")]
    [InlineData(OneMark + "0002000100000000" + "00" + "0000000102030405" + "FFFFFFFF" + "00")]
    [InlineData(OneMark + "0002000100000000" + "00" + "FFFFFFFFFFFFFFFF" + "00000000" + "00")]
    [InlineData(OneMark + "0002000100000000" + "00" + "7FFFFFFFFFFFFFFF" + "00000000" + "00")]
    [InlineData(OneMark + "0002000100000000" + "00" + "0000000102030405" + "00000000" + "01")]
    [InlineData(OneMark + "0002000100000000" + "00" + "0000000102030405" + "00000000" + "01" + "FF")]
    [InlineData(OneMark + "0002000100000000" + "00" + "0000000102030405" + "00000000" + "C9")]
    public void TryRead_Malformed_IsNothing(string bytes) => Assert.Null(MarkMessage.TryRead(Convert.FromHexString(bytes)));

    [Property]
    public bool TryRead_OfAnyBytes_NeverThrows(byte[] bytes)
    {
        MarkMessage.TryRead(bytes);
        MarkMessage.TryRead([.. Convert.FromHexString(OneMark), .. bytes]);
        return true;
    }

    [Property]
    public bool TryRead_OfAnyFlippedByte_NeverThrows(int at, byte value)
    {
        byte[] bytes = new MarkMessage(
            0,
            [new VersionMark(Code("1.0"), true, Time, "why"), new VersionMark(Code("1.1"), true, Time, "why")]
        ).Write();
        bytes[(at & int.MaxValue) % bytes.Length] = value;
        MarkMessage.TryRead(bytes);
        return true;
    }

    [Property]
    public bool TryRead_OfWhatWasWritten_IsTheSame(ushort minor, bool remove, uint time, NonEmptyString reason)
    {
        // Invalid Unicode has no UTF-8.
        string text = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(reason.Get))[..Math.Min(reason.Get.Length, 30)];
        var mark = new VersionMark(Code($"1.{minor % 65535}"), remove, DateTimeOffset.FromUnixTimeMilliseconds(time), text);
        return char.IsHighSurrogate(text[^1]) || Again(new MarkMessage(0, [mark])).Marks.Single() == mark;
    }

    [Property]
    public bool Digest_OfTheSameSet_IsTheSameInAnyOrder(byte[] minors, int seed)
    {
        VersionMark[] marks =
        [
            .. minors.Distinct().Select(minor => new VersionMark(Code($"1.{minor}"), minor % 2 == 0, Time, null)),
        ];
        ulong digest = VersionMark.Digest(marks);
        new Random(seed).Shuffle(marks);
        return VersionMark.Digest(marks.Select(mark => mark with { Reason = "other", Since = DateTimeOffset.UnixEpoch }))
                == digest
            && (
                marks.Length == 0
                    ? digest == 0
                    : digest != VersionMark.Digest(marks[1..])
                        && digest != VersionMark.Digest(marks.Select(mark => mark with { RemoveState = !mark.RemoveState }))
            );
    }

    [Fact]
    public void Digest_OfPermanentMarks_IsThatOfOlderDaemons() =>
        Assert.Equal(
            0xB7909A18D8DB8324UL,
            VersionMark.Digest([
                new(Code("1.0"), RemoveState: false, Time, null),
                new(Code("1.1"), RemoveState: true, Time, null),
            ])
        );

    [Fact]
    public void Digest_OfAMarkThatCanBeLifted_CountsItsTurn()
    {
        VersionMark mark = new(Code("1.0"), RemoveState: false, Time, "bad", Turn: 1);
        Assert.Equal(
            VersionMark.Digest([mark]),
            VersionMark.Digest([mark with { Reason = null, Since = DateTimeOffset.UnixEpoch }])
        );
        Assert.Equal(
            4,
            Enumerable.Range(0, 4).Select(turn => VersionMark.Digest([mark with { Turn = turn }])).Distinct().Count()
        );
    }

    private static MarkMessage Again(MarkMessage marks) => MarkMessage.TryRead(marks.Write())!;

    private static ulong Code(string version) => VersionCode.Encode(Version.Parse(version));
}
