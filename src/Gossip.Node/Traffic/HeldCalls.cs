using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;

namespace Gossip.Node.Traffic;

/// <summary>The calls that wait for Services to wake. It limits them, and keeps each wake going while any is left. Thread-safe.</summary>
sealed class HeldCalls(Func<Request, Task<Reply>> ask, TimeProvider time)
{
    /// <summary>Each is a socket with its receive buffer. One Service must not use up the node's share.</summary>
    const int MaxPerService = 1024, MaxPerNode = 4096;

    public const string TooMany = "too many connections are waiting for it";

    /// <summary>A quarter of the minimum idle timeout, so that a workload with a held call always counts as in use.</summary>
    static readonly TimeSpan RenewInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Calls that leave together would overflow the listen queue of a server that could have served them as they came.</summary>
    static readonly TimeSpan ReleaseInterval = TimeSpan.FromMilliseconds(3);

    readonly Lock gate = new();
    readonly Dictionary<ObjectName, HashSet<HeldCall>> services = [];
    readonly Dictionary<ObjectName, TimeSpan> nextReleases = [];
    int total;

    /// <summary>Holds a call until it is disposed or has failed.</summary>
    public HeldCall Add(ObjectName service, Socket? caller = null, ushort port = 0)
    {
        var call = new HeldCall(caller, ended => Remove(service, ended)) { Port = port };
        bool isFirst;
        lock (gate)
        {
            isFirst = services.TryAdd(service, []);
            services[service].Add(call);
            total++;
            if (services[service].Count > MaxPerService) (FindClosed(services[service]) ?? call).End(TooMany);
            else if (total > MaxPerNode) ChooseVictim(service, call).End(TooMany);
        }
        call.CheckCaller();
        if (isFirst) _ = RenewAsync(service);
        return call;
    }

    public int CountOf(ObjectName service)
    {
        lock (gate) return services.GetValueOrDefault(service)?.Count ?? 0;
    }

    /// <summary>How long a call that was held waits for its turn, now that the Service has so many pods.</summary>
    public TimeSpan ReserveRelease(ObjectName service, int pods)
    {
        var now = time.GetElapsedTime(0);
        lock (gate)
        {
            foreach (var over in nextReleases.Where(one => one.Value <= now)) nextReleases.Remove(over.Key);
            var at = nextReleases.GetValueOrDefault(service, now);
            nextReleases[service] = at + ReleaseInterval / pods;
            return at - now;
        }
    }

    static HeldCall? FindClosed(IEnumerable<HeldCall> calls) => calls.FirstOrDefault(call => call.HasClosedItsSide);

    /// <summary>A call of the namespace that holds the most, and there of the Service that does.</summary>
    HeldCall ChooseVictim(ObjectName service, HeldCall newcomer)
    {
        var largest = services.GroupBy(one => one.Key.Namespace).MaxBy(group => group.Sum(one => one.Value.Count))!;
        var (name, calls) = largest.MaxBy(one => one.Value.Count);
        return FindClosed(largest.SelectMany(one => one.Value)) ?? (name == service ? newcomer : calls.First());
    }

    void Remove(ObjectName service, HeldCall call)
    {
        lock (gate)
        {
            services[service].Remove(call);
            total--;
        }
    }

    async Task RenewAsync(ObjectName service)
    {
        while (true)
        {
            WakeService request;
            lock (gate) request = new WakeService(service) { Ports = [.. services[service].Select(call => call.Port).Distinct()] };
            var reply = await ask(request).ConfigureAwait(false);
            HeldCall[] calls;
            lock (gate) calls = [.. services[service]];
            foreach (var call in calls)
                if (reply is not WakeStatus status) call.End("the node is stopping");
                else if (status.Failure is { } failure) call.End($"it cannot start ({failure.Reason})");
                else call.CheckCaller();

            await Task.Delay(RenewInterval, time).ConfigureAwait(false);
            lock (gate)
                if (services[service].Count == 0 && services.Remove(service)) return;
        }
    }
}
