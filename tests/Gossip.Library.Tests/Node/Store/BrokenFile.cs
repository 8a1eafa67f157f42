using System.Runtime.InteropServices;

namespace Gossip.Node.Tests.Store;

/// <summary>Until it is repaired, this process gets EIO when it reads a file that it has open, and an error when it writes.</summary>
sealed class BrokenFile : IDisposable
{
    readonly List<(int Descriptor, int Original)> replaced = [];

    public BrokenFile(string path)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "it needs /proc");
        using var unreadable = File.OpenHandle("/proc/self/mem"); // Nothing is mapped at a small offset.
        foreach (var link in Directory.GetFileSystemEntries("/proc/self/fd").Where(link => new FileInfo(link).LinkTarget == path).ToArray())
        {
            var descriptor = int.Parse(Path.GetFileName(link));
            replaced.Add((descriptor, dup(descriptor)));
            Assert.Equal(descriptor, dup2((int)unreadable.DangerousGetHandle(), descriptor));
        }
        Assert.NotEmpty(replaced);
    }

    /// <summary>The file must still be open.</summary>
    public void Repair()
    {
        foreach (var (descriptor, original) in replaced) Assert.Equal(descriptor, dup2(original, descriptor));
    }

    public void Dispose()
    {
        foreach (var (_, original) in replaced) _ = close(original);
    }

    [DllImport("libc")]
    static extern int dup(int descriptor);

    [DllImport("libc")]
    static extern int dup2(int from, int to);

    [DllImport("libc")]
    static extern int close(int descriptor);
}
