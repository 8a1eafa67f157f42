using Gossip.Core.Tables.Instances;

namespace Gossip.Node.Instances;

/// <summary>A fixed-size cache that saves most requests the SHA-256 of their key. Thread-safe.</summary>
static class InstanceIds
{
    sealed record Entry(string Key, InstanceId Id);

    static readonly Entry?[] entries = new Entry[4096];

    public static InstanceId Of(string name, string key)
    {
        ref var slot = ref entries[(uint)HashCode.Combine(name, key) % entries.Length];
        if (slot is { } known && known.Key == key && known.Id.Set == name) return known.Id;
        return (slot = new Entry(key, InstanceId.Of(name, key))).Id;
    }
}
