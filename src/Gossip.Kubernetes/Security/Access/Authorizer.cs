using Gossip.Kubernetes.Api;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// The access table of what this node knows. What was written through this API counts from its answer on; what other nodes wrote, within
/// a second of its coming here: the node is not asked anew for each request. Thread-safe.
/// </summary>
sealed class Authorizer(ClusterAccess cluster)
{
    static readonly TimeSpan Trust = TimeSpan.FromSeconds(1);

    Known? latest;
    long writes;

    /// <param name="Writes">How many there had been when the node was asked.</param>
    /// <param name="At">When that was, in milliseconds of <see cref="Environment.TickCount64"/>.</param>
    sealed record Known(long Writes, long At, AccessTable Table);

    /// <summary>Something was written: what is known may be old.</summary>
    public void Forget() => Interlocked.Increment(ref writes);

    /// <exception cref="NodeAway">The node does not answer.</exception>
    public ValueTask<AccessTable> LookAsync(CancellationToken ct)
    {
        var (known, now) = (Volatile.Read(ref latest), Environment.TickCount64);
        return known is not null && known.Writes == Interlocked.Read(ref writes) && now - known.At < Trust.TotalMilliseconds
            ? new ValueTask<AccessTable>(known.Table)
            : new ValueTask<AccessTable>(AskAsync(now, ct));
    }

    async Task<AccessTable> AskAsync(long now, CancellationToken ct)
    {
        var before = Interlocked.Read(ref writes);
        var table = new AccessTable(await cluster.LookAsync(ct));
        Volatile.Write(ref latest, new Known(before, now, table));
        return table;
    }
}
