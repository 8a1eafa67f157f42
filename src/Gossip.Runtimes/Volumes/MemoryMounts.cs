using Gossip.Core.Templates;

namespace Gossip.Runtimes.Volumes;

/// <summary>
/// Volumes that live in memory. Mounting a tmpfs needs root; without it such a volume is an ordinary folder, which
/// keeps what a pod needs and loses only that its content never reaches a disk.
/// </summary>
static class MemoryMounts
{
    public static bool Possible { get; } = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess;

    /// <param name="size">Bytes; null for the kernel's own bound, half of the machine's memory.</param>
    public static void Mount(string folder, int mode, long? size, bool isNoExec = false)
    {
        if (!Possible) return;
        var bound = size is { } most ? FormattableString.Invariant($",size={most}") : "";
        VolumeCalls.MountMemory(folder, $"mode={Convert.ToString(mode, 8)}{bound}", isNoExec);
    }

    /// <summary>No more than the pod's memory limit, as in Kubernetes. Null if nothing limits it.</summary>
    public static long? SizeOf(EmptyDirVolume volume, PodTemplate pod) =>
        volume.SizeLimit?.Value is > 0 and var size ? Math.Min(size, pod.MemoryLimit ?? size) : pod.MemoryLimit;

    /// <summary>0 if the folder is no tmpfs of its own, or is gone.</summary>
    public static long UsedIn(string folder)
    {
        try
        {
            if (!Possible || new DriveInfo(folder) is not { DriveType: DriveType.Ram } drive) return 0;
            return drive.TotalSize - drive.TotalFreeSpace;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Takes away every mount below a folder, so that the folder can be removed.</summary>
    /// <param name="everywhere">Also in the mount namespaces that other programs have copied from this one meanwhile.</param>
    /// <returns>False when one is still there.</returns>
    public static bool UnmountBelow(string folder, bool everywhere = false)
    {
        if (!Possible) return true;
        var real = VolumeCalls.RealPath(folder);
        var paths = MountTable.ReadBelow(real);
        // Later mounts may be inside earlier ones.
        paths.Reverse();
        paths.ForEach(VolumeCalls.Unmount);
        if (paths.Count > 0 && MountTable.ReadBelow(real).Count > 0) return false;
        if (everywhere) paths.ForEach(RemoveMountPoint);
        return true;
    }

    /// <summary>Linux then detaches whatever is mounted on it in any namespace.</summary>
    static void RemoveMountPoint(string path)
    {
        try
        {
            if (Directory.Exists(path)) Directory.Delete(path, recursive: false);
            else if (new FileInfo(path) is { Exists: true, Length: 0 } file) file.Delete();
        }
        catch (Exception kept) when (kept is IOException or UnauthorizedAccessException)
        {
            // It has files of its own.
        }
    }
}
