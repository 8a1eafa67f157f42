using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>A bidding node with the pods that the round has given it so far.</summary>
sealed class LedgerNode(BiddingNode bidder)
{
    public BiddingNode Bidder => bidder;
    public string Zone { get; } = Siblings.ZoneOf(bidder.Facts.Labels);
    public Resources Free { get; set; } = bidder.Facts.Free;
    public NodeLoad Load { get; set; } = bidder.Facts.Load;
    public HashSet<HostPort> Ports { get; } = [];
    public Dictionary<Uid, int> OfWorkload { get; } = [];
    public int Pods { get; set; }

    /// <summary>It evicts for a pod, so what it has free is not known any more.</summary>
    public bool Evicts { get; set; }

    /// <summary>The ledger's version at its last change; 0 before.</summary>
    public int Version { get; set; }
}

/// <summary>The scratch state of one <see cref="Assignment"/>: what its awards so far mean for capacity, topology and spread.</summary>
sealed class RoundLedger
{
    readonly record struct Entry(LotBids Lot, LotPod Pod, LedgerNode Node, Resources FreeBefore);

    readonly Dictionary<NodeId, LedgerNode> nodes = [];
    readonly Dictionary<Siblings, Siblings> siblings = [];
    readonly List<Entry> entries = [];
    readonly List<Uid> spent = [];
    readonly Dictionary<NodeId, Resources> pending = [];

    public Arrivals Arrivals { get; } = new();

    /// <summary>The number of awards.</summary>
    public int Count => entries.Count;

    /// <summary>Grows with each change.</summary>
    public int Version { get; private set; }

    public LedgerNode NodeOf(BiddingNode bidder) =>
        CollectionsMarshal.GetValueRefOrAddDefault(nodes, bidder.Id, out _) ??= new LedgerNode(bidder);

    public Siblings? SiblingsOf(LotBids lot) =>
        lot.Siblings is { } known ? CollectionsMarshal.GetValueRefOrAddDefault(siblings, known, out _) ??= known.Copy() : null;

    /// <summary>Whether a bid counts on disruptions that are used up. Each node chose its victims without knowing of the others.</summary>
    public bool Overdraws(LotBids lot, LotBid bid)
    {
        foreach (var budget in bid.Spends)
            if (spent.Concat(bid.Spends).Count(budget.Equals) > lot.Allowance?.Invoke(budget)) return true;
        return false;
    }

    public void AddPending(in PendingPods pods)
    {
        foreach (var node in pods.Nodes) pending[node] = pending.GetValueOrDefault(node, Resources.Zero) + pods.Requests;
    }

    /// <summary>Whether the node would lack room for a pod if all pending pods that may go there did.</summary>
    public bool MayRunOut(LedgerNode node, PodTemplate pod) =>
        pending.TryGetValue(node.Bidder.Id, out var requests) && !ResourceFilter.Fits(pod.Requests, node.Free - requests);

    public void Add(LotBids lot, in LotPod pod, LedgerNode node, LotBid bid)
    {
        var template = lot.Template;
        entries.Add(new Entry(lot, pod, node, node.Free));
        node.Free = (node.Free - template.Requests) with { Devices = PlacementStrategy.LeftBy(template, node.Free.Devices) };
        node.Load = node.Load.With(lot.Use, template.Requests);
        node.Evicts = bid.Evicts is not null;
        spent.AddRange(bid.Spends.AsSpan());
        if (!template.HostPorts.IsDefaultOrEmpty) node.Ports.UnionWith(template.HostPorts);
        CountPod(node, pod, 1);
        Arrivals.Add(pod.Around, node.Bidder.Id);
        SiblingsOf(lot)?.Set(pod.Run.Pod, node.Bidder.Id, node.Zone);
    }

    /// <summary>Takes back the latest awards, none of which evicts.</summary>
    public void RollBackTo(int count)
    {
        while (entries.Count > count)
        {
            var (lot, pod, node, free) = entries[^1];
            entries.RemoveAt(entries.Count - 1);
            node.Free = free;
            node.Load = node.Load.Without(lot.Use, lot.Template.Requests);
            if (!lot.Template.HostPorts.IsDefaultOrEmpty) node.Ports.ExceptWith(lot.Template.HostPorts);
            CountPod(node, pod, -1);
            Arrivals.Remove(pod.Around, node.Bidder.Id);
            SiblingsOf(lot)?.Remove(pod.Run.Pod);
        }
    }

    void CountPod(LedgerNode node, in LotPod pod, int change)
    {
        node.Pods += change;
        CollectionsMarshal.GetValueRefOrAddDefault(node.OfWorkload, pod.Run.Pod.Workload, out _) += change;
        node.Version = ++Version;
    }
}
