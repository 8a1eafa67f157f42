using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Traffic;

/// <summary>Who has lately called the Services that may sleep through this node, by address or by name. Thread-safe.</summary>
sealed class RecentCallers(TimeProvider time)
{
    /// <summary>A public Service has any number. The latest are kept, and those with an open connection.</summary>
    const int MaxPerService = 16;

    readonly Lock gate = new();
    readonly Dictionary<ObjectName, Dictionary<string, (int Open, long SeenAt)>> services = [];

    /// <param name="opened">1 when a call begins, -1 when it ends, and 0 for one that a sample has found.</param>
    public void Note(ObjectName service, string caller, int opened = 0)
    {
        lock (gate)
        {
            if (!services.TryGetValue(service, out var callers)) services[service] = callers = [];
            callers[caller] = (Math.Max(0, callers.GetValueOrDefault(caller).Open + opened), time.GetTimestamp());
            if (callers.Count > MaxPerService) callers.Remove(callers.MinBy(one => (one.Value.Open > 0, one.Value.SeenAt)).Key);
        }
    }

    /// <summary>See <see cref="MetricSource.Callers"/>.</summary>
    public MetricReading Of(ObjectName service)
    {
        lock (gate)
            return new([.. (services.GetValueOrDefault(service) ?? []).Select(one =>
                new MetricValue(one.Key, one.Value.Open > 0 ? 0 : (long)time.GetElapsedTime(one.Value.SeenAt).TotalMilliseconds))]);
    }

    public void KeepOnly(Predicate<ObjectName> isWanted)
    {
        lock (gate)
            foreach (var service in services.Keys.Where(service => !isWanted(service))) services.Remove(service);
    }
}
