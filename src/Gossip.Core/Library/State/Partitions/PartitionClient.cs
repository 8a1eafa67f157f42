using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Takes this host's operations on states to the owners of their partitions.</summary>
sealed class PartitionClient(StateHost host, PartitionPlacement placement)
{
    readonly HashSet<KeyCaller> busy = [], dirty = [];
    ulong seenVersion;

    public bool IsIdle => busy.Count == 0;

    /// <param name="token">See <see cref="KeyRequest"/>.</param>
    public KeyCaller CallerFor(string group, long token) => new(group, token, host, placement, Wake);

    /// <summary>Finds out which of the groups have a state.</summary>
    /// <param name="done">Given those, or why that is unknown.</param>
    public void Find(IReadOnlyCollection<string> groups, Turn turn, Action<HashSet<string>, string?, Turn> done)
    {
        Check.That(groups.Count > 0);
        HashSet<string> found = [];
        var open = groups.Count;
        string? error = null;
        foreach (var group in groups)
            CallerFor(group, token: 0).Call(new KeyOperation(KeyAction.Find), turn, (reply, later) =>
            {
                if (reply is StateFailed failed) error = failed.Message;
                if (reply is StateResult { Entries: not [] }) found.Add(group);
                if (--open == 0) done(found, error, later);
            });
    }

    public void OnNewOwner(string partition, Turn turn)
    {
        foreach (var caller in busy)
            if (caller.Partition == partition) Wake(caller, turn);
    }

    /// <summary>The hosts or the layout have changed, so any partition may have another owner.</summary>
    public void WakeAll(Turn turn)
    {
        foreach (var caller in busy) Wake(caller, turn);
    }

    public void OnSettled(Turn turn)
    {
        if (busy.Count == 0 || seenVersion == host.Auction.Version) return;
        seenVersion = host.Auction.Version;
        WakeAll(turn);
    }

    public void Flush(bool isTick, Turn turn)
    {
        if (busy.Count > 0) host.Layout.Switch(turn);

        KeyCaller[] due = [.. isTick ? busy : dirty];
        dirty.Clear();
        foreach (var caller in due)
        {
            caller.Flush(turn);
            if (caller.IsIdle) busy.Remove(caller);
        }
    }

    void Wake(KeyCaller caller, Turn turn)
    {
        busy.Add(caller);
        dirty.Add(caller);
        host.FlushSoon(turn);
    }
}
