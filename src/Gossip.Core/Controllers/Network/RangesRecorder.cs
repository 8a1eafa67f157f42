using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Network;

/// <summary>
/// Records the cluster's ranges if nobody has. A new cluster gets this node's proposal. A cluster of 0.1.0 keeps the legacy ranges.
/// </summary>
/// <param name="stored">See <see cref="RangeBook.Stored"/>.</param>
/// <param name="knowsOthers">The node has seeds, or has met other nodes before.</param>
sealed class RangesRecorder(
    NodeConfig config, RangeBook ranges, ClusterRanges? stored, bool knowsOthers, IMemberList members, IRowWriter writer)
    : INodePart
{
    static readonly RangesRecord Legacy = new(ClusterRanges.Legacy, RangesOrigin.Legacy, IsExplicit: false);

    bool isSynced;

    RangesRecord Proposed => new(config.Ranges.Ranges, knowsOthers ? RangesOrigin.Joiner : RangesOrigin.Founder, config.Ranges.IsExplicit);

    /// <summary>Before the first sync, which may bring the record of a node that was started earlier and waited for this one.</summary>
    public void Start(Turn turn)
    {
        if (ranges.Record is not null) return;
        if (stored is not null) Write(Legacy, turn);
        else if (!knowsOthers && config.Ranges.IsExplicit) Write(Proposed, turn);
    }

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        OnSettled(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (!isSynced || ranges.IsChanging || ranges.Record is not null) return;
        if (config.Network is not null || config.Ranges.IsExplicit) Write(ranges.HasLegacyClaims ? Legacy : Proposed, turn);
    }

    void Write(RangesRecord record, Turn turn)
    {
        ranges.IsChanging = true;
        // A name of its own, because of two objects with one name the younger would win.
        var name = FormattableString.Invariant($"{config.Card.Name}.{members.Find(members.Self)!.Incarnation.Boot}.{(int)record.Origin}");
        var birth = new ObjectBirth(new ObjectName(ClusterRangesKind.Kind, "", name), "gossip.dev/v1");
        writer.Create(
            RowKind.Object, [(Fields.Birth, birth.ToBytes()), (ClusterRangesKind.SpecField, record.ToJson())], turn,
            (_, _) => ranges.IsChanging = false);
    }
}
