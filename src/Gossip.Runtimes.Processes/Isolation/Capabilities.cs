using System.Collections.Frozen;
using System.Globalization;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>What root may do in a container (capabilities(7)), by their names in the OCI runtime specification.</summary>
static class Capabilities
{
    const string Prefix = "CAP_", Every = "ALL";

    /// <summary>By their numbers in the kernel.</summary>
    static readonly string[] ByNumber =
    [
        "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP", "LINUX_IMMUTABLE",
        "NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW", "IPC_LOCK", "IPC_OWNER", "SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT",
        "SYS_PTRACE", "SYS_PACCT", "SYS_ADMIN", "SYS_BOOT", "SYS_NICE", "SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD", "LEASE",
        "AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP", "MAC_OVERRIDE", "MAC_ADMIN", "SYSLOG", "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ",
        "PERFMON", "BPF", "CHECKPOINT_RESTORE",
    ];

    /// <summary>What container engines leave it, but for making device nodes.</summary>
    static readonly string[] Usual =
    [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP",
        "SETUID", "SYS_CHROOT",
    ];

    /// <summary>Those of the node: it cannot give more away.</summary>
    static readonly Lazy<FrozenSet<string>> own = new(() => ReadOwn().ToFrozenSet(StringComparer.Ordinal));

    /// <param name="isImage">It may also create device nodes, as with containerd. The cgroup keeps it from opening them.</param>
    /// <exception cref="IOException">The machine does not tell what the node may do.</exception>
    public static IReadOnlySet<string> Of(SecuritySettings security, bool isImage = false)
    {
        var (added, dropped) = (Names(security.AddCapabilities), Names(security.DropCapabilities));
        IEnumerable<string> kept = security.Privileged ? own.Value
            : added.Contains(Every) ? own.Value.Except(dropped)
            : dropped.Contains(Every) ? added
            : Usual.Concat(isImage ? ["MKNOD"] : []).Where(own.Value.Contains).Except(dropped).Union(added);
        return kept.Select(name => Prefix + name).ToFrozenSet(StringComparer.Ordinal);
    }

    static string[] Names(IEnumerable<string> given) => [.. given.Select(name => name.ToUpperInvariant())];

    static IEnumerable<string> ReadOwn()
    {
        const string Field = "CapEff:";
        var line = File.ReadLines("/proc/self/status").First(line => line.StartsWith(Field, StringComparison.Ordinal));
        var bits = ulong.Parse(line.AsSpan(Field.Length).Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return ByNumber.Where((_, number) => (bits >> number & 1) != 0);
    }
}
