using Gossip.Core.Ports;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// The disks that an engine fills. Its data directory has the logs, and in the classic store also the images and writable layers.
/// containerd's store keeps those under containerd's own root, which Docker's <c>data-root</c> does not move. Thread-safe.
/// </summary>
/// <param name="root">The pods' directory. It stands in for directories that are not on this machine.</param>
sealed class EngineDisks(DockerRuntimeOptions options, string root, Engine engine)
{
    const string SystemSocket = "/run/containerd/containerd.sock", SystemRoot = "/var/lib/containerd";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    volatile string[] ofImages = [], ofEngine = [];
    volatile EngineVersion? locatedFor;

    /// <summary>Asks the engine for its directories, once after each of its starts. If it is down, the last ones stay.</summary>
    public async Task LocateAsync(CancellationToken cancel)
    {
        if (!options.Endpoint.IsLoopback && options.Endpoint.Scheme != "unix") return;
        try
        {
            locatedFor = await Engine.WithTimeoutAsync(AskAsync, Timeout, null, cancel).ConfigureAwait(false);
        }
        catch (EngineFault)
        {
            // Its loss is reported elsewhere.
        }
    }

    /// <summary>The fullest of the disks on which removing an image frees space.</summary>
    public DiskRoom MeasureImages() =>
        Tightest(ofImages.Where(Directory.Exists).DefaultIfEmpty(root), options.MeasureDisk, disk => disk.Size.Value);

    /// <summary>Of all disks that pods need, the one that is closest to being low.</summary>
    public DiskRoom MeasureAll() => Tightest(ofEngine.Where(Directory.Exists).Append(root), DiskMeter.RoomOf, disk => disk.Least.Value);

    /// <summary>Whether a disk that has the containers' writable layers is low.</summary>
    public bool AreLayersLow => ofImages.Where(Directory.Exists).DefaultIfEmpty(root).Any(directory => DiskMeter.RoomOf(directory).IsLow);

    /// <summary>The disk that has the pods' own directories, and so their volumes.</summary>
    public DiskRoom MeasurePods() => DiskMeter.RoomOf(root);

    async Task<EngineVersion> AskAsync(CancellationToken cancel)
    {
        var version = await engine.VersionAsync(cancel).ConfigureAwait(false);
        if (ReferenceEquals(version, locatedFor)) return version;
        var info = await engine.InfoAsync(cancel).ConfigureAwait(false);
        var directories = await FindImagesAsync(info, cancel).ConfigureAwait(false);
        var data = info["DockerRootDir"].Text;
        ofImages = directories.Length > 0 ? directories : [data];
        ofEngine = [data, .. directories];
        return version;
    }

    /// <returns>Empty if the images are in the engine's data directory, as they also are with a containerd that Docker starts.</returns>
    static async Task<string[]> FindImagesAsync(EngineJson info, CancellationToken cancel)
    {
        if (!Array.Exists(info["DriverStatus"].Items, row => row.Has("io.containerd.snapshotter.v1"))) return [];
        var socket = info["Containerd"]["Address"].Text is { Length: > 0 } address ? address : SystemSocket;
        var found = await Containerd.FindDirectoriesAsync(socket, info["Driver"].Text, cancel).ConfigureAwait(false);
        var isSystemWide = socket is SystemSocket or $"/var{SystemSocket}" && Directory.Exists(SystemRoot);
        return found.Length == 0 && isSystemWide ? [SystemRoot] : found;
    }

    /// <summary>The disk with the least free space for its scale.</summary>
    static DiskRoom Tightest(IEnumerable<string> directories, Func<string, DiskRoom> measure, Func<DiskRoom, long> scaleOf)
    {
        DiskRoom tightest = default;
        var least = double.PositiveInfinity;
        foreach (var directory in directories)
        {
            var disk = measure(directory);
            var share = scaleOf(disk) == 0 ? double.MaxValue : (double)disk.Free.Value / scaleOf(disk);
            if (share >= least) continue;
            least = share;
            tightest = disk;
        }
        return tightest;
    }
}
