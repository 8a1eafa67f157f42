using System.Text;

namespace Gossip.Runtimes.Docker;

/// <summary>Tells a singleton's watchdog when the lease ends, and what to kill then. Thread-safe.</summary>
/// <remarks>
/// Three fields of 8 bytes: the start of the kernel's boot id, and the end in nanoseconds since that boot and since 1970. The last is
/// for an engine in a virtual machine. Container ids of 64 characters follow. Running watchdogs outlive an upgrade, so keep this format.
/// </remarks>
sealed class LeaseFile(string podFolder)
{
    const int IdLength = 64;
    const string BootIdPath = "/proc/sys/kernel/random/boot_id";

    static readonly byte[] BootId = File.Exists(BootIdPath) ? File.ReadAllBytes(BootIdPath)[..8] : new byte[8];

    readonly Dictionary<string, string> ids = new(StringComparer.Ordinal);
    TimeSpan endSinceBoot, endSinceEpoch;

    public string Folder { get; } = Path.Combine(podFolder, "lease");

    public bool IsHeld
    {
        get
        {
            lock (ids) return BootClock.SinceBoot() < endSinceBoot;
        }
    }

    public void Extend(Func<TimeSpan> left)
    {
        // The clocks are read first, so a pause here shortens the lease.
        var sinceBoot = BootClock.SinceBoot();
        var sinceEpoch = DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch;
        var remaining = left();
        lock (ids)
        {
            endSinceBoot = sinceBoot + remaining;
            endSinceEpoch = sinceEpoch + remaining;
        }
    }

    /// <param name="containers">Called under the lock, so that an older list never replaces a newer one.</param>
    public void Write(Func<DockerContainer[]> containers)
    {
        var path = Path.Combine(Folder, "lease");
        lock (ids)
        {
            // Earlier entries stay: a container whose start was cancelled may run all the same.
            foreach (var container in containers())
                ids[container.Name] = container.Id.Length == IdLength
                    ? container.Id
                    : throw new IOException($"the engine's container id '{container.Id}' does not have {IdLength} characters");
            byte[] contents =
            [
                .. BootId, .. Nanoseconds(endSinceBoot), .. Nanoseconds(endSinceEpoch),
                .. Encoding.ASCII.GetBytes(string.Concat(ids.Values)),
            ];
            OwnerOnly.Write(path + ".new", contents);
            File.Move(path + ".new", path, overwrite: true);
        }
    }

    static byte[] Nanoseconds(TimeSpan time) => BitConverter.GetBytes(time.Ticks * TimeSpan.NanosecondsPerTick);
}
