using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Gossip.Runtimes.Processes.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class UnmappedMemoryTests
{
    const int MiB = 1 << 20;

    [Fact]
    public void A_memfd_counts_once_by_its_content_until_it_is_mapped()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        var self = ProcessTable.Find(Environment.ProcessId)!.Value;
        using var file = new FileStream(new SafeFileHandle(memfd_create([0], 1), ownsHandle: true), FileAccess.ReadWrite);
        file.Write(new byte[8 * MiB]);
        file.SetLength(64 * MiB);

        Assert.InRange(UnmappedMemory.Of([self, self]), 8 * MiB, 10 * MiB);

        using var map = MemoryMappedFile.CreateFromFile(file, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, true);
        using var view = map.CreateViewAccessor();
        Assert.InRange(UnmappedMemory.Of([self]), 0, 2 * MiB);
    }

    [DllImport("libc")]
    static extern int memfd_create(byte[] name, uint flags);
}
