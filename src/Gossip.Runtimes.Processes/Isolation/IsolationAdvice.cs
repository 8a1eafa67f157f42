using Gossip.Core.Templates;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>What to do about a test container that failed. Advice is given only for a cause that the machine is seen to have.</summary>
static class IsolationAdvice
{
    public const string LoadOverlay = "The kernel has no overlayfs. Run `modprobe overlay`, and restart the node.";

    const string Privileged = "Start a container with --privileged";

    /// <inheritdoc cref="For" path="/returns"/>
    public static string? OfThisMachine() => For(
        Capabilities.Of(new SecuritySettings { Privileged = true }).Contains("CAP_SYS_ADMIN"),
        path => File.Exists(path) ? File.ReadAllText(path) : "");

    /// <param name="read">The text of a file of /proc; empty if there is none.</param>
    /// <returns>Whole sentences; null if no known cause applies.</returns>
    public static string? For(bool hasSysAdmin, Func<string, string> read)
    {
        if (!hasSysAdmin) return $"The node lacks CAP_SYS_ADMIN. {Privileged}, or remove CapabilityBoundingSet= from a systemd unit.";
        if (read("/proc/self/uid_map") is { Length: > 0 } users && !users.Contains("4294967295", StringComparison.Ordinal))
            return "The node is root only in a user namespace, as on a rootless engine. Run it as the machine's root.";
        var mounts = Array.ConvertAll(read("/proc/self/mounts").Split('\n'), line => line.Split(' '));
        if (HasReadOnlyCgroups(mounts))
        {
            // An engine makes all of /sys read-only, unless the container is privileged.
            var remedy = IsReadOnly(mounts, "/sys") ? Privileged : "Remove the read-only volume there from a container";
            return $"{CgroupTree.Root} is read-only. {remedy}, or remove ProtectControlGroups= from a systemd unit.";
        }
        return read("/proc/filesystems").Contains("\toverlay\n", StringComparison.Ordinal) ? null : LoadOverlay;
    }

    /// <summary>The tmpfs that holds the hierarchies of version 1 is read-only on most machines, which does no harm.</summary>
    static bool HasReadOnlyCgroups(string[][] mounts) => Array.Exists(mounts, mount => mount is [_, var path, "cgroup" or "cgroup2", ..]
        && path.StartsWith(CgroupTree.Root, StringComparison.Ordinal) && IsReadOnly(mounts, path));

    /// <summary>The last mount at a path covers those before it.</summary>
    static bool IsReadOnly(string[][] mounts, string path) =>
        Array.FindLast(mounts, mount => mount.Length > 3 && mount[1] == path) is { } top && top[3].Split(',').Contains("ro");
}
