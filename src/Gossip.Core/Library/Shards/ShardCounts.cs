using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;

namespace Gossip.Core.Shards;

/// <summary>The register of each set's <see cref="ShardCount"/>. A set that has never used state has none.</summary>
sealed class ShardCounts(TextRegisters registers)
{
    const string Prefix = "gossip-shards.";

    public static ObjectName RegisterOf(string set) => new(LeaseKind.Kind, "kube-system", Prefix + set);

    public static bool IsRegister(ObjectName name) =>
        name.Name.StartsWith(Prefix, StringComparison.Ordinal) && name == RegisterOf(name.Name[Prefix.Length..]);

    /// <summary>From this node's gossiped copy, which can lag.</summary>
    public ShardCount? Of(string set) => ShardCount.Parse(registers.Copy(RegisterOf(set)).Text);

    /// <summary>Shards that are not exclusive have no state.</summary>
    public bool Allows(string set, ShardLayout layout) => !layout.IsExclusive || Of(set)?.Allows(layout.Count) != false;
}
