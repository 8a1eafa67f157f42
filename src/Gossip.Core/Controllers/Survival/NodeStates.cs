using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>Which nodes of a view run, and what follows from that for copies and votes.</summary>
sealed class NodeStates(ClusterView view)
{
    const int MachinesForMajority = 3;

    readonly RelayMap relays = new(view);

    Dictionary<NodeId, Member> Members => field ??= view.Nodes.ToDictionary(node => node.Member.Id, node => node.Member); // looked up only

    public bool IsLive(string node) => Members.GetValueOrDefault(NodeId.Of(node)) is { IsLive: true };

    /// <summary>Also while only its process restarts: pods and storage daemons run on.</summary>
    public bool HasPods(string node) =>
        Members.GetValueOrDefault(NodeId.Of(node)) is { IsLive: true } or { HasPods: true, IsShuttingDown: false };

    /// <summary>Null without one. An owner that is down or has no majority cannot report a loss, so membership counts too.</summary>
    public string? CurrentReplicaOf(LocalVolume volume) =>
        volume is { IsReplicated: true, Replica: { IsInSync: true } replica } && HasPods(replica.Node) && SilentHolderOf(volume) is null
            ? replica.Node
            : null;

    /// <summary>A busy cluster takes long to declare a node dead, and its copy must not count meanwhile.</summary>
    public string? SilentHolderOf(LocalVolume volume) => Array.Find(
        [volume.Node, volume.Replica?.Node ?? ""], node => Members.GetValueOrDefault(NodeId.Of(node)) is { State: MemberState.Suspect });

    /// <summary>The nodes through which voters reach other nodes.</summary>
    public string[] VotersRelays => field ??= [.. (view.Voters?.Names ?? []).Where(IsLive).SelectMany(relays.RelaysOf).Distinct()];

    /// <summary>The cause and the remedy; null if the other voters that run are a majority, and reach each other.</summary>
    public string? WhyNoMajorityWithout(string lost)
    {
        if (view.Voters is not { } voters) return "the cluster has no voters: see 'gossip voters'";
        string[] left = [.. voters.Names.Where(name => name != lost && IsLive(name))];
        if (left.Any(one => left.Count(other => !relays.AreJoinedOnlyBy(lost, one, other)) >= voters.Majority)) return null;
        if (left.Length >= voters.Majority)
            return $"the other voters reach each other only through node {lost}: join a second server that they all can reach";
        var down = voters.Names.Where(name => !IsLive(name)).ToList();
        var cause = voters.Has(NodeId.Of(lost)) ? $"the voters have no majority without node {lost}" : "the voters have no majority";
        return view.Nodes.Count(node => node.Member is { State: not MemberState.Left, IsGuest: false }) < MachinesForMajority
            ? $"{cause}, and a witness is missing: run 'gossip join ADDRESS --witness' on a third machine"
            : down.Count > 0 ? $"{cause}: start or replace {string.Join(", ", down)}"
            : $"{cause}: see 'gossip voters'";
    }
}
