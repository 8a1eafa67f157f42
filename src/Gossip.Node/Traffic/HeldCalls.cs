using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;

namespace Gossip.Node.Traffic;

/// <summary>Limits the calls that wait for Services to wake, and lets those of one Service share their requests. Thread-safe.</summary>
sealed class HeldCalls(Func<Request, Task<Reply>> ask, TimeProvider time)
{
    /// <summary>Each is a socket with its receive buffer. One Service must not use up the node's share.</summary>
    public const int MaxPerService = 1024, MaxPerNode = 4096;

    /// <summary>A quarter of the minimum idle timeout, so that a workload with a held call always counts as in use.</summary>
    public static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(250);

    readonly Lock gate = new();
    readonly Dictionary<ObjectName, Waiting> services = [];
    int total;

    sealed class Waiting
    {
        public int Calls { get; set; }
        public Task<Reply>? Status { get; set; }
        public long AskedAt { get; set; }
    }

    public bool TryAdd(ObjectName service)
    {
        lock (gate)
        {
            var waiting = services.GetValueOrDefault(service) ?? new Waiting();
            if (waiting.Calls >= MaxPerService || total >= MaxPerNode) return false;
            services[service] = waiting;
            waiting.Calls++;
            total++;
            return true;
        }
    }

    public void Remove(ObjectName service)
    {
        lock (gate)
        {
            total--;
            if (--services[service].Calls == 0) services.Remove(service);
        }
    }

    public int CountOf(ObjectName service)
    {
        lock (gate) return services.GetValueOrDefault(service)?.Calls ?? 0;
    }

    /// <summary>For a call that was added.</summary>
    public Task<Reply> WakeAsync(ObjectName service)
    {
        lock (gate)
        {
            var waiting = services[service];
            if (waiting.Status is { } last && (!last.IsCompleted || time.GetElapsedTime(waiting.AskedAt) < AskInterval)) return last;
            waiting.AskedAt = time.GetTimestamp();
            return waiting.Status = ask(new WakeService(service));
        }
    }
}
