using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>
/// A volume's file system, on a loop device, on nbdfuse's file. The node never opens that file: a process that waits on it cannot be
/// killed. QEMU's own FUSE export would save a program, but in 7.2 it corrupts direct writes.
/// </summary>
sealed class VolumeMount(string directory, Daemon? fuse)
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <summary>Ending the journal takes a few writes, which wait for ever if the replica has just died.</summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);

    readonly string point = Path.Combine(directory, "mount"), fusePoint = Path.Combine(directory, "fuse");

    /// <summary>Their targets are the numbers that ext4 had counted when it was mounted. A link needs no block of a full disk.</summary>
    readonly string errorsLink = Path.Combine(directory, "errors"), warningsLink = Path.Combine(directory, "warnings");

    string? device, errorsAtMount, warningsAtMount;
    (string Reads, string Writes) completed;

    public string Files => Path.Combine(point, VolumeStore.FilesDirectory);

    public bool Exists => fuse is not null;

    public bool IsServed => fuse is { IsRunning: true } && device is not null;

    public bool HasErrors => Setting("errors_count") != errorsAtMount;

    public bool IsSound => IsServed && !HasFailedWrites && !IsReadOnly;

    /// <summary>ext4 only warns when it cannot write a file's data, and then keeps in its cache what is not on the disk.</summary>
    bool HasFailedWrites => HasErrors || Setting("warning_count") != warningsAtMount;

    /// <summary>Also if the node ended between <see cref="TryCloseAsync"/> and the unmount.</summary>
    bool IsReadOnly => Daemon.TextOf($"/proc/fs/ext4/{device}/options")?.StartsWith("ro\n", StringComparison.Ordinal) == true;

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

        // The node may have ended in the middle of a handover. Thawing writes, so it can wait for a replica.
        _ = Task.Run(Thaw);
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
        Remember(errorsLink, "errors_count");
        Remember(warningsLink, "warning_count");
        Tune();
        VolumeStore.CreateFiles(Files);
    }

    /// <summary>Whether the device has writes or flushes waiting, and has completed none since the last call.</summary>
    public bool IsWaiting()
    {
        if (Counters("stat") is not [var reads, _, _, _, var writes, _, _, _, var waiting, ..]) return false;

        // A flush does not count as a write in flight, so it shows only while no read completes either.
        var waits = Counters("inflight") is [_, not "0"] || waiting != "0" && reads == completed.Reads;
        var hasWritten = writes != completed.Writes;
        completed = (reads, writes);
        return waits && !hasWritten;
    }

    /// <summary>Of sectors, completed and in flight. Equal texts mean that nothing was written in between.</summary>
    public string CountWrites() => $"{Counters("stat").ElementAtOrDefault(6)} {Counters("inflight").ElementAtOrDefault(1)}";

    /// <summary>Returns when all writes are flushed, and no more can follow.</summary>
    public bool TryFreeze() => TryRun("fsfreeze", "--freeze");

    public void Thaw() => TryRun("fsfreeze", "--unfreeze");

    public void Sync() => ProgramRunner.Run("sync", ["-f", point], Timeout);

    /// <summary>Writes out the cache, for as long as that makes progress. Writes that wait for a lost replica are failed.</summary>
    public async Task<bool> TrySyncAsync()
    {
        var syncing = Task.Run(() => TryRun("sync", "-f"));
        while (await Task.WhenAny(syncing, Task.Delay(CloseTimeout)) != syncing)
            if (IsWaiting()) await AbortAsync();
        return await syncing && IsServed;
    }

    /// <summary>
    /// Makes the file system read-only, so that the unmount has nothing to write and the kernel logs no errors. If a process still has a
    /// file open for writing, it is frozen instead.
    /// </summary>
    /// <returns>Whether all writes are flushed, and no more can follow.</returns>
    public async Task<bool> TryCloseAsync()
    {
        var closing = Task.Run(() =>
        {
            Thaw();
            return TryRun("mount", "-o", "remount,ro") || TryFreeze();
        });
        if (await Task.WhenAny(closing, Task.Delay(CloseTimeout)) == closing) return await closing && !HasFailedWrites;

        // It must not go on to act on a later mount.
        await AbortAsync();
        await closing;
        return false;
    }

    /// <summary>Fails the requests that wait, and all later ones.</summary>
    public async Task AbortAsync()
    {
        VolumeCalls.Abort(fusePoint);
        if (fuse is not null) await fuse.KillAsync();
    }

    public async Task UnmountAsync()
    {
        await AbortAsync(); // or unmounting would wait for those requests

        // Whoever has frozen it could not find it any more to thaw it.
        Thaw();
        foreach (var mount in (string[])[point, fusePoint])
        {
            VolumeCalls.Unmount(mount);

            // This also unmounts it in the namespaces of pods that started meanwhile.
            // A restore that lost the mount under it may have left files in the bare directory.
            if (Directory.Exists(mount)) Directory.Delete(mount, recursive: DeviceAt(mount) is null);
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
        warningsAtMount = new FileInfo(warningsLink).LinkTarget ?? Setting("warning_count"); // release 0.3 wrote no such link
    }

    void Remember(string link, string counter)
    {
        File.Delete(link);
        File.CreateSymbolicLink(link, Setting(counter) ?? "0");
    }

    bool TryRun(string program, params string[] options)
    {
        try
        {
            // Otherwise it would act on the file system that has the directory.
            if (DeviceAt(point) is null) return false;
            ProgramRunner.Run(program, [.. options, point], Timeout);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    string[] Counters(string file) =>
        (Daemon.TextOf($"/sys/block/{device}/{file}") ?? "").Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    string? Setting(string name) => Daemon.TextOf($"/sys/fs/ext4/{device}/{name}")?.Trim();

    static string? DeviceAt(string mount) => File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' '))
        .LastOrDefault(fields => fields[4].Replace(@"\040", " ", StringComparison.Ordinal) == mount)?[^2];
}
