using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>What is mounted on top of a container's image. runc resolves the destinations inside the image's root.</summary>
/// <param name="root">The mounted image.</param>
/// <param name="scratch">On disk, and deleted before the next attempt.</param>
/// <param name="staging">For mounts that are needed only until the container has started.</param>
sealed class ImageMounts(ProcessPod pod, ContainerSpec spec, OpenFile root, string scratch, string staging)
{
    /// <summary>Each is a copy of a part of the image.</summary>
    const int MaxDeclaredVolumes = 64;

    const string Inert = "nosuid,nodev,noexec";
    const int ReadableFile = 0b110_100_100; // 644

    static readonly string[] KernelPaths = ["/dev", "/proc", "/sys"];

    /// <summary>Pods that share a volume start together, and none may take a half-filled one for used.</summary>
    static readonly Lock Filling = new();

    readonly List<(string Target, JsonObject Mount)> mounts = [];

    PodTemplate Template => pod.Launch.Template;

    /// <param name="declared">The image's volumes.</param>
    /// <returns>As the OCI runtime specification has them.</returns>
    /// <exception cref="VolumeError">A mount has no source.</exception>
    public JsonArray Make(ImmutableArray<string> declared, string hostname)
    {
        pod.Volumes.RenewTmpfs(spec);
        var masks = pod.Volumes.MasksOf(spec);
        foreach (var mount in spec.Mounts.Where(mount => !HostDevices.IsDevice(Template, mount.Volume))) AddVolume(mount);
        mounts.AddRange(masks.Select(mask => (mask.Path, ContainerConfig.Mask(mask.Path, mask.IsFolder))));
        AddDeclared(declared);
        AddKernels();
        AddFile("/etc/hostname", hostname + "\n");
        AddFile("/etc/hosts", Template.HostNetwork ? PodNames.MachineHosts(pod.Launch) : PodNames.Hosts(pod.Launch, pod.Ip));
        AddFile("/etc/resolv.conf", PodNames.Resolver(pod.Launch) is { Length: > 0 } own ? own : PodNames.MachineResolver(pod.Launch));
        Bind(MessageFile.Make(pod.Folder.ContainerPath(spec.Name)), spec.MessagePath, isReadOnly: false);

        // The manifest's mount wins over another at the same path, and none may cover one below it.
        var ordered = mounts.DistinctBy(one => one.Target).OrderBy(one => one.Target.Count(letter => letter == '/'));
        return new JsonArray([.. ordered.Select(one => one.Mount)]);
    }

    /// <summary>The kernel's file systems, which every container has.</summary>
    /// <param name="sharedMemory">The source of <c>/dev/shm</c>; null to leave out all of <c>/dev</c>.</param>
    public static IEnumerable<JsonObject> Kernels(bool isPrivileged, string? sharedMemory)
    {
        var access = isPrivileged ? "" : ",ro";
        yield return ContainerConfig.Mount("proc", "/proc", "proc", Inert);
        yield return ContainerConfig.Mount("sysfs", "/sys", "sysfs", Inert + access);
        yield return ContainerConfig.Mount("cgroup", "/sys/fs/cgroup", "cgroup", Inert + access);
        if (sharedMemory is null) yield break;
        yield return ContainerConfig.Mount("tmpfs", "/dev", "tmpfs", "mode=755,size=64m,nosuid");
        yield return ContainerConfig.Mount("devpts", "/dev/pts", "devpts", "newinstance,ptmxmode=0666,mode=620,gid=5,nosuid,noexec");
        yield return ContainerConfig.Mount("mqueue", "/dev/mqueue", "mqueue", Inert);
        yield return ContainerConfig.Mount(sharedMemory, "/dev/shm", "bind", "rbind,rw,rprivate");
    }

    void AddKernels()
    {
        var hasMachineDevices = mounts.Exists(one => one.Target == "/dev"); // mount points would be created in the machine's
        var sharedMemory = Template.HostIpc ? "/dev/shm" : new PodMemory(pod.Folder).Shared;
        foreach (var mount in Kernels(spec.Security.Privileged, hasMachineDevices ? null : sharedMemory))
            mounts.Add(((string)mount["destination"]!, mount));
    }

    void AddVolume(VolumeMount mount)
    {
        var source = pod.Volumes.PinnedSource(mount, NextPath(staging));
        if (pod.Volumes.IsFilledFromImage(mount))
            lock (Filling) Fill(source, mount.Path);
        else if (!Path.Exists(source)) throw new VolumeError($"volume '{mount.Volume}': {source} does not exist on this node");
        Bind(source, mount.Path, pod.Volumes.IsReadOnly(mount), mount.Propagation);
    }

    /// <summary>One at or below a mount of the manifest is left out: it would hide the volume that is meant to keep the data.</summary>
    void AddDeclared(ImmutableArray<string> declared)
    {
        if (declared.Length > MaxDeclaredVolumes)
            throw new CreateError(CreateError.Failed, $"the image declares {declared.Length} volumes; the limit is {MaxDeclaredVolumes}");
        string[] taken = [.. KernelPaths, .. mounts.Select(one => one.Target)];
        foreach (var path in declared.Select(Normal).Distinct(StringComparer.Ordinal))
        {
            if (path == "/" || taken.Any(other => HiddenPaths.Below(path, other) is not null)) continue;
            using (var existing = root.Find(path))
                if (existing is { Type: not FileType.Directory }) continue;
            var directory = NextPath(scratch);
            if (ContainerAnnotations.KeepsImageVolumes(Template.Annotations))
                directory = ImageVolumes.DirectoryOf(pod.Folder, Template, spec, path);
            else VolumeCalls.MakeFolder(directory, PodVolumes.ReadableFolder);
            Fill(directory, path);
            Bind(directory, path, isReadOnly: false);
        }
    }

    void Fill(string volume, string path)
    {
        if (Directory.EnumerateFileSystemEntries(volume).Any()) return;
        using var from = root.Find(path);
        if (from is not { Type: FileType.Directory }) return;
        using var to = OpenFile.At(volume);
        TreeCopy.Copy(from, to);
    }

    void AddFile(string target, string text)
    {
        var path = NextPath(scratch);
        File.WriteAllText(path, text);
        VolumeCalls.Chmod(path, ReadableFile);
        Bind(path, target, spec.Security.ReadOnlyRoot && target != "/etc/hosts"); // as on the kubelet
    }

    void Bind(string source, string target, bool isReadOnly, string propagation = "") =>
        Add(source, target, "bind", $"rbind,{(isReadOnly ? "ro" : "rw")},{(propagation.Length > 0 ? propagation : "rprivate")}");

    void Add(string source, string target, string type, string options) =>
        mounts.Add((Normal(target), ContainerConfig.Mount(source, Normal(target), type, options)));

    string NextPath(string directory) => string.Create(CultureInfo.InvariantCulture, $"{directory}/mount-{mounts.Count}");

    static string Normal(string path) => path.Contains('\0')
        ? throw new CreateError(CreateError.Failed, "the path of a volume contains a zero byte")
        : Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, "/"));
}
