using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Limits;

/// <summary>
/// What one caller may have going at once, so that it leaves something to others: so many requests, watches and consoles among them, and
/// few lists of many objects, of which further ones wait for their turn. Thread-safe.
/// </summary>
/// <remarks>Not a PartitionedRateLimiter: its timer fires ten times a second, which was most of an idle node's CPU time.</remarks>
/// <param name="requests">Of one caller at once; more are refused.</param>
/// <param name="lists">Of one caller at once; more wait.</param>
sealed class Shares(int requests, int lists)
{
    readonly Lock gate = new();
    readonly Dictionary<string, Share> active = new(StringComparer.Ordinal);

    sealed class Share(int lists)
    {
        public int Requests { get; set; }

        public SemaphoreSlim Lists { get; } = new(lists);
    }

    /// <summary>False when the caller has too many requests going: 429. What it took is given back when the request ends.</summary>
    /// <param name="isList">It reads many objects at once.</param>
    public async ValueTask<bool> TryTakeAsync(HttpContext context, Caller caller, bool isList)
    {
        Share? share;
        lock (gate)
        {
            if (!active.TryGetValue(caller.Name, out share)) active[caller.Name] = share = new Share(lists);
            if (share.Requests == requests) return false;
            share.Requests++;
        }
        var hasTurn = false;
        context.Response.OnCompleted(() =>
        {
            if (hasTurn) share.Lists.Release();
            lock (gate)
                if (--share.Requests == 0) active.Remove(caller.Name);
            return Task.CompletedTask;
        });
        if (!isList) return true;
        await share.Lists.WaitAsync(context.RequestAborted);
        hasTurn = true;
        return true;
    }
}
