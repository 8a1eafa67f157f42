using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// An isolated pod's own piece of memory, as a file system: its <c>/dev/shm</c>, and for each container what it writes beside its
/// volumes. Who writes there pays for it from the memory it may have. It goes with the pod's folder.
/// </summary>
sealed class PodMemory(PodFolder folder)
{
    const int Readable = 0b111_101_101; // 755

    string Path => System.IO.Path.Combine(folder.Path, "memory");
    public string Shared => Path + "/shm";

    /// <summary>Where runc keeps what it has to know of a container.</summary>
    public string StateOf(string container) => $"{Path}/runc/{container}";

    public void Mount()
    {
        OwnerOnly.CreateFolder(Path);
        MemoryMounts.Mount(Path, 0b111_000_000, size: null);
        VolumeCalls.MakeFolder(Shared, 0b1_111_111_111); // 1777
    }

    /// <summary>An empty layer for a container; of the attempt before nothing stays.</summary>
    public Layer NewLayer(string container)
    {
        var path = LayerPath(container);
        var layer = new Layer(path + "/upper", path + "/work", path + "/empty", path + "/root");
        UnmountRoot(container);
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        foreach (var own in (ReadOnlySpan<string>)[layer.Work, layer.Empty, layer.Root]) OwnerOnly.CreateFolder(own);
        foreach (var seen in (ReadOnlySpan<string>)["", "/etc"]) VolumeCalls.MakeFolder(layer.Upper + seen, Readable); // / and /etc
        return layer;
    }

    /// <summary>Once runc has made the container, its root stays mounted in its own namespace and need not be on the machine.</summary>
    public void UnmountRoot(string container) => VolumeCalls.Unmount(RootOf(container));

    public string RootOf(string container) => LayerPath(container) + "/root";

    string LayerPath(string container) => $"{Path}/layers/{container}";

    /// <param name="Upper">What the container writes.</param>
    /// <param name="Work">Where the overlay works.</param>
    /// <param name="Empty">A folder that stays empty.</param>
    /// <param name="Root">Where the overlay is mounted while the container starts.</param>
    public readonly record struct Layer(string Upper, string Work, string Empty, string Root)
    {
        /// <summary>The machine's files with this layer on top. runc cannot do this: since 1.2.8 it rejects a mount on <c>/</c>.</summary>
        public void Mount() => VolumeCalls.MountOverlay(Root, $"lowerdir=/,upperdir={Upper},workdir={Work}");
    }
}
