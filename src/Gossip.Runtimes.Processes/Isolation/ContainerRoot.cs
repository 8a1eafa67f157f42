using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// What an isolated container sees as <c>/</c>: the machine's own files underneath, its writes in a layer of memory on top
/// (an overlay), and over that whatever is its alone: processes, devices, <c>/run</c>, <c>/tmp</c>, its volumes; without the node's
/// own files. It is all mounted in a mount namespace of its own, so that nothing of it is left on the machine.
/// </summary>
/// <param name="hiddenPaths">Files and folders of the machine that pods must not see; the node's data folder is one of them.</param>
sealed class ContainerRoot(ContainerFolder folder, ImmutableArray<string> hiddenPaths, PodMemory.Layer layer)
{
    const string Bind = "bind";
    const int ReadableFile = 0b110_100_100; // 644

    /// <summary>Where a container has something of its own in place of the machine's.</summary>
    static readonly string[] OwnFolders = ["/dev", "/proc", "/run", "/sys", "/tmp"];

    /// <summary>File systems that hold files of people and programs; others are the kernel's, or memory.</summary>
    static readonly HashSet<string> Kept = new(StringComparer.Ordinal)
    {
        "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "nfs", "nfs4", "cifs", "9p", "virtiofs", "squashfs", "erofs",
        "vfat", "fuseblk",
    };

    /// <summary>Those of them that are sure to do as a layer of an overlay, which wants the names of files as they are.</summary>
    static readonly HashSet<string> Layers =
        new(StringComparer.Ordinal) { "ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "squashfs", "erofs" };

    /// <summary>
    /// A machine may have these on file systems of their own. To a container they are like any other part of <c>/</c>. Directories of data,
    /// such as <c>/srv</c>, are not among them: a write to such a disk should fail, and not vanish.
    /// </summary>
    static readonly string[] SystemFolders =
    [
        "/bin", "/etc", "/lib", "/lib64", "/sbin", "/usr", "/usr/bin", "/usr/lib", "/usr/lib64", "/usr/local", "/usr/sbin", "/usr/share",
        "/var",
    ];

    readonly JsonArray mounts = [];

    /// <summary>The system folders that are mounts, and can be the lower layer of an overlay.</summary>
    readonly List<string> system = [];

    /// <summary>The system folders that have a writable layer of their own.</summary>
    readonly List<string> layered = [];

    /// <summary>Where the container's own files of <c>/etc</c> are written.</summary>
    string etc = layer.Upper + "/etc";

    /// <summary>Read-only directories that are mounted writable at first, so that runc can make the mount points in them.</summary>
    public List<string> ProtectedLast { get; } = [];

    /// <summary>
    /// The mounts of a test container: those of any other, without the machine's data disks. A file server that is down must not fail the
    /// test, because the node would then stop the pods that run.
    /// </summary>
    public JsonArray MakeForTest(string sharedMemory)
    {
        var machine = ReadMachine();
        var shell = VolumeCalls.RealPath(ContainerShell.ShellPath);
        bool IsNeeded(MountPoint mount) => IsSystem(mount) || HiddenPaths.Below(shell, mount.Path) is not null;
        AddMachine(machine.RemoveAll(mount => !IsNeeded(mount)), new HiddenPaths(hiddenPaths, machine));
        AddOwn(isPrivileged: false, sharedMemory);
        return mounts;
    }

    /// <summary>Makes the folders that are mounted.</summary>
    /// <returns>What is mounted, in order, as the OCI runtime specification has it.</returns>
    /// <exception cref="VolumeError">A mount cannot be had.</exception>
    public JsonArray Make(PodLaunch launch, ContainerSpec spec, PodVolumes volumes, string ip, string sharedMemory)
    {
        if (spec.Security.RunAsUser is { } user and not 0) VolumeCalls.ChangeOwner(folder.WorkPath, user, spec.Security.RunAsGroup ?? 0);
        var machine = ReadMachine();
        var hidden = new HiddenPaths(hiddenPaths, machine);
        AddMachine(machine, hidden);
        WriteNames(launch, ip);
        bool IsInVolume(string path) => spec.Mounts.Any(mount => HiddenPaths.Below(path, mount.Path.TrimEnd('/')) is not null);
        if (spec.Security.ReadOnlyRoot) ProtectedLast.AddRange(layered.Where(path => !IsInVolume(path)));
        AddOwn(spec.Security.Privileged, launch.Template.HostIpc ? "/dev/shm" : sharedMemory);
        AddProgram(machine, hidden);
        Add(folder.WorkPath, folder.WorkPath, Bind, "bind");
        bool IsOfMachine(VolumeMount mount) => MachineDirectories.Includes(mount, launch.Template);
        var masks = volumes.MasksOf(spec, mount => IsOfMachine(mount) ? mount.Path : volumes.Source(mount));
        var parentsFirst = spec.Mounts.Index().OrderBy(each => each.Item.Path.TrimEnd('/').Count(letter => letter == '/'));
        foreach (var (index, mount) in parentsFirst)
        {
            var source = IsOfMachine(mount) ? mount.Path : volumes.PinnedSource(mount, volumes.PinPath(spec, index));
            var isProtectedLast = volumes.IsReadOnly(mount) && IsEmptyDir(mount, launch.Template);
            if (isProtectedLast) ProtectedLast.Add(mount.Path);
            Add(source, mount.Path, Bind, (Directory.Exists(source) ? "rbind" : "bind")
                + (volumes.IsReadOnly(mount) && !isProtectedLast ? ",ro" : ""), mount.Propagation);
        }
        Hide(masks);
        // A unit mounts /var, in which the mask of the data directory covers these again.
        bool IsMasked(string path) => masks.Exists(mask => HiddenPaths.Below(path, mask.Path) is not null);
        if (IsMasked(VolumeCalls.RealPath(AppContext.BaseDirectory))) AddProgram(machine, hidden);
        // ProtectHome= covers a data directory that is in a home.
        var isCovered = spec.Mounts.Any(
            mount => IsEmptyDir(mount, launch.Template) && HiddenPaths.Below(folder.WorkPath, mount.Path) is not null);
        if (isCovered || IsMasked(folder.WorkPath)) Add(folder.WorkPath, folder.WorkPath, Bind, "bind");
        if (!spec.Mounts.Any(mount => mount.Path == spec.MessagePath)) Add(MessageFile.Make(folder.Path), spec.MessagePath, Bind, "bind");
        return mounts;
    }

    static bool IsEmptyDir(VolumeMount mount, PodTemplate pod) =>
        pod.Volumes.Any(volume => volume is EmptyDirVolume && volume.Name == mount.Volume);

    /// <summary>The machine's file systems without what is hidden. Those below the container's own folders would not be seen.</summary>
    void AddMachine(ImmutableArray<MountPoint> machine, HiddenPaths hidden)
    {
        Hide(hidden.SeenAt(HiddenPaths.MountOf("/", machine)).Where(place => !IsOwn(place.Path)));
        foreach (var mount in machine)
        {
            if (mount.Path == "/" || IsOwn(mount.Path) || !IsShown(mount)) continue;
            // In a container these are mounts, which would cover the pod's own files.
            if (mount.Path is "/etc/resolv.conf" or "/etc/hosts" or "/etc/hostname") continue;
            if (hidden.Cover(mount.Path) || hidden.CoverAll(mount)) continue;
            if (IsSystem(mount)) AddSystemFolder(mount, hidden);
            else AddPart(mount, hidden);
        }
        // Of other file systems a container sees nothing; its folders below a hidden one need a place that can be written to.
        foreach (var mount in hidden.Folders.Select(path => HiddenPaths.MountOf(path, machine)).Distinct())
            if (!IsShown(mount) && mount.Path != "/" && !IsOwn(mount.Path))
                Add("gossip", mount.Path, "tmpfs", "mode=755,size=1m");
    }

    bool IsShown(MountPoint mount) => Kept.Contains(mount.Type) || IsSystem(mount);

    bool IsSystem(MountPoint mount) => system.Contains(mount.Path);

    ImmutableArray<MountPoint> ReadMachine()
    {
        var machine = MountTable.ReadUncovered();
        foreach (var mount in machine)
            if (SystemFolders.Contains(mount.Path) && CanBeLayer(mount)) system.Add(mount.Path);
        return machine;
    }

    /// <summary>Systems with a read-only image, such as Flatcar and Fedora CoreOS, have overlays at system folders.</summary>
    bool CanBeLayer(MountPoint mount)
    {
        if (mount.Type is not ("overlay" or "zfs")) return Layers.Contains(mount.Type) || mount.Type == "tmpfs";
        try
        {
            // Only a try shows it: the kernel stacks no more than two overlays, and ZFS depends on its version.
            VolumeCalls.MountOverlay(layer.Root, $"lowerdir={mount.Path}:{layer.Empty}");
            VolumeCalls.Unmount(layer.Root);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Like <c>/</c>, it gets a layer in memory, which takes the container's writes and the mount points of its volumes.</summary>
    void AddSystemFolder(MountPoint mount, HiddenPaths hidden)
    {
        var upper = FormattableString.Invariant($"{layer.Upper}-{layered.Count}");
        var work = FormattableString.Invariant($"{layer.Work}-{layered.Count}");
        // The root of an overlay has the owner and mode of its upper layer.
        using var original = OpenFile.At(mount.Path);
        VolumeCalls.MakeFolder(upper, (int)original.Mode);
        VolumeCalls.ChangeOwner(upper, original.User, original.Group);
        OwnerOnly.CreateFolder(work);
        Add("overlay", mount.Path, "overlay", $"lowerdir={mount.Path},upperdir={upper},workdir={work}");
        Hide(hidden.SeenAt(mount));
        layered.Add(mount.Path);
        if (mount.Path == "/etc") etc = upper;
    }

    /// <summary>What pods are told of must be there, wherever the node itself is.</summary>
    void AddProgram(ImmutableArray<MountPoint> machine, HiddenPaths hidden)
    {
        var program = VolumeCalls.RealPath(AppContext.BaseDirectory);
        var isUnseen = HiddenPaths.MountOf(program, machine) is { Path: not "/" } mount && !IsShown(mount);
        if ((isUnseen || IsOwn(program) || hidden.Cover(program)) && !hidden.Folders.Contains(program, StringComparer.Ordinal))
            AddPart(HiddenPaths.AsMount(program, machine), hidden);
    }

    /// <summary>
    /// Shows a part of the machine, to be read only, through an overlay. That keeps its own names: the machine may put another file in the
    /// place of a hidden one, which takes away what is mounted on it (rename(2)). And nobody listens at the sockets that are seen in it.
    /// </summary>
    void AddPart(MountPoint mount, HiddenPaths hidden)
    {
        var seen = hidden.SeenAt(mount).ToList();
        var isLayer = (Layers.Contains(mount.Type) || seen.Exists(place => !place.IsFolder)) && Directory.Exists(mount.Path);
        if (isLayer && !mount.Path.AsSpan().ContainsAny(":,\\\""))
            Add("overlay", mount.Path, "overlay", $"ro,lowerdir={mount.Path}:{layer.Empty}");
        else Add(mount.Path, mount.Path, Bind, "bind,ro");
        Hide(seen);
    }

    void Hide(IEnumerable<(string Path, bool IsFolder)> places)
    {
        foreach (var (path, isFolder) in places) mounts.Add((JsonNode)ContainerConfig.Mask(path, isFolder));
    }

    void AddOwn(bool isPrivileged, string sharedMemory)
    {
        AddKernels(isPrivileged);
        Add(sharedMemory, "/dev/shm", Bind, "bind");
        Add("gossip", "/run", "tmpfs", "mode=755,nosuid,nodev");
        VolumeCalls.MakeFolder(At("tmp"), 0b1_111_111_111); // 1777, below a folder that only the node can enter
        Add(At("tmp"), "/tmp", Bind, "bind,nosuid,nodev");
    }

    void AddKernels(bool isPrivileged)
    {
        var access = isPrivileged ? "" : ",ro";
        Add("proc", "/proc", "proc", "nosuid,nodev,noexec");
        Add("sysfs", "/sys", "sysfs", "nosuid,nodev,noexec" + access);
        Add("cgroup", "/sys/fs/cgroup", "cgroup", "nosuid,nodev,noexec" + access); // its own: runtimes read there what they may have
        if (isPrivileged)
        {
            Add("/dev", "/dev", Bind, "rbind");
            return;
        }
        Add("gossip", "/dev", "tmpfs", "mode=755,size=64k,nosuid"); // runc makes the devices that everybody may have
        Add("devpts", "/dev/pts", "devpts", "newinstance,ptmxmode=0666,mode=620,nosuid,noexec");
    }

    void WriteNames(PodLaunch launch, string ip)
    {
        WriteReadable("hostname", PodHostname.Of(launch) + "\n");
        WriteReadable("hosts", PodNames.Hosts(launch, ip));
        var resolver = PodNames.Resolver(launch) is { Length: > 0 } own ? own : PodNames.ReadResolver("/etc/resolv.conf");
        WriteReadable("resolv.conf", resolver ?? "");
    }

    /// <summary>A file of the container's own <c>/etc</c> that every user in it can read, whatever the node's umask.</summary>
    void WriteReadable(string name, string text)
    {
        File.WriteAllText($"{etc}/{name}", text);
        VolumeCalls.Chmod($"{etc}/{name}", ReadableFile);
    }

    static bool IsOwn(string path) => OwnFolders.Any(own => HiddenPaths.Below(path, own) is not null);

    /// <param name="propagation">
    /// Of a bind mount. It is private unless the manifest says otherwise: systemd makes the machine's mounts shared, and what is then
    /// mounted on top of a bind mount would appear on the machine too.
    /// </param>
    void Add(string source, string target, string type, string options, string propagation = "")
    {
        if (type == Bind) options += propagation.Length > 0 ? $",{propagation}" : ",rprivate";
        mounts.Add((JsonNode)ContainerConfig.Mount(source, target, type, options));
    }

    string At(string name) => Path.Combine(folder.Path, name);
}
