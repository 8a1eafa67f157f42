using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;

namespace Gossip.Node.Calls;

/// <summary>Keeps a call at one destination: the one that its client had within the timeout, or the one that a function chooses.</summary>
readonly record struct Affinity(
    IPAddress? Client = null, TimeSpan Timeout = default, Func<ImmutableArray<Destination>, Destination?>? Choose = null);

/// <summary>Shares the calls of one target among its destinations. It reads no clock. Thread-safe.</summary>
sealed class DestinationPicker(int firstTurn)
{
    /// <summary>As many as a set of nftables holds. Further clients have no affinity.</summary>
    const int MaxClients = 65_535;

    /// <summary>Longer than it takes the cluster to find a dead host.</summary>
    static readonly TimeSpan AvoidFor = TimeSpan.FromSeconds(10);

    readonly Lock gate = new();
    readonly Dictionary<EndPoint, TimeSpan> avoidedUntil = [];
    readonly Dictionary<IPAddress, (EndPoint At, TimeSpan Until)> clients = [];
    uint turn = (uint)firstTurn;

    public Destination Pick(ImmutableArray<Destination> candidates, Affinity affinity, TimeSpan now)
    {
        if (affinity.Choose?.Invoke(candidates) is { } chosen) return chosen;
        lock (gate)
        {
            if (affinity.Client is not { } client) return NextInTurn(candidates, now);
            var isKnown = clients.TryGetValue(client, out var last);
            var picked = candidates.FirstOrDefault(one => last.Until > now && one.At.Equals(last.At)) ?? NextInTurn(candidates, now);
            if (!isKnown && clients.Count == MaxClients)
                foreach (var expired in clients.Where(one => one.Value.Until <= now)) clients.Remove(expired.Key);
            if (isKnown || clients.Count < MaxClients) clients[client] = (picked.At, now + affinity.Timeout);
            return picked;
        }
    }

    public void Avoid(Destination failed, TimeSpan now)
    {
        lock (gate)
        {
            foreach (var expired in avoidedUntil.Where(one => one.Value <= now)) avoidedUntil.Remove(expired.Key);
            avoidedUntil[failed.At] = now + AvoidFor;
        }
    }

    Destination NextInTurn(ImmutableArray<Destination> candidates, TimeSpan now)
    {
        var healthy = candidates.RemoveAll(one => one.IsSuspect || avoidedUntil.TryGetValue(one.At, out var until) && now < until);
        var choice = Destination.Nearest(healthy.IsEmpty ? candidates : healthy);
        return choice[(int)(turn++ % choice.Length)];
    }
}

/// <summary>A picker for each target of one entrance. Thread-safe.</summary>
sealed class DestinationPickers
{
    /// <summary>Nothing says when a name is no longer called, so beyond this many all start over.</summary>
    const int MaxTargets = 16_384;

    readonly ConcurrentDictionary<object, DestinationPicker> pickers = [];

    public DestinationPicker Of(object target)
    {
        if (pickers.TryGetValue(target, out var known)) return known;
        if (pickers.Count >= MaxTargets) pickers.Clear();
        return pickers.GetOrAdd(target, new DestinationPicker(Random.Shared.Next()));
    }
}
