using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.View;

/// <summary>The events of a claim that gets less than it asked for, or whose files are lost and found again.</summary>
static class ClaimEvents
{
    public static void Note(in RowChange change, Catalog objects, EventLog events, WallTime at)
    {
        if (change.Kind != RowKind.Object || objects.Find(change.Uid) is not { } claim || ClaimBinding.Of(claim) is not { } binding) return;
        var cell = Fields.BoundPrefix + NodeId.Of(binding.Node);
        if (change.Before?[cell] is null && claim.Row[cell] is not null) NoteSubstitute(claim, objects, events, at);
        var wasLost = change.Before is { } before && ClaimFiles.StateIn(before, NodeId.Of(binding.Node)) == FilesState.Lost;
        var why = ClaimFiles.WhyLost(claim);
        if (wasLost == why is not null) return;
        if (why is not null) events.Note(claim.Name, claim.ShownUid, true, PodReasons.VolumeLost, why, at);
        else events.Note(claim.Name, claim.ShownUid, false, "VolumeFound", $"its files are on node {binding.Node} again", at);
    }

    static void NoteSubstitute(CatalogObject claim, Catalog objects, EventLog events, WallTime at)
    {
        if (VolumeBinding.Of(claim) is not null) return;
        var terms = ClaimTerms.Read(claim.Json).OrDefault(ClaimBook.DefaultClassIn(objects));
        var its = terms.Class is { } named ? objects.Find(StorageClassKind.NameOf(named)) : null;
        if (LocalClaims.WhySubstitute(terms, its is null ? null : StorageClassKind.ProvisionerOf(its.Json)) is { } why)
            events.Note(claim.Name, claim.ShownUid, true, "LocalVolume", why, at);
    }
}
