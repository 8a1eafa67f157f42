using Gossip.Core.Groups;

namespace Gossip.Node.Draining;

/// <summary>The words for singletons, shard sets and queues that drains and explanations share.</summary>
static class GroupTexts
{
    const int MaxNodesNamed = 5;

    /// <summary>As <c>gossip why</c> takes it.</summary>
    public static string KindOf(GroupKind kind) =>
        kind switch { GroupKind.Singleton => "singleton", GroupKind.Shards => "shards", _ => "queue" };

    public static string Names(IReadOnlyCollection<string> names) => string.Join(", ", names.Take(MaxNodesNamed))
        + (names.Count > MaxNodesNamed ? $" and {names.Count - MaxNodesNamed} more" : "");

    /// <summary>Empty if the host has no part of it.</summary>
    public static string Has(GroupInfo group, HostPlacement host)
    {
        var data = group.Kind == GroupKind.Queue ? "items" : "state";
        if (group.Shards == 1) return host.Owned > 0 ? "owns it" : host.Copies > 0 ? $"has a copy of its {data}" : "";
        string?[] parts =
        [
            host.Owned > 0 ? $"owns {host.Owned} of {group.Shards} shards" : null,
            host.Copies > 0 ? $"stores the {data} of {host.Copies} {(host.Copies == 1 ? "shard" : "shards")}" : null,
        ];
        return string.Join(", ", parts.OfType<string>());
    }
}
