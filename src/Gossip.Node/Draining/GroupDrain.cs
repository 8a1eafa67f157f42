using System.Collections.Immutable;

namespace Gossip.Node.Draining;

/// <summary>A singleton, shard set or queue of which a drained node had a part, or the jobs of a queue that it ran.</summary>
/// <param name="State">moving, moved or stays.</param>
/// <param name="Why">What the node has of it, and why that stays.</param>
sealed record DrainedGroup(string Kind, string Name, string State, string Why)
{
    public override string ToString() => $"{Kind}/{Name} {State}{(Why.Length == 0 ? "" : $": {Why}")}";
}

/// <summary>Follows the singletons, shards, queues and jobs that a cordon moves off a node. Any thread may read its groups.</summary>
/// <param name="list">Gives what the node has now, or null if it cannot tell at the moment.</param>
sealed class GroupDrain(string node, Func<CancellationToken, Task<GroupPart[]?>> list, TimeProvider time)
{
    /// <summary>A move is only expected, not promised: the host that would take a copy may not meet the placement options.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    ImmutableSortedDictionary<string, DrainedGroup> groups = ImmutableSortedDictionary.Create<string, DrainedGroup>(StringComparer.Ordinal);

    public IReadOnlyList<DrainedGroup> Groups => [.. groups.Values];

    /// <summary>Before the cordon, so that what moves at once is reported as well.</summary>
    public async Task RecordAsync(CancellationToken cancel)
    {
        foreach (var part in await list(cancel).ConfigureAwait(false) ?? [])
            Update(new DrainedGroup(part.Kind, part.Name, "moving", ""), changed: null);
    }

    public async Task WaitAsync(Action<DrainedGroup>? changed, CancellationToken cancel)
    {
        for (var progressAt = time.GetTimestamp(); ; await Task.Delay(Interval, time, cancel).ConfigureAwait(false))
        {
            var parts = await list(cancel).ConfigureAwait(false);
            var hasChanged = parts is not null && Observe(parts, changed);

            // A job ends by itself, however long it takes.
            var awaitsJobs = parts?.Any(part => part is { Kind: GroupPart.Jobs, Moving: true }) == true;
            if (hasChanged || awaitsJobs) progressAt = time.GetTimestamp();
            var moving = groups.Values.Where(group => group.State == "moving").ToArray();
            if (moving.Length > 0 && time.GetElapsedTime(progressAt) < StallTimeout) continue;
            var why = $"no other host has taken it within {StallTimeout.TotalSeconds:0} s";
            foreach (var group in moving) Update(group with { State = "stays", Why = why }, changed);
            return;
        }
    }

    bool Observe(GroupPart[] parts, Action<DrainedGroup>? changed)
    {
        var present = parts.Select(part => new DrainedGroup(
            part.Kind, part.Name, part.Moving ? "moving" : "stays", $"{node} {part.Has}{(part.Why.Length > 0 ? $"; {part.Why}" : "")}"));
        var gone = groups.Values.Select(group => group with { State = "moved", Why = "" });
        var hasChanged = false;
        foreach (var group in present.UnionBy(gone, KeyOf)) hasChanged |= Update(group, changed);
        return hasChanged;
    }

    bool Update(DrainedGroup group, Action<DrainedGroup>? changed)
    {
        if (groups.GetValueOrDefault(KeyOf(group)) == group) return false;
        groups = groups.SetItem(KeyOf(group), group);
        changed?.Invoke(group);
        return true;
    }

    static string KeyOf(DrainedGroup group) => $"{group.Kind}/{group.Name}";
}
