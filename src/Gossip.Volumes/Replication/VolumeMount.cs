using System.Diagnostics;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>
/// A volume's file system, on a loop device, on nbdfuse's file. The node never opens that file: a process that waits on it cannot be
/// killed. QEMU's own FUSE export would save a program, but in 7.2 it corrupts direct writes.
/// </summary>
sealed class VolumeMount(string directory, Daemon? fuse)
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    readonly string point = Path.Combine(directory, "mount"), fusePoint = Path.Combine(directory, "fuse");

    /// <summary>Its target is the number of errors that ext4 had counted before the mount. A link needs no block of a full disk.</summary>
    readonly string errorsLink = Path.Combine(directory, "errors");

    string? device, errorsAtMount;
    (string Reads, string Writes) completed;
    long progressAt = Stopwatch.GetTimestamp();

    public string Files => Path.Combine(point, VolumeStore.FilesDirectory);

    public bool Exists => fuse is not null;

    /// <summary>The file system is up, and has found no error.</summary>
    public bool IsSound => fuse is { IsRunning: true } && device is not null && Setting("errors_count") == errorsAtMount;

    /// <summary>Whether ext4 has logged a failed write, among other things.</summary>
    public bool HasWarned => Setting("warning_count") is not (null or "0");

    /// <summary>Takes over what an earlier process of this node mounted, also if that had another mount namespace.</summary>
    public void Adopt()
    {
        if (fuse?.Option("fuse/") is not { } file) return;
        device = Directory.GetDirectories("/sys/block", "loop*").Select(Path.GetFileName).FirstOrDefault(loop =>
            Daemon.TextOf($"/sys/block/{loop}/loop/backing_file")?.TrimEnd().EndsWith(file, StringComparison.Ordinal) == true
            && Directory.Exists($"/sys/fs/ext4/{loop}"));
        if (device is null) return;
        if (DeviceAt(point) is null) ProgramRunner.Run("mount", ["-t", "ext4", "-o", "nosuid,nodev", $"/dev/{device}", point], Timeout);
        Tune();
    }

    public async Task MountAsync()
    {
        OwnerOnly.CreateFolder(point);
        OwnerOnly.CreateFolder(fusePoint);
        var file = $"fuse/{Guid.NewGuid():N}"; // tells its loop device from those of earlier mounts

        // Every mount of a loop device reads the attributes of all others' files. Cached, they do not wait for a stalled volume.
        string[] arguments = ["-C", "1", "-o", "attr_timeout=1000000000", file, $"nbd+unix:///volume?socket={QemuArguments.Front}.nbd"];
        fuse = await Daemon.StartAsync(directory, ReplicaPrograms.NbdFuse, arguments);
        await fuse.WaitUntilAsync(() => Task.FromResult(DeviceAt(fusePoint) is not null));
        const string Options = "loop,nosuid,nodev,noinit_itable,errors=remount-ro";
        ProgramRunner.Run("mount", ["-t", "ext4", "-o", Options, "--", Path.Combine(directory, file), point], Timeout);
        device = Path.GetFileName(DeviceAt(point));
        File.Delete(errorsLink);
        File.CreateSymbolicLink(errorsLink, Setting("errors_count") ?? "0");
        Tune();
        VolumeStore.CreateFiles(Files);
    }

    /// <summary>For how long the device has had writes or flushes waiting, and completed none.</summary>
    public TimeSpan MeasureStall()
    {
        if (Counters("stat") is not [var reads, _, _, _, var writes, _, _, _, var waiting, ..]) return TimeSpan.Zero;

        // A flush does not count as a write in flight, so it shows only while no read completes either.
        var waits = Counters("inflight") is [_, not "0"] || waiting != "0" && reads == completed.Reads;
        if (!waits || writes != completed.Writes) progressAt = Stopwatch.GetTimestamp();
        completed = (reads, writes);
        return Stopwatch.GetElapsedTime(progressAt);
    }

    public void Sync() => ProgramRunner.Run("sync", ["-f", point], Timeout);

    /// <summary>Fails the requests that wait, and all later ones.</summary>
    public async Task AbortAsync()
    {
        VolumeCalls.Abort(fusePoint);
        if (fuse is not null) await fuse.KillAsync();
    }

    public async Task UnmountAsync()
    {
        await AbortAsync(); // or unmounting would wait for those requests

        // A backup may have frozen it, and could not find it any more to thaw it.
        if (DeviceAt(point) is not null && ProgramRunner.Find("fsfreeze") is not null)
            ProgramRunner.Run("fsfreeze", ["--unfreeze", point], Timeout, worstCode: 1);
        foreach (var mount in (string[])[point, fusePoint])
        {
            VolumeCalls.Unmount(mount);

            // This also unmounts it in the namespaces of pods that started meanwhile.
            if (Directory.Exists(mount)) Directory.Delete(mount);
        }
        (fuse, device) = (null, null);
    }

    /// <summary>
    /// Like <c>noinit_itable</c>, the second setting keeps ext4 from asking for zeros: see <see cref="QemuArguments.OfFront"/>.
    /// </summary>
    void Tune()
    {
        ProgramRunner.Run("losetup", ["--direct-io=on", $"/dev/{device}"], Timeout);
        File.WriteAllText($"/sys/fs/ext4/{device}/extent_max_zeroout_kb", "0");
        errorsAtMount = new FileInfo(errorsLink).LinkTarget;
    }

    string[] Counters(string file) =>
        (Daemon.TextOf($"/sys/block/{device}/{file}") ?? "").Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    string? Setting(string name) => Daemon.TextOf($"/sys/fs/ext4/{device}/{name}")?.Trim();

    static string? DeviceAt(string mount) => File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' '))
        .LastOrDefault(fields => fields[4].Replace(@"\040", " ", StringComparison.Ordinal) == mount)?[^2];
}
