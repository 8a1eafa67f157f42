using System.Collections.Immutable;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Volumes;

/// <summary>A volume that cannot be had. Never leaves a runtime but as a report; the message names the volume.</summary>
sealed class VolumeError(string message) : Exception(message)
{
    /// <summary>See <see cref="PodFailed.LostVolume"/>.</summary>
    public string? LostVolume { get; init; }
}

/// <summary>
/// A pod's volumes on this machine: folders below the pod's own, or the host's paths. They live as long as the pod's
/// folder; <see cref="PodFolder.Delete"/> ends them.
/// </summary>
sealed class PodVolumes(PodFolder folder, PodTemplate template, PodPolicy policy)
{
    internal const int ReadableFolder = 0b111_101_101; // 755
    const int OpenFolder = 0b111_111_111; // 777: whoever a container runs as, the volume is its own
    const int ReadableFile = 0b110_100_100; // 644
    const int KeepsGroup = 0b010_000_000_000; // setgid: what is made in it belongs to its group too
    const int Sticky = 0b001_000_000_000; // as a new tmpfs is

    readonly HostPathMasks masks = new(template, policy);

    /// <summary>Only root can give files away.</summary>
    static bool SetsOwners => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess;

    /// <exception cref="VolumeError">One cannot be had on this node.</exception>
    public void Create(ImmutableArray<VolumeFiles> files)
    {
        masks.Check();
        foreach (var volume in template.Volumes) Guard(volume, () => Create(volume));
        Update(files);
    }

    /// <summary>Has these files in the volumes, for whoever looks from now on. Other volumes stay as they are.</summary>
    /// <exception cref="VolumeError">They cannot be written; what was there before is still there.</exception>
    public void Update(ImmutableArray<VolumeFiles> files)
    {
        foreach (var content in files)
            if (Find(content.Volume) is FilesVolume volume)
                Guard(volume, () => FileTree.Write(folder.VolumePath(volume.Name), content.Files, OwnersOf(volume)));
    }

    /// <summary>Empties the container's tmpfs volumes before it starts, so that it does not find the pid files of its last run.</summary>
    /// <exception cref="VolumeError">One cannot be mounted.</exception>
    public void RenewTmpfs(ContainerSpec container)
    {
        foreach (var mount in MemoryMounts.Possible ? container.Mounts : [])
            if (Find(mount.Volume) is EmptyDirVolume { InMemory: true } volume
                && VolumeOwner.Find(template.Annotations, VolumeOwner.TmpfsKey, volume.Name) is { } owner)
                Guard(volume, () =>
                {
                    var path = folder.VolumePath(volume.Name);
                    VolumeCalls.Unmount(path);
                    var isNoExec = ContainerAnnotations.Split(template.Annotations[VolumeOwner.NoExecKey]).Contains(volume.Name);
                    MemoryMounts.Mount(path, owner.Mode, volume.SizeLimit?.Value, isNoExec);
                    VolumeCalls.ChangeOwner(path, owner.User, owner.Group);
                });
    }

    /// <inheritdoc cref="HostPathMasks.Of"/>
    public List<(string Path, bool IsFolder)> MasksOf(ContainerSpec container, Func<VolumeMount, string>? source = null) =>
        masks.Of(container, source ?? Source);

    /// <summary>For masks.</summary>
    public string EmptyDirectory()
    {
        var path = Path.Combine(folder.Path, "empty");
        VolumeCalls.MakeFolder(path, ReadableFolder);
        return path;
    }

    /// <summary>A container as it starts: its mounts name their parts of volumes by its variables.</summary>
    public static ContainerSpec Expand(ContainerSpec container, ContainerStart start)
    {
        if (!container.Mounts.Any(mount => mount.IsExpanded)) return container;
        var variables = start.Environment.ToDictionary(variable => variable.Key, variable => variable.Value, StringComparer.Ordinal);
        return container with
        {
            Mounts = [.. container.Mounts.Select(mount =>
                mount.IsExpanded ? mount with { SubPath = Expansion.Expand(mount.SubPath, variables) } : mount)],
        };
    }

    /// <summary>Where a mount's part of a volume is on this machine.</summary>
    /// <remarks>
    /// Every link is followed here and the result must lie in the volume, since a container could plant a link to the host's files.
    /// </remarks>
    /// <exception cref="VolumeError">There is no such volume, or no such part of it.</exception>
    public string Source(VolumeMount mount)
    {
        var volume = Find(mount.Volume) ?? throw new VolumeError($"the pod has no volume '{mount.Volume}'");
        var whole = volume switch
        {
            HostPathVolume host => host.Path,
            ClaimVolume claim => FilesOf(claim),
            _ => folder.VolumePath(volume.Name),
        };
        if (volume is ClaimVolume && !Directory.Exists(whole)) throw Lost(volume, whole); // an engine would create it, empty
        if (volume is HostPathVolume { Type: "", MustExist: false }) TryCreateHostPath(whole);
        if (mount.SubPath.Length == 0) return whole;
        var part = Path.Combine(whole, mount.SubPath);
        if (VolumeCalls.Resolve(part) is null && volume is FilesVolume) return AbsentKey(volume);
        if (VolumeCalls.Resolve(part) is null && volume is not FilesVolume) Guard(volume, () => CreatePart(whole, mount.SubPath));

        if (volume is FilesVolume && Directory.Exists(part)) Guard(volume, () => FileTree.KeepCurrent(whole));
        var (root, found) = (VolumeCalls.Resolve(whole), VolumeCalls.Resolve(part));
        if (found is null) throw new VolumeError($"volume '{volume.Name}' has no '{mount.SubPath}'");
        return root is not null && HiddenPaths.Below(found, root) is not null
            ? found
            : throw new VolumeError($"'{mount.SubPath}' leads out of volume '{volume.Name}'");
    }

    /// <summary>
    /// Like <see cref="Source"/>, but a subPath is mounted at <paramref name="pin"/> if the node is root. Otherwise a running container
    /// could replace it with a link to the machine's files before the runtime has used it.
    /// </summary>
    /// <inheritdoc cref="Source" path="/exception"/>
    public string PinnedSource(VolumeMount mount, string pin)
    {
        var source = Source(mount);
        if (mount.SubPath.Length == 0 || !MemoryMounts.Possible || Find(mount.Volume) is not ({ } volume and not FilesVolume))
            return source;
        Guard(volume, () =>
        {
            var whole = VolumeCalls.RealPath(Source(mount with { SubPath = "" }));
            using var root = OpenFile.At(whole);
            using var part = root.Find(Path.GetRelativePath(whole, source))
                ?? throw new VolumeError($"volume '{mount.Volume}' has no '{mount.SubPath}'");
            VolumeCalls.Unbind(pin); // of the container's last start
            OwnerOnly.CreateFolder(part.Type == FileType.Directory ? pin : Path.GetDirectoryName(pin)!);
            if (part.Type != FileType.Directory && !File.Exists(pin)) OwnerOnly.Write(pin, "");
            VolumeCalls.Bind(part.Path, pin);
        });
        return pin;
    }

    /// <summary>For a runtime that needs the pin until the pod is removed.</summary>
    public string PinPath(ContainerSpec container, int mount) => PinPath(FormattableString.Invariant($"{container.Name}.{mount}"));

    public string PinPath(string name) => Path.Combine(folder.Path, "subpaths", name);

    /// <summary>Files are the cluster's to change, not the containers'.</summary>
    public bool IsReadOnly(VolumeMount mount) => mount.ReadOnly || Find(mount.Volume) is FilesVolume or { ReadOnly: true };

    /// <summary>Whether the volume, while it is empty, gets the files that the image has at the mount's path.</summary>
    public bool IsFilledFromImage(VolumeMount mount) =>
        mount.SubPath.Length == 0 && Find(mount.Volume) is (ClaimVolume or EmptyDirVolume) and { ReadOnly: false }
        && (template.Annotations[AnnotationReader.FillVolumes] ?? "").Split(',', StringSplitOptions.TrimEntries).Contains(mount.Volume);

    /// <summary>A claim that is not held to its size has the figures of the file system that its directory is in.</summary>
    public ImmutableArray<ClaimStatistics> MeasureClaims()
    {
        var measured = ImmutableArray.CreateBuilder<ClaimStatistics>();
        foreach (var claim in template.Volumes.OfType<ClaimVolume>())
            try
            {
                var drive = new DriveInfo(FilesOf(claim));
                var name = claim.Claim.Split('/', '_')[1]; // NAMESPACE/NAME or NAMESPACE/NAME_UID
                measured.Add(new ClaimStatistics(name, drive.TotalSize, drive.TotalSize - drive.TotalFreeSpace, drive.AvailableFreeSpace));
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // The pod is being removed, or the claim's files are lost.
            }
        return measured.DrainToImmutable();
    }

    /// <summary>The bytes in its emptyDirs in memory.</summary>
    public long MeasureMemory() => template.Volumes.OfType<EmptyDirVolume>().Where(volume => volume.InMemory)
        .Sum(volume => MemoryMounts.UsedIn(folder.VolumePath(volume.Name)));

    void Create(Volume volume)
    {
        if (volume is HostPathVolume host)
        {
            if (host.MustExist && !Path.Exists(host.Path)) throw Lost(host, host.Path);
            if (HostDevices.IsDevice(template, host.Name)) HostDevices.Check(host);
            CheckHostPath(host);
            if (host.IsLocalVolume) GiveToGroup(host, host.Path);
            return;
        }
        if (!PodFolder.IsName(volume.Name)) throw new VolumeError($"'{volume.Name}' is not a valid volume name");
        var path = folder.VolumePath(volume.Name);

        // A suspended pod has both. Its own files stay as it left them, and the cluster's may not have reached the disk.
        if (volume is EmptyDirVolume { InMemory: false } && Directory.Exists(path)) return;
        if (volume is FilesVolume) Directories.Delete(path);
        OwnerOnly.CreateFolder(path);
        if (volume is ClaimVolume claim)
        {
            if (claim.MustExist && !LocalClaimExists(claim)) throw Lost(claim, folder.ClaimPath(claim.Claim));
            var isBounded = ClaimImages.Possible && claim.Size.Value > 0 && !Directory.Exists(folder.ClaimPath(claim.Claim))
                && ClaimImages.Fits(ImageOf(claim));
            if (isBounded || File.Exists(ImageOf(claim))) ClaimImages.Mount(ImageOf(claim), claim.Size, path);
            CreateClaim(FilesOf(claim));
            GiveToGroup(claim, FilesOf(claim));
            return;
        }
        if (volume is NfsVolume share)
        {
            NetworkMounts.Mount(share, path); // whose files they are says the server
            return;
        }
        var mode = ModeOf(volume);
        if (volume is EmptyDirVolume { InMemory: true } memory) MemoryMounts.Mount(path, mode, MemoryMounts.SizeOf(memory, template));
        if (volume is FilesVolume { InMemory: true }) MemoryMounts.Mount(path, mode, size: null);
        if (template.FsGroup is { } group)
        {
            VolumeCalls.ChangeGroup(path, group);
            mode |= KeepsGroup;
        }
        VolumeCalls.Chmod(path, mode);
    }

    static int ModeOf(Volume volume) => volume switch
    {
        EmptyDirVolume { InMemory: true } or FilesVolume { InMemory: true } or FilesVolume { IsProjected: true } => OpenFolder | Sticky,
        _ => OpenFolder,
    };

    FileOwners OwnersOf(FilesVolume volume)
    {
        if (!SetsOwners) return new FileOwners(template.FsGroup, ReadableFolder, [], null);
        var users = template.InitContainers.Concat(template.Containers).Select(container => container.Security.RunAsUser).Distinct();
        var user = users.ToList() is [var only] ? only : null;
        // A token is private as soon as the pod says who is to read it.
        var tokens = user is null && template.FsGroup is null ? [] : volume.Sources.OfType<TokenSource>().Select(token => token.Path);
        return new FileOwners(template.FsGroup, ReadableFolder | (template.FsGroup is null ? 0 : KeepsGroup), [.. tokens], user)
        {
            OfFiles = VolumeOwner.Find(template.Annotations, VolumeOwner.FilesKey, volume.Name),
        };
    }

    void GiveToGroup(Volume volume, string path)
    {
        if (SetsOwners && !volume.ReadOnly && template.FsGroup is { } group)
            VolumeOwnership.GiveToGroup(path, group, template.ChangesGroupOnRootMismatch);
    }

    /// <summary>The kubelet mounts an empty directory, so a pod starts without an optional key.</summary>
    string AbsentKey(Volume volume)
    {
        var path = folder.VolumePath($"{volume.Name}.absent");
        Guard(volume, () =>
        {
            VolumeCalls.MakeFolder(path, ModeOf(volume) | (template.FsGroup is null ? 0 : KeepsGroup));
            if (template.FsGroup is { } group) VolumeCalls.ChangeGroup(path, group);
        });
        return path;
    }

    static void TryCreateHostPath(string path)
    {
        try
        {
            CreateHostPath(path);
        }
        catch (Exception denied) when (denied is IOException or UnauthorizedAccessException)
        {
            // A plain process can do without it, and the other runtimes report that it is missing.
        }
    }

    /// <summary>With its parents, and whatever the node's umask.</summary>
    static void CreateHostPath(string path)
    {
        if (Path.Exists(path)) return;
        CreateHostPath(Path.GetDirectoryName(path)!);
        VolumeCalls.MakeFolder(path, ReadableFolder);
    }

    bool LocalClaimExists(ClaimVolume claim) => Directory.Exists(folder.ClaimPath(claim.Claim)) || File.Exists(ImageOf(claim));

    static VolumeError Lost(Volume volume, string path) =>
        new($"the files of volume '{volume.Name}' are gone: restore them, or delete and recreate its claim. They were in {path}")
        {
            LostVolume = volume.Name,
        };

    string ImageOf(ClaimVolume claim) => folder.ClaimPath(claim.Claim) + LocalClaims.ImageEnding;

    /// <summary>In an image they have a folder beside <c>lost+found</c>: databases refuse to begin in one that is not empty.</summary>
    string FilesOf(ClaimVolume claim) =>
        File.Exists(ImageOf(claim)) ? Path.Combine(folder.VolumePath(claim.Name), "files") : folder.ClaimPath(claim.Claim);

    /// <summary>Made once; it stays as pods leave it.</summary>
    void CreateClaim(string path)
    {
        if (Directory.Exists(path)) return;
        OwnerOnly.CreateFolder(path);
        if (template.FsGroup is { } group) VolumeCalls.ChangeGroup(path, group);
        VolumeCalls.Chmod(path, OpenFolder);
    }

    static void CheckHostPath(HostPathVolume volume)
    {
        var path = volume.Path;
        switch (volume.Type)
        {
            case "DirectoryOrCreate" when !Path.Exists(path):
                CreateHostPath(path);
                return;
            case "FileOrCreate" when !File.Exists(path):
                File.WriteAllBytes(path, []);
                VolumeCalls.Chmod(path, ReadableFile);
                return;
            case "Directory" or "DirectoryOrCreate" when !Directory.Exists(path):
                throw new VolumeError($"hostPath type check failed: {path} is not a directory");
            case "File" or "FileOrCreate" or "Socket" or "CharDevice" or "BlockDevice" when !File.Exists(path):
                throw new VolumeError($"hostPath type check failed: {path} is not a file");
        }
    }

    /// <summary>Step by step, each inside the volume: a link on the way must not lead the creation out of it.</summary>
    static void CreatePart(string whole, string part)
    {
        var root = VolumeCalls.Resolve(whole) ?? throw new VolumeError($"{whole} does not exist");
        var path = root;
        foreach (var name in part.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            path = Path.Combine(path, name);
            if (VolumeCalls.Resolve(path) is null)
            {
                if (OperatingSystem.IsLinux()) VolumeOwnership.CreateDirectory(root, path);
                else VolumeCalls.MakeFolder(path, OpenFolder);
            }
            path = VolumeCalls.Resolve(path)!;
            if (HiddenPaths.Below(path, root) is null) return; // refused by the one who asked
        }
    }

    Volume? Find(string name) => template.Volumes.FirstOrDefault(volume => string.Equals(volume.Name, name, StringComparison.Ordinal));

    static void Guard(Volume volume, Action action)
    {
        try
        {
            action();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new VolumeError($"volume '{volume.Name}': {fault.Message}");
        }
    }
}
