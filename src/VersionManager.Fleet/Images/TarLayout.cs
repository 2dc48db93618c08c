namespace VersionManager.Fleet.Images;

/// <summary>The fields of a ustar header block, as pax(1p) defines them.</summary>
internal static class TarLayout
{
    public const int BlockSize = 512,
        Type = 156;

    public static readonly Range Name = ..100,
        Mode = 100..108,
        User = 108..116,
        Group = 116..124,
        Size = 124..136,
        Modified = 136..148,
        Checksum = 148..156,
        Link = 157..257,
        Magic = 257..263,
        Version = 263..265,
        Prefix = 345..500;

    /// <summary>The number of bytes from the end of an entry's content to the next block.</summary>
    public static int Padding(long size) => (int)(-size & (BlockSize - 1));

    /// <summary>The sum of a header's bytes, with the checksum field counted as spaces.</summary>
    public static int ChecksumOf(byte[] header) => header.Sum(value => value) + header[Checksum].Sum(value => ' ' - value);
}
