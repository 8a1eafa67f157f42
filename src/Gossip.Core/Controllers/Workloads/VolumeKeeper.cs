using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Gives PersistentVolumes to claims. One node of the ring does it for all, so that in a connected cluster no volume is given twice. The
/// volume says whose it is (<c>spec.claimRef</c>), then the claim which it got: that never changes, for its pods have files there.
/// </summary>
sealed class VolumeKeeper(ClaimBook claims, Catalog objects, IMemberList members, ITables tables, IRowWriter writer)
    : INodePart, IMemberObserver
{
    static readonly ulong Point = StableHash.Of("volumes");

    readonly HashSet<Uid> writing = []; // looked up only
    bool isSynced;
    AuthorityState authority;

    /// <summary>Before that, what looks free may be taken.</summary>
    public void OnSynced(Turn turn)
    {
        isSynced = claims.IsUnsettled = true;
        OnSettled(turn);
    }

    public void OnMember(in MemberChange change, Turn turn) => claims.IsUnsettled |= change.ChangesLiveness;

    public void OnSettled(Turn turn)
    {
        claims.IsUnsettled |= authority != members.Authority.State;
        authority = members.Authority.State;
        if (!isSynced || !claims.IsUnsettled || writing.Count > 0) return;
        claims.IsUnsettled = false;
        var live = members.Live;
        if (live.Length > 0 && live[members.Successor(Point)].Id != members.Self) return;
        var taken = new HashSet<string>(StringComparer.Ordinal);
        foreach (var claim in objects.OfRole(KindRole.Claim)) Settle(claim, taken, turn);
        foreach (var volume in claims.Volumes)
            if (volume.GoesWithClaim && Uid.TryParse(volume.ClaimUid) is { } owner && tables.Covers(owner) && tables.Find(owner) is null
                && objects.Find(volume.Row) is { IsDeleting: false })
                Write(volume.Row, (Fields.Deleting, Deletion.WriteGrace(TimeSpan.Zero)), turn);
    }

    void Settle(CatalogObject claim, HashSet<string> taken, Turn turn)
    {
        if (ClaimBook.VolumeOf(claim) is { Length: > 0 } has)
        {
            // Somebody wrote the volume anew and left out whose it is.
            if (claims.Find(has) is { ClaimUid: "" } volume && (volume.Claim is null || volume.Claim == KeyOf(claim)))
                Give(volume, claim, turn);
        }
        else if (claims.Volumes.FirstOrDefault(volume => volume.IsOf(claim.Uid)) is { } given)
            Write(claim.Uid, new VolumeBinding(Stamp.At(turn.Wall), given.Name).ToCell(members.Self), turn);
        else if (claims.ChoiceFor(claim, taken) is { } choice)
        {
            taken.Add(choice.Name);
            Give(choice, claim, turn);
        }
    }

    void Give(VolumeSpec volume, CatalogObject claim, Turn turn)
    {
        // The other side of a partition may give the same volume to another claim.
        if (objects.Find(volume.Row) is { } stored && !members.Authority.MayDecideOn(stored.CreatedAt)) return;
        var to = new JsonObject
        {
            ["apiVersion"] = claim.Birth.ApiVersion, ["kind"] = claim.Name.Kind, ["namespace"] = claim.Name.Namespace,
            ["name"] = claim.Name.Name, ["uid"] = claim.Uid.ToString(),
        };
        Write(volume.Row, ("spec.claimRef", Encoding.UTF8.GetBytes(to.ToJsonString())), turn);
    }

    void Write(Uid row, (string Field, ReadOnlyMemory<byte> Value) cell, Turn turn)
    {
        if (!writing.Add(row)) return;
        writer.Edit(row, [cell], turn, (written, _) =>
        {
            writing.Remove(written);
            claims.IsUnsettled = true; // there may be a next step
        });
    }

    static (string Namespace, string Name) KeyOf(CatalogObject claim) => (claim.Name.Namespace, claim.Name.Name);
}
