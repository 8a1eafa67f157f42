using System.Net;
using Gossip.Kubernetes.Ingresses;

namespace Gossip.Ingress.Access;

/// <summary>Counts each client's requests to each Ingress on this node, in leaky buckets as nginx does. Thread-safe.</summary>
sealed class RateLimits(TimeProvider clock)
{
    /// <summary>About 10 MB. While so many clients are active, others are rejected.</summary>
    const int MaxClients = 100_000;

    static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(10);

    readonly Dictionary<(string Ingress, IPAddress Caller), Client> clients = [];
    long sweptAt;

    /// <summary>Each bucket is kept as the time at which it will be empty.</summary>
    sealed class Client
    {
        public long SecondsEmptyAt, MinutesEmptyAt;
        public int Active;
    }

    /// <returns>To dispose when the request has ended; null if it exceeds a limit.</returns>
    public IDisposable? TryEnter(string ingress, IPAddress caller, LimitRule rule)
    {
        var now = clock.GetTimestamp();
        lock (clients)
        {
            Sweep(now);
            if (!clients.TryGetValue((ingress, caller), out var client))
            {
                if (clients.Count >= MaxClients) return null;
                clients[(ingress, caller)] = client = new Client();
            }
            if (rule.Connections > 0 && client.Active >= rule.Connections
                || Fill(client.SecondsEmptyAt, rule.PerSecond, 1, rule.Burst, now) is not { } seconds
                || Fill(client.MinutesEmptyAt, rule.PerMinute, 60, rule.Burst, now) is not { } minutes) return null;
            (client.SecondsEmptyAt, client.MinutesEmptyAt) = (seconds, minutes);
            client.Active++;
            return new Entry(this, client);
        }
    }

    /// <summary>
    /// When the bucket is empty with one more request in it; null if it is full. It holds <c>limit * burst</c> and one more.
    /// </summary>
    long? Fill(long emptyAt, int limit, int seconds, int burst, long now)
    {
        if (limit == 0) return 0;
        var cost = clock.TimestampFrequency * seconds / limit;
        return emptyAt - now > cost * limit * burst ? null : Math.Max(emptyAt, now) + cost;
    }

    void Sweep(long now)
    {
        if (clock.GetElapsedTime(sweptAt, now) < SweepEvery) return;
        sweptAt = now;
        foreach (var (key, client) in clients)
            if (client.Active == 0 && Math.Max(client.SecondsEmptyAt, client.MinutesEmptyAt) <= now) clients.Remove(key);
    }

    sealed class Entry(RateLimits limits, Client client) : IDisposable
    {
        public void Dispose()
        {
            lock (limits.clients) client.Active--;
        }
    }
}
