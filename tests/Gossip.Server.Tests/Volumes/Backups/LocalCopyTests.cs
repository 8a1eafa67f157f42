using Gossip.Volumes.Backups;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Backups;

public sealed class LocalCopyTests
{
    [Fact]
    public void The_copy_of_an_allocated_image_needs_room_only_for_its_data()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs SEEK_DATA");
        var image = Path.GetTempFileName();
        try
        {
            FileCalls.Allocate(image, 64 << 20);
            using (var file = File.OpenHandle(image, access: FileAccess.Write)) RandomAccess.Write(file, "data"u8, 5 << 20);

            Assert.InRange(LocalCopy.BytesOf(image, default), ChunkHasher.ChunkBytes, 4 << 20);
        }
        finally
        {
            File.Delete(image);
        }
    }
}
