using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// The voters acknowledge a write of a strong object before this node has logged its copy, which lists and watches show. Those wait here,
/// so that a client sees its own write and a Lease's renewal need not wait. Thread-safe.
/// </summary>
sealed class UnshownWrites
{
    /// <summary>A copy takes one write to the log. It never comes if another node has deleted the object meanwhile.</summary>
    const long WithinMs = 2_000;

    /// <param name="Version">Zero for a deletion.</param>
    sealed record Write(ObjectName Name, uint Version, long Due);

    readonly Dictionary<ObjectName, Write> latest = [];
    readonly Queue<Write> byAge = [];
    readonly Lock gate = new();

    public void Note(Reply reply)
    {
        var now = Environment.TickCount64;
        var write = reply switch
        {
            ObjectStored { Object: { Count: > 0 } held } => new Write(held.Name, held.Count, now + WithinMs),
            Deleted deleted => new Write(deleted.Name, 0, now + WithinMs),
            _ => null,
        };
        if (write is null) return;
        lock (gate)
        {
            while (byAge.TryPeek(out var oldest) && oldest.Due < now) Forget(byAge.Dequeue());
            byAge.Enqueue(latest[write.Name] = write);
        }
    }

    public async Task UntilShownAsync(string kind, ClusterAccess node, CancellationToken ct)
    {
        var now = Environment.TickCount64;
        List<Write> awaited;
        lock (gate) awaited = [.. latest.Values.Where(write => write.Name.Kind == kind && write.Due > now)];
        if (awaited.Count == 0) return;
        await node.UntilAsync(AreShown, TimeSpan.FromMilliseconds(awaited.Max(write => write.Due) - now), ct);

        bool AreShown(ClusterIndex cluster)
        {
            lock (gate)
                awaited.RemoveAll(write =>
                {
                    var shown = cluster.Find(write.Name)?.Count ?? 0;
                    if (write.Version == 0 ? shown == 0 : shown >= write.Version) Forget(write);
                    // A later write of the name may have replaced it before any view showed it.
                    return !ReferenceEquals(latest.GetValueOrDefault(write.Name), write) && (shown == 0 || shown >= write.Version);
                });
            return awaited.Count == 0;
        }
    }

    void Forget(Write write)
    {
        if (ReferenceEquals(latest.GetValueOrDefault(write.Name), write)) latest.Remove(write.Name);
    }
}
