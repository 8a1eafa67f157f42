namespace Gossip.Volumes.Replication;

/// <summary>What a machine needs for replicated volumes.</summary>
static class ReplicaPrograms
{
    public const string Qemu = "qemu-storage-daemon", QemuIo = "qemu-io", NbdFuse = "nbdfuse";

    public const string Install = "On Debian or Ubuntu: apt-get install qemu-system-common qemu-utils libnbd-bin";

    static readonly string[] Programs = [Qemu, QemuIo, NbdFuse, "mkfs.ext4", "losetup", "setsid"];
    static readonly string[] Devices = ["/dev/fuse", "/dev/loop-control"];

    public static string[] Missing() => !OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess
        ? ["root on Linux"]
        : [.. Programs.Where(program => InstalledPrograms.Find(program) is null), .. Devices.Where(device => !File.Exists(device))];
}
