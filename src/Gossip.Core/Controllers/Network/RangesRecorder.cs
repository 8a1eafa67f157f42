using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Network;

/// <summary>
/// Records the cluster's ranges if nobody has. A new cluster gets this node's proposal. A cluster of 0.1.0 keeps the legacy ranges, and
/// so does one with default ranges that a node of 0.1.0 joins with a kernel network, because that node routes no others.
/// </summary>
/// <param name="stored">See <see cref="RangeBook.Stored"/>.</param>
/// <param name="knowsOthers">The node has seeds, or has met other nodes before.</param>
sealed class RangesRecorder(
    NodeConfig config, RangeBook ranges, ClusterRanges? stored, bool knowsOthers, IMemberList members, IRowWriter writer)
    : INodePart, IMemberObserver
{
    static readonly RangesRecord Legacy = new(ClusterRanges.Legacy, RangesOrigin.Legacy, IsExplicit: false);

    bool isSynced, hasNewMembers;
    int checkedVersion = -1;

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

    public void OnMember(in MemberChange change, Turn turn) => hasNewMembers |= change.ChangesLiveness;

    public void OnSettled(Turn turn)
    {
        if (!isSynced || ranges.IsChanging || (checkedVersion == ranges.Version && !hasNewMembers)) return;
        (checkedVersion, hasNewMembers) = (ranges.Version, false);
        if (ranges.Record is { } record)
        {
            if (record.Ranges != ClusterRanges.Legacy && ranges.LegacyClaims.Any(claim => Overrules(claim, record))) Write(Legacy, turn);
        }
        else if (config.Network is not null || config.Ranges.IsExplicit)
        {
            var isLegacy = ranges.LegacyClaims.Any() || members.All.ToArray().Any(IsFirstRelease);
            Write(isLegacy ? Legacy : Proposed, turn);
        }
    }

    /// <summary>Explicit ranges yield only to a cluster that was there before them.</summary>
    bool Overrules((string Node, Stamp Born) claim, RangesRecord record) =>
        members.Find(NodeId.Of(claim.Node)) is { IsLive: true } holder && IsFirstRelease(holder)
        && (claim.Born.CompareTo(record.Born) < 0 || (!record.IsExplicit && holder.Card.Labels[NetworkTerms.PoliciesLabel] == "true"));

    bool IsFirstRelease(Member member) => !member.Supports(Protocol.ClusterRanges) && member.Id != members.Self;

    void Write(RangesRecord record, Turn turn)
    {
        ranges.IsChanging = true;
        if (ranges.Record is { } replaced)
            turn.Note(new NodeNote(NoteLevel.Warning, "RangesChanged", config.Card.Name,
                $"a node of {Releases.First} needs the pod range {record.Ranges.Pods}, so pods move there from {replaced.Ranges.Pods}"));
        // A name of its own, because of two objects with one name the younger would win.
        var name = FormattableString.Invariant($"{config.Card.Name}.{members.Find(members.Self)!.Incarnation.Boot}.{(int)record.Origin}");
        var birth = new ObjectBirth(new ObjectName(ClusterRangesKind.Kind, "", name), "gossip.dev/v1");
        writer.Create(
            RowKind.Object, [(Fields.Birth, birth.ToBytes()), (ClusterRangesKind.SpecField, record.ToJson())], turn,
            (_, _) => ranges.IsChanging = false);
    }
}
