using System.Buffers.Binary;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Converting;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlMirrorTests : IDisposable
{
    private const int Block = 8192,
        Blocks = 400;

    private static readonly ControlData Control = new(true, 0, 1, new(15, Block, 16 << 20), Block, SegmentBlocks: 1000);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("mirror-");
    private readonly ChangedBlocks _changes = new(Control);
    private readonly DataMirror _mirror;

    public PostgresqlMirrorTests()
    {
        Directory.CreateDirectory($"{_folder}/source/5");
        _mirror = new([($"{_folder}/source", $"{_folder}/copy")], []);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Pass_LargeRelation_ReadsOnlyTheBlocksThatTheWalNames()
    {
        Create("100", "100.1");
        Write("100.1", block: 7);
        _changes.Add(1, 10, 0, BlockRecord(100, 1007));

        Assert.Equal(Block, _mirror.Pass(_changes, meter: null));
        AssertEqual("100.1");
    }

    [Theory]
    [InlineData("100", "100_init")]
    [InlineData("100_vm")]
    [InlineData("pg_filenode.map")]
    public void Pass_FileWithoutWal_IsComparedWhole(params string[] names)
    {
        Create(names);
        Write(names[0], block: 7);

        _mirror.Pass(_changes, meter: null);

        AssertEqual(names[0]);
    }

    [Fact]
    public void Pass_TruncatedAndExtendedWithEmptyBlocks_KeepsNoOldRows()
    {
        Create("100");
        using (FileStream file = File.OpenWrite($"{_folder}/source/5/100"))
        {
            file.SetLength(300 * Block);
            file.SetLength(Blocks * Block);
        }
        _changes.Add(1, 2, 0x20, [255, 20, .. Numbers(300, 1663, 5, 100, 7)]);

        Assert.Equal(100 * Block, _mirror.Pass(_changes, meter: null));
        AssertEqual("100");
    }

    [Theory]
    [InlineData(Blocks + 3)]
    [InlineData(Blocks - 3)]
    [InlineData(1)]
    [InlineData(0)]
    public void Pass_Resized_FollowsWithoutARecord(int blocks)
    {
        Create("100");
        using (FileStream file = File.OpenWrite($"{_folder}/source/5/100"))
            file.SetLength(blocks * Block);
        if (blocks > Blocks)
            Write("100", Blocks + 1);

        _mirror.Pass(_changes, meter: null);

        AssertEqual("100");
    }

    [Theory]
    [InlineData(5u, Blocks * Block)]
    [InlineData(6u, 0)]
    public void Pass_DatabaseCreated_ComparesOnlyThatOneWhole(uint database, long bytes)
    {
        Create("100");
        _changes.Add(1, 4, 0, [253, 1, 0, 255, 16, .. Numbers(database, 1663, 1, 1663)]);

        Assert.Equal(bytes, _mirror.Pass(_changes, meter: null));
    }

    [Fact]
    public void Pass_ChangesUnknown_ComparesEverything()
    {
        Create("100");
        Write("100", block: 7);

        _mirror.Pass(changes: null, meter: null);

        AssertEqual("100");
    }

    [Fact]
    public void Pass_DroppedAndTemporaryFiles_AreNotInTheCopy()
    {
        Create("100", "101", "t3_102", "pg_internal.init");
        File.Delete($"{_folder}/source/5/101");

        _mirror.Pass(_changes, meter: null);

        Assert.Equal(["100"], Directory.GetFiles($"{_folder}/copy/5").Select(Path.GetFileName));
    }

    [Fact]
    public void Pass_EmptyCopy_GetsFilesOfSeveralRanges()
    {
        byte[] content = new byte[(33 << 20) + 5];
        new Random(1).NextBytes(content);
        File.WriteAllBytes($"{_folder}/source/5/100", content);

        new DataMirror([($"{_folder}/source", $"{_folder}/copy")], []) { IsEmpty = true }.Pass(changes: null, meter: null);

        AssertEqual("100");
    }

    [Fact]
    public void Pass_LinkToAFile_IsRefusedByName()
    {
        File.CreateSymbolicLink($"{_folder}/source/5/100", "/etc/hostname");

        Assert.Contains("5/100", Assert.Throws<HookException>(() => _mirror.Pass(null, meter: null)).Message);
    }

    [Fact]
    public void ControlData_WrongChecksum_IsRefused() =>
        Assert.Throws<HookException>(() => ControlData.Parse("WARNING: Calculated CRC checksum does not match\n", 15));

    [Fact]
    public void WalFile_BeyondFourGigabytes_HasBothHalves() =>
        Assert.Equal("0000000100000003000000FE", Control.WalFile(0x3_FE12_3456));

    private static byte[] Numbers(params uint[] values)
    {
        byte[] bytes = new byte[4 * values.Length];
        for (int index = 0; index < values.Length; index++)
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4 * index), values[index]);
        return bytes;
    }

    private static byte[] BlockRecord(uint file, uint block) => [0, 0, 0, 0, .. Numbers(1663, 5, file, block)];

    private void Create(params string[] names)
    {
        byte[] content = new byte[Blocks * Block];
        new Random(1).NextBytes(content);
        Array.ForEach(names, name => File.WriteAllBytes($"{_folder}/source/5/{name}", content));
        _mirror.Pass(changes: null, meter: null);
    }

    private void Write(string name, int block)
    {
        using FileStream file = File.OpenWrite($"{_folder}/source/5/{name}");
        file.Position = block * Block + 100;
        file.Write("changed"u8);
    }

    private void AssertEqual(string name) =>
        Assert.True(File.ReadAllBytes($"{_folder}/source/5/{name}").SequenceEqual(File.ReadAllBytes($"{_folder}/copy/5/{name}")));
}
