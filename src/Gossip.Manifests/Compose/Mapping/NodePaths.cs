using Gossip.Core.Survival;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>
/// A service that keeps files in a path of its node must stay on that node. It gets an empty claim for the path, which it does not
/// mount, because a claim already stays where it was first used and takes its pods there.
/// </summary>
sealed class NodePaths(Target target, IEnumerable<(Service Service, Mount Mount)> all)
{
    static readonly string[] MachinePaths = PodStorage.MachinePaths;

    /// <summary>What a service reads from these is also its own node's.</summary>
    static readonly string[] SystemPaths = ["/etc", "/usr", "/lib", "/lib64", "/bin", "/sbin", "/boot", "/var/lib/docker"];

    readonly List<(Service Service, string Path)> tied = [.. all.Where(each => Ties(each.Service, each.Mount))
        .Select(each => (each.Service, each.Mount.NodePath!.TrimEnd('/')))];

    public static bool IsData(Mount mount) =>
        mount is { IsReadOnly: false, NodePath: { } path } && !MachinePaths.Any(directory => LocalPath.IsBelow(path, directory));

    /// <summary>Replicas on labelled nodes, like those of a global service, are each meant to have their own node's files.</summary>
    public static bool Ties(Service service, Mount mount) =>
        mount.NodePath is { } path && path != "/" && !service.IsGlobal && (IsData(mount)
            ? !(service.HasReplicas && service.IsPinned)
            : !service.HasReplicas && !MachinePaths.Concat(SystemPaths).Any(directory => LocalPath.IsBelow(path, directory)));

    /// <summary>One for its path, and one for each path around it that another service uses.</summary>
    public IEnumerable<(string Claim, string Path)> ClaimsOf(Service service, Mount mount)
    {
        if (!Ties(service, mount)) return [];
        var sharers = tied.FindAll(other => LocalPath.Overlap(other.Path, mount.NodePath!));
        // Services that are sent to different nodes mean different directories by one path.
        var areApart = sharers.Select(other => ConstraintsOf(other.Service)).Where(text => text.Length > 0).Distinct().Count() > 1;
        var scope = areApart ? ConstraintsOf(service) : "";
        if (areApart) sharers.RemoveAll(other => ConstraintsOf(other.Service) != scope);
        if (sharers.TrueForAll(other => other.Service.NamesItsNode)) return [];
        return sharers.Select(other => other.Path).Where(path => LocalPath.IsBelow(mount.NodePath!, path)).Distinct()
            .Select(path => (Target.UniqueLabelOf($"{target.Application.Name}-node-{Target.LabelOf(path)}", path + scope), path));
    }

    static string ConstraintsOf(Service service) => string.Join(
        ',', service.Constraints.Select(each => each.Text!.Replace(" ", "", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
}
