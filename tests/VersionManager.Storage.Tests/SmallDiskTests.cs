using VersionManager.TestNetwork;

namespace VersionManager.Storage.Tests;

public sealed class SmallDiskTests
{
    [Fact]
    public void Free_FillerIsStillOpen_MakesRoom()
    {
        using var disk = new SmallDisk(kilobytes: 64);
        disk.Fill();
        using FileStream inherited = File.OpenRead(Directory.GetFiles(disk.Folder).Single());

        disk.Free();

        Assert.Equal(64 * 1024, new DriveInfo(disk.Folder).AvailableFreeSpace);
    }
}
