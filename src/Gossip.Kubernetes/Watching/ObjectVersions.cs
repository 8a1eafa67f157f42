using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// The resourceVersion of a single object, in the layout of <see cref="SharedVersion"/>. The tag identifies what is stored, and is all that
/// a precondition compares. If the object shows only what is stored, the whole version is the same on every node. If it has a computed
/// status, the time is when this node last saw that change.
/// </summary>
static class ObjectVersions
{
    /// <param name="previous">The version that this node showed before; 0 for none.</param>
    /// <param name="at">When this node saw the change.</param>
    public static ulong Next(ServedKind kind, in Entry entry, ClusterIndex cluster, ulong previous, WallTime at)
    {
        var stored = entry.Outline is null ? kind.StoredOf(entry.Name, cluster) : cluster.Find(entry.Name);
        var shared = stored?.SharedVersion ?? 0;
        // A workload without pods has the stamp of its object, but had another a moment ago.
        var isComputed = stored is null || kind is WorkloadKind || entry.Stamp != ShownObject.StampOf(stored);
        if (!isComputed && shared > previous) return shared;
        var time = Math.Max(at.UnixMilliseconds, Math.Max(SharedVersion.TimeOf(shared), SharedVersion.TimeOf(previous) + 1));
        return SharedVersion.At(time, TagOf(entry.Name, stored));
    }

    /// <summary>Of the event that reports an object's deletion.</summary>
    public static ulong OfDeletion(Shown last, WallTime at)
    {
        var version = Parse(last.Version) ?? 0;
        return SharedVersion.At(Math.Max(at.UnixMilliseconds, SharedVersion.TimeOf(version) + 1), StableHash.Mix(version));
    }

    /// <summary>Whether a version, from any node, was shown with what is stored now.</summary>
    /// <param name="stored">Null if nothing is stored under the name.</param>
    public static bool IsOf(ulong version, ObjectName name, ObjectView? stored) =>
        SharedVersion.TagOf(version) == TagOf(name, stored) && version >= (stored?.SharedVersion ?? 0);

    /// <summary>Null for anything else, such as the version of a list or of a strong object's register.</summary>
    public static ulong? Parse(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
        && version is > uint.MaxValue and < SharedVersion.Limit
            ? version
            : null;

    static ulong TagOf(ObjectName name, ObjectView? stored) => SharedVersion.TagOf(stored switch
    {
        null => StableHash.Mix(StableHash.Of(name.ToString())),
        { Count: > 0 } => StableHash.Mix(stored.Uid.Birth.Writer.Value) + stored.Count,
        _ => stored.SharedVersion,
    });
}
