using System.Diagnostics;

namespace Gossip.EndToEnd;

/// <summary>A disk of its own for a node: ext4 in a file, so that it can be full, read-only, or copied as a power cut leaves it.</summary>
sealed class SmallDisk : IDisposable
{
    /// <summary>Also for ext4's own journal.</summary>
    public const int Megabytes = 48;

    readonly string image;
    bool isMounted, isFrozen;

    SmallDisk(string image, string path) => (this.image, Path) = (image, path);

    /// <summary>Where it is mounted.</summary>
    public string Path { get; }

    /// <summary>Null where nothing can be mounted: not as root, or in a container.</summary>
    /// <param name="folder">For the image and the mount point.</param>
    public static SmallDisk? TryMake(string folder)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess) return null;
        var disk = new SmallDisk(System.IO.Path.Combine(folder, "disk.img"), System.IO.Path.Combine(folder, "disk"));
        Directory.CreateDirectory(disk.Path);
        using (var file = new FileStream(disk.image, FileMode.Create)) file.SetLength((long)Megabytes << 20);
        if (!TryRun("mkfs.ext4", "-q", "-F", disk.image) || !disk.TryMount()) return null;
        return disk;
    }

    bool TryMount() => isMounted = TryRun("mount", "-o", "loop,errors=remount-ro", image, Path);

    public void MakeReadOnly() => Assert.True(TryRun("mount", "-o", "remount,ro", Path), $"{Path} stays writable");

    /// <summary>The file system may live on for a while, in a mount namespace that another test has copied from ours.</summary>
    void Unmount()
    {
        if (!isMounted) return;
        isMounted = false;
        Assert.True(TryRun("umount", Path) || TryRun("umount", "-l", Path), $"{Path} stays mounted");
    }

    /// <summary>What a machine would find after its power went now: what was synced, and nothing that was only in memory.</summary>
    /// <param name="stopped">Everything that writes to it stands still meanwhile, for a cut has no duration.</param>
    public byte[] Cut(IEnumerable<int> stopped)
    {
        foreach (var process in stopped) Assert.True(TryRun("kill", "-STOP", $"{process}"));
        return File.ReadAllBytes(image);
    }

    /// <summary>Unmounted, it becomes what was cut, and is mounted: the file system recovers by itself.</summary>
    public void Become(byte[] cut)
    {
        Unmount();
        File.Delete(image); // When the old file system ends, it marks the journal in its file as empty.
        File.WriteAllBytes(image, cut);
        Assert.True(TryMount());
    }

    /// <summary>Every write to it hangs until <see cref="Thaw"/>, and whoever writes cannot even be killed.</summary>
    public bool TryFreeze() => isFrozen = TryRun("fsfreeze", "--freeze", Path);

    public void Thaw()
    {
        if (!isFrozen) return;
        isFrozen = false;
        Assert.True(TryRun("fsfreeze", "--unfreeze", Path), $"{Path} stays frozen");
    }

    /// <summary>The file system finds an error, and becomes read-only under those who write to it.</summary>
    public bool TryFail()
    {
        var device = File.ReadLines("/proc/mounts").Select(line => line.Split(' ')).Last(mount => mount[1] == Path)[0];
        var trigger = $"/sys/fs/ext4/{System.IO.Path.GetFileName(device)}/trigger_fs_error";
        if (!File.Exists(trigger)) return false;
        File.WriteAllText(trigger, "1");
        return true;
    }

    /// <summary>Takes all the room that is left.</summary>
    public void Fill()
    {
        using var hog = new FileStream(Hog, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        for (var block = new byte[64 * 1024]; block.Length >= 512;)
            try
            {
                hog.Write(block);
            }
            catch (IOException)
            {
                block = new byte[block.Length / 2];
            }
    }

    public void MakeRoom() => File.Delete(Hog);

    string Hog => System.IO.Path.Combine(Path, "hog");

    public void Dispose()
    {
        Thaw();
        Unmount();
    }

    static bool TryRun(string program, params string[] arguments)
    {
        try
        {
            var start = new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true };
            using var process = TestProcess.Start(start)!;
            process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false; // there is no such program
        }
    }
}
