using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.View;

/// <summary>The events of a claim whose files are lost, and found again.</summary>
static class ClaimEvents
{
    public static void Note(in RowChange change, Catalog objects, EventLog events, WallTime at)
    {
        if (change.Kind != RowKind.Object || objects.Find(change.Uid) is not { } claim || ClaimBinding.Of(claim) is not { } binding) return;
        var wasLost = change.Before is { } before && ClaimFiles.StateIn(before, NodeId.Of(binding.Node)) == FilesState.Lost;
        var why = ClaimFiles.WhyLost(claim);
        if (wasLost == why is not null) return;
        if (why is not null) events.Note(claim.Name, claim.Uid.ToString(), true, PodReasons.VolumeLost, why, at);
        else events.Note(claim.Name, claim.Uid.ToString(), false, "VolumeFound", $"its files are on node {binding.Node} again", at);
    }
}
