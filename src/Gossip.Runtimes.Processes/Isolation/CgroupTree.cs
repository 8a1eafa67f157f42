using System.Collections.Immutable;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// Where this machine keeps its control groups, in both of their versions: one tree for everything (v2), or one for each
/// controller (v1), perhaps beside one without (hybrid). Below each stands <c>gossip/NODE/POD/CONTAINER</c>.
/// </summary>
/// <param name="folders">
/// The node's own folder by controller; in version 2 the same for all. A hierarchy that nothing is read of is there by its path: runc
/// confines a container in every one.
/// </param>
sealed class CgroupTree(bool isUnified, string node, ImmutableSortedDictionary<string, string> folders)
{
    public const string Root = "/sys/fs/cgroup";

    /// <summary>Those that enforce a limit. Any may be missing, which costs only its limit.</summary>
    public static readonly string[] Limiting = ["cpu", "memory", "pids"];

    /// <summary>Version 1 hierarchies that runc puts a container in, in the order in which we look there for its processes.</summary>
    static readonly string[] Known = ["pids", "devices", "freezer", "cpu", "cpuacct", "memory"];

    readonly Lock weightGate = new();

    public bool IsUnified => isUnified;

    /// <summary>The key of the hierarchy in which a group's processes are listed.</summary>
    public string Membership => isUnified ? Root : Known.First(Has);

    public bool Has(string controller) => folders.ContainsKey(controller);

    /// <param name="mounts">As /proc/self/mounts has it.</param>
    /// <param name="node">A name that no other node of this machine has.</param>
    /// <param name="read">Reads a file; by default from the machine.</param>
    /// <returns>Null if the machine has no cgroups that runc could use.</returns>
    public static CgroupTree? Find(string mounts, string node, Func<string, string>? read = null)
    {
        var found = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        var isUnified = false;
        foreach (var line in mounts.Split('\n'))
        {
            if (line.Split(' ') is not [_, var path, var type, var options, ..]) continue;
            if (path == Root) // runc goes by the last mount there, which covers all before it
            {
                found.Clear();
                isUnified = type == "cgroup2";
            }
            if (isUnified || type is not ("cgroup" or "cgroup2") || !path.StartsWith(Root, StringComparison.Ordinal)) continue;
            found.TryAdd(path, $"{path}/gossip/{node}");
            foreach (var controller in Known.Intersect(options.Split(','), StringComparer.Ordinal))
                found.TryAdd(controller, $"{path}/gossip/{node}");
        }
        if (!isUnified) return Known.Any(found.ContainsKey) ? new CgroupTree(false, node, found.ToImmutable()) : null;
        var offered = (read ?? File.ReadAllText)($"{Root}/cgroup.controllers").Split([' ', '\n']);
        foreach (var key in Limiting.Intersect(offered, StringComparer.Ordinal).Append(Root)) found[key] = $"{Root}/gossip/{node}";
        return new CgroupTree(true, node, found.ToImmutable());
    }

    /// <param name="name">The pod's, or the pod's and the container's, with <c>/</c> between.</param>
    public Cgroup Group(string name) => new(this, name);

    /// <summary>Of a group, below the root of each hierarchy.</summary>
    public string PathOf(string name) => $"/gossip/{node}/{name}";

    public string Folder(string controller, string name) => $"{folders[controller]}/{name}";

    /// <summary>Each folder once.</summary>
    public IEnumerable<string> Folders(string name) => folders.Values.Distinct(StringComparer.Ordinal).Select(folder => $"{folder}/{name}");

    /// <summary>The names of all pods that have a group.</summary>
    public IEnumerable<string> Pods() => folders.Values.Distinct(StringComparer.Ordinal).Where(Directory.Exists)
        .SelectMany(Directory.EnumerateDirectories).Select(path => Path.GetFileName(path)).Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal);

    /// <summary>The process and OCI runtimes each have a tree. This makes requests count between the pods of the two.</summary>
    public void UpdateWeight()
    {
        try
        {
            lock (weightGate) Group(".").SumWeights();
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // The last pod has just ended, and the tree was removed.
        }
    }

    /// <summary>The node's folders, and those that it shares with other nodes, where nothing is in them.</summary>
    public void RemoveEmpty()
    {
        foreach (var folder in folders.Values.Distinct(StringComparer.Ordinal))
            if (Libc.RemoveFolder(folder)) Libc.RemoveFolder(Path.GetDirectoryName(folder)!);
    }

    /// <summary>In version 2 a group's children have only the controllers that the group passes on.</summary>
    public void PassOn(string name)
    {
        if (!isUnified || string.Join(' ', Limiting.Where(Has).Select(one => $"+{one}")) is not { Length: > 0 } controllers) return;
        var own = folders[Root];
        CgroupRoot.Enable(controllers);
        var above = new List<string> { Path.GetDirectoryName(own)!, own };
        foreach (var part in name.Split('/')[..^1]) above.Add($"{above[^1]}/{part}");
        foreach (var folder in above) File.WriteAllText($"{folder}/cgroup.subtree_control", controllers);
    }
}
