using System.Text.Json.Nodes;
using Gossip.Core.Survival;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>
/// Which of the machine's files a service can change. An isolated pod writes to memory, while a unit expects to write to its machine, so
/// the machine's directories are mounted unless the unit asks for protection. The rest is read-only.
/// </summary>
sealed class ServiceFiles(Unit unit, UnitPod pod)
{
    static readonly string[] Homes = ["/home", "/root"], Data = ["/mnt", "/opt", "/run", "/srv", "/var"];

    static readonly string[] OfKernel = ["/dev", "/proc", "/sys"];

    /// <summary>A working directory in one of these holds a program or its settings, which each machine has.</summary>
    static readonly string[] OfPrograms = ["/bin", "/boot", "/etc", "/lib", "/lib64", "/nix", "/opt", "/sbin", "/snap", "/usr"];

    /// <summary>All that an isolated pod has.</summary>
    static readonly string[] PseudoDevices =
        ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty", "/dev/ptmx"];

    static readonly string[] ImpliedByIsolation =
    [
        "PrivateDevices", "PrivateIPC", "PrivateMounts", "ProtectClock", "ProtectControlGroups", "ProtectHostname", "ProtectKernelLogs",
        "ProtectKernelModules", "ProtectKernelTunables", "RemoveIPC", "PrivatePIDs",
    ];

    /// <summary>By their paths in the pod. A later one replaces an earlier one.</summary>
    readonly SortedDictionary<string, Mount> mounts = new(StringComparer.Ordinal);

    /// <summary>The settings of paths with the prefix <c>-</c>, which systemd skips if missing. By their paths in the pod.</summary>
    readonly Dictionary<string, UnitEntry> optional = [];

    /// <param name="Source">A path of the machine, or null for an empty directory.</param>
    sealed record Mount(string? Source, bool IsReadOnly = false);

    /// <summary>The paths of the machine that the unit names as its own to write.</summary>
    public List<string> Written { get; } = [];

    public void Apply()
    {
        var isDynamic = unit.IsTrue("DynamicUser");
        var readOnly = Paths("ReadOnlyPaths", "ReadOnlyDirectories");
        var system = unit.Choice("ProtectSystem", "no", "yes", "full", "strict");
        var home = unit.Choice("ProtectHome", "no", "yes", "read-only", "tmpfs");
        if (isDynamic || readOnly.Remove("/")) system = "strict";
        if (isDynamic && home == "no") home = "read-only";

        MountUsual(system, home, hasPrivateTmp: unit.Choice("PrivateTmp", "no", "yes", "disconnected") != "no" || isDynamic);
        if (!isDynamic && !unit.IsTrue("PrivateIPC") && !unit.IsTrue("RemoveIPC")) mounts["/dev/shm"] = new Mount("/dev/shm");
        // Outside the mounts, the root file system is read-only already.
        foreach (var path in readOnly.Where(path => !IsHidden(path)))
            if (mounts.Keys.Any(other => other == path || IsBelow(path, other) || IsBelow(other, path)))
                Replace(path, new Mount(path, IsReadOnly: true));
        foreach (var path in Paths("TemporaryFileSystem")) Replace(path, new Mount(null));
        foreach (var path in Paths("InaccessiblePaths", "InaccessibleDirectories")) Replace(path, new Mount(null, IsReadOnly: true));
        Written.AddRange([.. ServiceDirectories.ApplyTo(pod, unit), .. Paths("ReadWritePaths", "ReadWriteDirectories")]);
        foreach (var path in Written) mounts[path] = new Mount(path);
        Bind();
        // A directory that only these last settings mount may have a read-only part.
        foreach (var path in readOnly.Where(path => !mounts.ContainsKey(path)))
            if (mounts.LastOrDefault(parent => IsBelow(path, parent.Key)) is { Value: { Source: { } source, IsReadOnly: false } } above)
                mounts[path] = new Mount(source + path[above.Key.Length..], IsReadOnly: true);
        ProtectEmptyDirectories(home);

        // Otherwise a write outside the mounts would go to memory and be lost, where systemd rejects it.
        var isReadOnly = system != "no" || home == "read-only" || readOnly.Count > 0;
        if (isReadOnly) UnitPod.At(pod.Container, "securityContext")["readOnlyRootFilesystem"] = true;
        var isConfined = ImpliedByIsolation.Count(IsOn) > 0;
        if (LimitsDevices() || isConfined || isReadOnly || mounts.Any(each => !IsShared(each.Key, each.Value))) pod.RequireIsolation();
        // In a plain pod a mount is a link, and one below another would be made in the machine's own directory.
        foreach (var (path, mount) in mounts.Where(each => !IsImplied(each.Key, each.Value))) Add(path, mount);
        var protectsTheRest = system == "strict" || readOnly.Exists(path => !mounts.ContainsKey(path) && !IsHidden(path));
        if (!protectsTheRest) AddMachineRoot();
        if (WorkingDirectory() is { } directory && MayHoldData(directory, protectsTheRest)) Written.Add(directory);
    }

    /// <summary>Only the machine knows a user's home, so the usual place stands for it.</summary>
    string? WorkingDirectory()
    {
        string? Expanded(string key) =>
            unit.Last(key) is { } entry ? Specifiers.Expand(entry.Value, unit.Name, forRunner: true, out _) : null;

        var path = Expanded("WorkingDirectory")?.TrimStart('-');
        if (path == "~") path = Expanded("User") is { } user and not ("root" or "0") ? $"/home/{user}" : "/root";
        return path is null ? null : Normal(path);
    }

    bool MayHoldData(string path, bool protectsTheRest)
    {
        if (path == "/" || OfPrograms.Any(other => path == other || IsBelow(path, other))) return false;
        var nearest = mounts.LastOrDefault(parent => path == parent.Key || IsBelow(path, parent.Key));
        return nearest.Value is null ? !protectsTheRest : IsShared(nearest.Key, nearest.Value);
    }

    /// <summary>Newer releases of systemd have stronger forms of some settings, which a pod has too.</summary>
    bool IsOn(string key) => unit.Last(key)?.Value is "private" or "strict" || unit.IsTrue(key);

    void AddMachineRoot()
    {
        const string Name = "machine";
        UnitPod.Append(pod.Spec, "volumes", new JsonObject { ["name"] = Name, ["hostPath"] = new JsonObject { ["path"] = "/" } });
        pod.Annotations[PodRelations.MachineRootKey] = Name;
    }

    /// <summary>What is written to one would be lost.</summary>
    void ProtectEmptyDirectories(string home)
    {
        var temporary = unit.Words(unit.All("TemporaryFileSystem")).Select(each => each.Word.Split(':', ','))
            .Where(parts => parts.Contains("ro")).Select(parts => Normal(parts[0])).OfType<string>();
        foreach (var path in temporary.Concat(home is "yes" or "tmpfs" ? Homes : []))
            if (mounts.GetValueOrDefault(path) is { Source: null }) mounts[path] = new Mount(null, IsReadOnly: true);
    }

    /// <summary>Whether the nearest mount above it shows the same files in the same way.</summary>
    bool IsImplied(string path, Mount mount) =>
        mount.Source == path && mounts.LastOrDefault(parent => IsBelow(path, parent.Key)) is { Value: { } above } nearest
        && above == mount with { Source = nearest.Key };

    bool IsHidden(string path) => mounts.Any(each => each.Value.Source is null && (each.Key == path || IsBelow(path, each.Key)));

    void MountUsual(string system, string home, bool hasPrivateTmp)
    {
        // What is protected is mounted too, because the pod's own view of the machine lacks its sockets and some file systems.
        foreach (var path in Data) mounts[path] = new Mount(path, IsReadOnly: system == "strict");
        mounts["/usr"] = new Mount("/usr", IsReadOnly: system != "no");
        mounts["/etc"] = new Mount("/etc", IsReadOnly: system is "full" or "strict");
        foreach (var path in Homes)
            mounts[path] = home is "yes" or "tmpfs" ? new Mount(null) : new Mount(path, IsReadOnly: system == "strict" || home != "no");
        if (!hasPrivateTmp) mounts["/tmp"] = new Mount("/tmp", IsReadOnly: system == "strict");
        if (hasPrivateTmp) mounts["/var/tmp"] = new Mount(null);
    }

    void Bind()
    {
        List<string> logs = [];
        foreach (var (entry, word) in unit.Words(unit.All("BindPaths", "BindReadOnlyPaths")))
        {
            var parts = word.TrimStart('-').Split(':');
            if (parts.Length > 3 || Normal(parts[0]) is not { } source
                || Normal(parts[Math.Min(1, parts.Length - 1)]) is not { Length: > 1 } target)
                unit.Invalid(entry, word, "SOURCE or SOURCE:TARGET, with absolute paths");
            else if (source != "/dev/log")
            {
                mounts[target] = new Mount(source, IsReadOnly: entry.Key == "BindReadOnlyPaths");
                if (entry.Key == "BindPaths") Written.Add(source);
                if (word.StartsWith('-')) optional[target] = entry;
            }
            else if (target != source)
            {
                // For a service that logs from a chroot. The runner listens there, in a directory of the pod's own.
                if (target.LastIndexOf('/') == 0 || target.Any(char.IsWhiteSpace))
                    unit.Invalid(entry, word, "a socket in a directory below /, without spaces");
                else mounts[target[..target.LastIndexOf('/')]] = new Mount(null);
                logs.Add(target.Replace("%", "%%", StringComparison.Ordinal));
            }
        }
        pod.Set("Logs", logs.Count == 0 ? null : string.Join(' ', logs));
    }

    bool LimitsDevices()
    {
        var allowed = unit.All("DeviceAllow");
        foreach (var entry in allowed.Where(entry => !PseudoDevices.Contains(entry.Value.Split(' ')[0])))
            unit.Warn(entry, "names a device that an isolated pod does not have: to use it, write a manifest with a privileged container");
        return unit.Choice("DevicePolicy", "auto", "closed", "strict") != "auto" || allowed.Count > 0;
    }

    /// <summary>With all that is mounted below it.</summary>
    void Replace(string path, Mount mount)
    {
        foreach (var below in mounts.Where(each => IsBelow(each.Key, path) && each.Value.Source is not null).ToList())
            mounts.Remove(below.Key);
        mounts[path] = mount;
    }

    List<string> Paths(params string[] keys)
    {
        List<string> paths = [];
        foreach (var (entry, word) in unit.Words(unit.All(keys)))
        {
            var path = Normal(entry.Key == "TemporaryFileSystem" ? word.Split(':')[0] : word.TrimStart('-', '+'));
            if (path is null || path == "/" && !entry.Key.StartsWith("ReadOnly", StringComparison.Ordinal))
                unit.Invalid(entry, word, "an absolute path below /");
            else if (OfKernel.Any(own => path == own || IsBelow(path, own)) && path != "/dev/shm") ReportKernelPath(entry, path);
            else if (!paths.Contains(path))
            {
                paths.Add(path);
                if (word.StartsWith('-')) optional[path] = entry;
            }
        }
        return paths;
    }

    void ReportKernelPath(UnitEntry entry, string path)
    {
        const string Why = "an isolated pod has its own /dev, /proc and /sys";
        if (entry.Key.StartsWith("Inaccessible", StringComparison.Ordinal)) unit.Error(entry, $"cannot hide {path}: {Why}, so remove it");
        else if (entry.Key.StartsWith("ReadOnly", StringComparison.Ordinal)) pod.RequireIsolation();
        else unit.Warn(entry, $"has no effect for {path}: {Why}");
    }

    /// <summary>Null unless it is absolute, without dots. <c>/var/run</c> is a link to <c>/run</c> wherever systemd runs.</summary>
    public static string? Normal(string path) =>
        path == "/" ? path
        : path is not ['/', .. var rest] || !ServiceDirectories.IsNormal(rest) ? null
        : IsBelow($"{path}/", "/var/run") ? path["/var".Length..].TrimEnd('/')
        : path.TrimEnd('/');

    void Add(string path, Mount wanted)
    {
        if (optional.TryGetValue(path, out var entry) && !IsUsual(wanted.Source ?? path))
            unit.Warn(entry, $"may create {wanted.Source ?? path} as a directory on a machine that lacks it, despite the '-': "
                + "remove the path if the service does not need it");
        var name = Data.Concat(Homes).Append("/tmp").Contains(path) ? path[1..] : $"path-{ObjectMeta.HashOf(path)}";
        var mount = new JsonObject { ["name"] = name, ["mountPath"] = path };
        var volume = new JsonObject { ["name"] = name };
        if (wanted.IsReadOnly) mount["readOnly"] = true;
        if (wanted.Source is null) volume["emptyDir"] = new JsonObject();
        else
        {
            volume["hostPath"] = new JsonObject { ["path"] = wanted.Source };
            // Otherwise the pod would keep file systems mounted that the machine has unmounted.
            mount["mountPropagation"] = "HostToContainer";
        }
        UnitPod.Append(pod.Container, "volumeMounts", mount);
        UnitPod.Append(pod.Spec, "volumes", volume);
    }

    /// <summary>Whether every machine has it.</summary>
    public static bool IsUsual(string path) => PodStorage.UsualPaths.Contains(path);

    /// <summary>Whether a plain process has the same without any mount.</summary>
    static bool IsShared(string path, Mount mount) => mount == new Mount(path);

    static bool IsBelow(string path, string parent) => path.StartsWith($"{parent}/", StringComparison.Ordinal);
}
