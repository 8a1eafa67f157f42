using System.Diagnostics;
using System.Net;

namespace Gossip.Cli.Client;

/// <summary>A singleton, shard set or queue of which a drained node had a part.</summary>
/// <param name="State">moving, moved or stays.</param>
/// <param name="Why">What the node has of it, and why that stays.</param>
sealed record DrainedGroup(string Kind, string Name, string State, string Why)
{
    public override string ToString() => $"{Kind}/{Name} {State}{(Why.Length == 0 ? "" : $": {Why}")}";
}

/// <summary>Follows the singletons, shards and queues that a cordon moves off a node.</summary>
sealed class GroupDrain(NodeClient client, string node)
{
    /// <summary>A move is only expected, not promised: the host that would take a copy may not meet the placement options.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1), Interval = TimeSpan.FromMilliseconds(500);

    readonly SortedDictionary<string, DrainedGroup> groups = new(StringComparer.Ordinal);

    public IReadOnlyList<DrainedGroup> Groups => [.. groups.Values];

    /// <summary>Before the cordon, so that what moves at once is reported as well.</summary>
    public async Task NoteAsync(CancellationToken cancel)
    {
        foreach (var (key, group) in await ListAsync(cancel) ?? []) groups[key] = group with { State = "moving", Why = "" };
    }

    public async Task WaitAsync(Action<DrainedGroup> changed, CancellationToken cancel)
    {
        for (var stalled = Stopwatch.StartNew(); ; await Task.Delay(Interval, cancel))
        {
            var there = await ListAsync(cancel);
            foreach (var key in there?.Keys.Union(groups.Keys).ToArray() ?? [])
                if (Note(key, there!.GetValueOrDefault(key) ?? groups[key] with { State = "moved", Why = "" })) stalled.Restart();
            var moving = groups.Where(one => one.Value.State == "moving").ToArray();
            if (moving.Length > 0 && stalled.Elapsed < StallTimeout) continue;
            foreach (var (key, group) in moving)
                Note(key, group with { State = "stays", Why = $"no other host has taken it within {StallTimeout.TotalSeconds:0} s" });
            return;
        }

        bool Note(string key, DrainedGroup group)
        {
            if (groups.GetValueOrDefault(key) == group) return false;
            changed(groups[key] = group);
            return true;
        }
    }

    /// <returns>Null if the node is gone, the user may not ask, or it cannot tell at the moment.</returns>
    async Task<Dictionary<string, DrainedGroup>?> ListAsync(CancellationToken cancel)
    {
        var (_, found) = await client.TryAsync(
            HttpMethod.Get, $"gossip/v1/dashboard/nodes/{Uri.EscapeDataString(node)}/groups", null,
            [HttpStatusCode.NotFound, HttpStatusCode.Forbidden, HttpStatusCode.ServiceUnavailable], cancel);
        return found?.Items("groups").Select(one => new DrainedGroup(
                one.Text("kind"), one.Text("name"), one.Flag("moving") ? "moving" : "stays",
                $"{node} {one.Text("has")}{(one.Text("why") is { Length: > 0 } why ? $"; {why}" : "")}"))
            .ToDictionary(group => $"{group.Kind}/{group.Name}", StringComparer.Ordinal);
    }
}
