using static Gossip.Formats.Units.SeccompProgram;

namespace Gossip.Formats.Units;

/// <summary>The settings that systemd.exec(5) enforces with a filter of system calls.</summary>
sealed class ServiceCallFilter(Unit unit)
{
    const uint NotPermitted = 1, NotImplemented = 38, FamilyNotSupported = 97, AllBits = uint.MaxValue;

    /// <summary>In the order of their numbers, from 1.</summary>
    static readonly string[] Errors = ("EPERM ENOENT ESRCH EINTR EIO ENXIO E2BIG ENOEXEC EBADF ECHILD EAGAIN ENOMEM EACCES EFAULT ENOTBLK "
        + "EBUSY EEXIST EXDEV ENODEV ENOTDIR EISDIR EINVAL ENFILE EMFILE ENOTTY ETXTBSY EFBIG ENOSPC ESPIPE EROFS EMLINK EPIPE EDOM ERANGE "
        + "EDEADLK ENAMETOOLONG ENOLCK ENOSYS").Split(' ');

    /// <summary>In the order of their numbers, from 0.</summary>
    static readonly string[] Families = ("UNSPEC UNIX INET AX25 IPX APPLETALK NETROM BRIDGE ATMPVC X25 INET6 ROSE DECNET NETBEUI SECURITY "
        + "KEY NETLINK PACKET ASH ECONET ATMSVC RDS SNA IRDA PPPOX WANPIPE LLC IB MPLS CAN TIPC BLUETOOTH IUCV RXRPC ISDN PHONET "
        + "IEEE802154 CAIF ALG NFC VSOCK KCM QIPCRTR SMC XDP MCTP").Split(' ');

    /// <summary>With their flags for clone(2).</summary>
    static readonly Dictionary<string, uint> Namespaces = new(StringComparer.Ordinal)
    {
        ["time"] = 0x80,
        ["mnt"] = 0x2_0000,
        ["cgroup"] = 0x200_0000,
        ["uts"] = 0x400_0000,
        ["ipc"] = 0x800_0000,
        ["user"] = 0x1000_0000,
        ["pid"] = 0x2000_0000,
        ["net"] = 0x4000_0000,
    };

    readonly SeccompProgram program = new();

    /// <summary>In hexadecimal. Null if the unit restricts no call.</summary>
    public string? Compile()
    {
        FilterCalls();
        RestrictFamilies();
        RestrictNamespaces();
        if (unit.IsTrue("MemoryDenyWriteExecute")) DenyWriteExecute();
        if (unit.IsTrue("RestrictSUIDSGID")) RestrictSetId();
        if (unit.IsTrue("RestrictRealtime")) RestrictRealtime();
        // Zero is Linux's own personality, and all bits only read it.
        if (unit.IsTrue("LockPersonality")) program.Deny("personality", NotPermitted, Not(0, 0), Not(0, AllBits));
        return program.IsEmpty && unit.Last("SystemCallArchitectures") is null ? null : program.ToHex();
    }

    static Test Not(uint argument, uint value) => new(argument, AllBits, value, IsEqual: false);

    static Test Has(uint argument, uint bits) => new(argument, bits, bits);

    static Test HasAny(uint argument, uint bits) => new(argument, bits, 0, IsEqual: false);

    /// <summary>The first assignment decides whether calls are allowed by default, and later ones add or remove some.</summary>
    void FilterCalls()
    {
        var denial = unit.Value(unit.Last("SystemCallErrorNumber"), ActionOf, "kill, a number, or a name such as EPERM") ?? Kill;
        var lists = unit.Lists("SystemCallFilter");
        if (lists is [{ IsInverted: false }, ..])
        {
            program.Default = denial;
            program.Unknown = Errno | NotImplemented;
            foreach (var call in SystemCalls.Expand("@default")!) program.Actions[call] = Allow;
        }
        foreach (var (entry, isInverted, words) in lists)
        {
            foreach (var word in words)
            {
                var parts = word.Split(':', 2);
                var action = !isInverted ? Allow : parts is [_, var error] ? ActionOf(error) : denial;
                if (SystemCalls.Expand(parts[0]) is not { } calls || action is null)
                    unit.Invalid(entry, word, "a system call or a set such as @system-service, with an optional :ERRNO");
                else foreach (var call in calls) program.Actions[call] = action.Value;
                if (isInverted && word[0] != '@' && !SystemCalls.All.Contains(parts[0]))
                    unit.Warn(entry, $"names {parts[0]}, which is no system call of x86-64 or arm64");
            }
        }
    }

    static uint? ActionOf(string text) => text == "kill" ? Kill
        : text is "EOPNOTSUPP" or "ENOTSUP" ? Errno | 95
        : Array.IndexOf(Errors, text) is >= 0 and var index ? Errno | (uint)(index + 1)
        : Errno | (uint?)UnitValues.Integer(text, 0, 4095);

    void RestrictFamilies()
    {
        var lists = unit.Lists("RestrictAddressFamilies");
        if (lists.Count == 0) return;
        var isDenyList = lists[0].IsInverted;
        SortedSet<uint> listed = [];
        foreach (var (entry, isInverted, words) in lists)
        {
            foreach (var word in words.Where(word => word != "none"))
            {
                var name = word switch { "AF_LOCAL" => "AF_UNIX", "AF_ROUTE" => "AF_NETLINK", _ => word.ToUpperInvariant() };
                var family = Array.FindIndex(Families, each => name == $"AF_{each}");
                if (family < 0) unit.Invalid(entry, word, "an address family such as AF_INET");
                else if (isInverted == isDenyList) listed.Add((uint)family);
                else listed.Remove((uint)family);
            }
        }
        if (!isDenyList) program.Deny("socket", FamilyNotSupported, [.. listed.Select(family => Not(0, family))]);
        else foreach (var family in listed) program.Deny("socket", FamilyNotSupported, new Test(0, AllBits, family));
    }

    void RestrictNamespaces()
    {
        var all = Namespaces.Values.Aggregate((one, other) => one | other);
        uint? allowed = null;
        foreach (var (entry, isInverted, words) in unit.Lists("RestrictNamespaces"))
        {
            if (UnitValues.Boolean(entry.Value) is { } restricts)
            {
                allowed = restricts ? 0 : all;
                continue;
            }
            foreach (var word in words.Except(Namespaces.Keys)) unit.Invalid(entry, word, $"one of {string.Join(", ", Namespaces.Keys)}");
            var named = words.Aggregate(0u, (flags, word) => flags | Namespaces.GetValueOrDefault(word));
            allowed = isInverted ? (allowed ?? all) & ~named : (allowed ?? 0) | named;
        }
        var denied = all & ~(allowed ?? all);
        if (denied == 0) return;
        program.Deny("unshare", NotPermitted, HasAny(0, denied));
        // For clone, the flag of time is a part of the exit signal.
        program.Deny("clone", NotPermitted, HasAny(0, denied & ~Namespaces["time"]));
        program.Deny("setns", NotPermitted, HasAny(1, denied));
        program.Deny("setns", NotPermitted, new Test(1, AllBits, 0));
        // A filter cannot read its flags. Programs then fall back to clone.
        program.Deny("clone3", NotImplemented);
    }

    void DenyWriteExecute()
    {
        const uint Write = 2, Execute = 4, SharedExecute = 0x8000;
        program.Deny("mmap", NotPermitted, Has(2, Write | Execute));
        program.Deny("mprotect", NotPermitted, Has(2, Execute));
        program.Deny("pkey_mprotect", NotPermitted, Has(2, Execute));
        program.Deny("shmat", NotPermitted, Has(2, SharedExecute));
    }

    void RestrictSetId()
    {
        const uint SetId = 0b110_000_000_000, Create = 0x40;
        foreach (var call in (string[])["chmod", "fchmod", "mkdir", "mknod", "creat"]) program.Deny(call, NotPermitted, HasAny(1, SetId));
        foreach (var call in (string[])["fchmodat", "fchmodat2", "mkdirat", "mknodat"]) program.Deny(call, NotPermitted, HasAny(2, SetId));
        program.Deny("open", NotPermitted, Has(1, Create), HasAny(2, SetId));
        program.Deny("openat", NotPermitted, Has(2, Create), HasAny(3, SetId));
        // A filter cannot read its mode. Programs then fall back to openat.
        program.Deny("openat2", NotImplemented);
    }

    void RestrictRealtime()
    {
        const uint Other = 0, Batch = 3, Idle = 5, ResetOnFork = 0x4000_0000;
        program.Deny(
            "sched_setscheduler", NotPermitted,
            [.. ((uint[])[Other, Batch, Idle]).Select(policy => new Test(1, ~ResetOnFork, policy, IsEqual: false))]);
        program.Deny("sched_setattr", NotPermitted);
    }
}
