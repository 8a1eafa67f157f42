using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Moves;

/// <summary>The scratch state of one plan: the cluster as it will be after the moves under way and those planned so far.</summary>
sealed class MoveBoard(
    NodeTimings timings, SlotTable slots, PlacedPods placed, Hearsay hearsay, IMemberList members, OwnRoom room, MoveCriteria criteria,
    Now now)
{
    const int MaxBidders = 8;

    /// <summary>A new node has its first figures by then. Plans include it meanwhile, so that the two waits overlap.</summary>
    public static readonly TimeSpan MaxMeasuring = TimeSpan.FromSeconds(60);

    static readonly TimeSpan MaxWarmUp = TimeSpan.FromMinutes(10);

    readonly Dictionary<NodeId, NodeFacts> nodes = [];
    readonly Dictionary<Uid, Replicas> workloads = [];
    readonly HashSet<PodRun> planned = [];
    readonly Dictionary<NodeId, Load> useOfPods = []; // looked up only
    Load? warmUp;

    public List<Move> Moves { get; } = [];

    public PlanKind Kind { get; set; }

    /// <summary>What other nodes have reported for this plan. Gossip stands in for the rest.</summary>
    public IReadOnlyDictionary<NodeId, PresentUse>? Uses { get; set; }

    /// <summary>What this node's new pods are expected to use beyond its present use.</summary>
    public Load EstimatedHere => room.Load.Estimated + (Kind == PlanKind.Requested ? warmUp ??= WarmUpOfMovedPods() : default);

    public bool IsPlanned(HeldPod pod) => planned.Contains(pod.Run);

    /// <summary>Null unless this is the slot's only run.</summary>
    public HeldPod? Hold(Slot slot, Admission placement)
    {
        if (!slots.Runs.IsOnly(slot, placement)) return null;
        if (slots.Objects.Find(slot.Id.Workload) is not { } workload) return null;
        if (!workloads.TryGetValue(workload.Uid, out var replicas))
            workloads[workload.Uid] = replicas = new(workload, slots, members, now.Wall);
        return new HeldPod(slot, placement, new Mobility(slot, workload), replicas, UseOf(placement)) { PlanKind = Kind };
    }

    public NodeFacts FactsOf(NodeId node, Slot slot) => FactsOf(node) with { Around = placed.Around(slot) };

    /// <summary>Gives back the room of a pod that leaves its node.</summary>
    public void Release(Slot slot, Admission placement) => nodes[placement.Node] = Without(FactsOf(placement.Node), slot, placement);

    /// <summary>Null if no node is better than its holder.</summary>
    /// <param name="excluded">Nodes that are not to get the pod.</param>
    public Move? Find(MoveCause cause, HeldPod pod, IReadOnlyCollection<NodeId>? excluded = null)
    {
        var from = pod.Placement.Node;
        var own = Without(FactsOf(from, pod.Slot), pod.Slot, pod.Placement);
        var holder = new Site(from, own with { OfWorkload = pod.Replicas.On(from) - 1, PodUse = pod.Use }, 0);
        if (cause == MoveCause.Overload) holder = holder with { UseOfPods = UseOfPodsOn(from) };
        if (!criteria.Applies(cause, pod, holder)) return null;

        var zones = pod.Replicas.ByZone();
        var zone = Siblings.ZoneOf(own.Labels);
        zones[zone] = zones.GetValueOrDefault(zone) - 1;
        holder = holder with { InZone = zones[zone] };
        var staysInZone = cause == MoveCause.Spread && StandsInForLostNode(pod, zone);
        List<Site> better = [];
        foreach (var member in members.Live)
        {
            if (member.Id == from || !pod.Slot.MayGoTo(member.Id) || excluded?.Contains(member.Id) == true) continue;
            if (member.State != MemberState.Alive || cause != MoveCause.Drain && HasJustCome(member)) continue;
            var facts = FactsOf(member.Id, pod.Slot) with { OfWorkload = pod.Replicas.On(member.Id), PodUse = pod.Use };
            if (staysInZone && Siblings.ZoneOf(facts.Labels) != zone) continue;

            // Pods that have just arrived will soon use more, and its bid will count that.
            facts = facts with { Load = facts.Load with { Used = facts.Load.Used + EstimatedOn(member.Id) } };
            var site = new Site(member.Id, facts, zones.GetValueOrDefault(Siblings.ZoneOf(facts.Labels)));
            var staysUnmeasured = criteria.LacksFigures(cause, pod, site) && now.Monotonic >= member.LiveSince + MaxMeasuring;
            if (!staysUnmeasured && criteria.IsBetter(cause, pod, holder, site)) better.Add(site);
        }
        return better.Count == 0
            ? null
            : new Move(pod, cause, holder, [.. criteria.InOrder(pod, better).Take(MaxBidders)], MoveCriteria.Explain(cause, pod, holder))
            {
                AwaitsFigures = better.TrueForAll(site => criteria.LacksFigures(cause, pod, site)),
            };
    }

    /// <summary>What keeps a pod off the other nodes, apart from their load. Null if nothing keeps it off one of them.</summary>
    public string? WhyNoNodeAccepts(HeldPod pod)
    {
        string? first = null;
        foreach (var member in members.Live)
        {
            if (member.Id == pod.Placement.Node || member.IsWitness) continue;
            var objection = Filtering.Object(pod.Slot.Template, FactsOf(member.Id, pod.Slot))?.Verdict.Reason;
            if (MoveCriteria.HasAllOtherReplicas(pod, pod.Replicas.On(member.Id))) objection ??= "it has all other replicas";
            if (objection is null) return null;
            first ??= $"no other node accepts it ({member.Name}: {objection})";
        }
        return first;
    }

    /// <summary>The best other node for a pod that has stopped; null if there is none.</summary>
    /// <param name="objections">Takes what speaks against each node.</param>
    public NodeId? FindSuccessor(HeldPod pod, List<string> objections)
    {
        var slot = pod.Slot;
        List<Site> sites = [];
        foreach (var member in members.All)
        {
            if (member.Id == pod.Placement.Node || member.IsWitness || member.State == MemberState.Left) continue;
            if (member.State != MemberState.Alive)
            {
                objections.Add($"{member.Name}: does not respond");
                continue;
            }
            var facts = FactsOf(member.Id, slot) with { Taken = hearsay.PortsOf(member.Id), OfWorkload = pod.Replicas.On(member.Id) };
            var objection = Filtering.Object(slot.Template, facts)?.Verdict.Reason ?? slot.Claims?.ObjectionsTo(slot)?.Invoke(member.Id);
            if (objection is null) sites.Add(new Site(member.Id, facts, 0));
            else objections.Add($"{member.Name}: {objection}");
        }
        return sites.Count == 0 ? null : criteria.InOrder(pod, sites).First().Node;
    }

    /// <summary>Takes the capacity of a pod that will arrive on a node.</summary>
    public void Reserve(NodeId node, Slot slot) => nodes[node] = FactsOf(node) with { Free = FactsOf(node).Free - slot.Template.Requests };

    /// <summary>The name of a node that would have a better place for the pod if it were not cordoned; null for none.</summary>
    public string? CordonedNodeFor(HeldPod pod)
    {
        foreach (var member in members.Live)
        {
            if (member.Id == pod.Placement.Node || FactsOf(member.Id) is not { Unschedulable: true } facts) continue;
            nodes[member.Id] = facts with { Unschedulable = false };
            var move = FindForLoad(pod);
            nodes[member.Id] = facts;
            if (move?.Targets.Any(site => site.Node == member.Id) == true) return member.Name;
        }

        return null;
    }

    public Move? FindForLoad(HeldPod pod) => Find(MoveCause.Overload, pod) ?? Find(MoveCause.Uneven, pod);

    public void Add(Move move)
    {
        var (slot, placement, _, replicas, use) = move.Pod;
        var to = move.Targets[0].Node;
        var target = FactsOf(to);
        nodes[to] = target with { Free = target.Free - slot.Template.Requests, Load = target.Load.With(use, slot.Template.Requests) };
        Release(slot, placement);
        replicas.Move(placement.Node, to, 1);
        planned.Add(placement.Run);
        Moves.Add(move);
    }

    /// <summary>Takes back all moves and releases. The counts of replicas are kept, since they take a look at every pod.</summary>
    public void Reset()
    {
        foreach (var move in Moves) move.Pod.Replicas.Move(move.Holder.Node, move.Targets[0].Node, -1);
        Moves.Clear();
        planned.Clear();
        nodes.Clear();
    }

    /// <summary>The auction keeps a lost node's pods in its zone. The default spread must not undo that while the node is down.</summary>
    bool StandsInForLostNode(HeldPod pod, string zone)
    {
        var isReplacement = pod.Run.Epoch > Epoch.First && pod.Slot.Instance is null;
        if (!isReplacement || zone.Length == 0 || Kind != PlanKind.Automatic || pod.Slot.Template.SpreadsFirst) return false;
        foreach (var member in members.All)
            if (member.State is MemberState.Dead or MemberState.Away && Siblings.ZoneOf(slots.SettingsOf(member.Id).Labels) == zone)
                return true;
        return false;
    }

    /// <summary>What gossip shows of it may be from before it went.</summary>
    bool HasJustCome(Member member) => now.Monotonic < member.LiveSince + timings.Comeback;

    NodeFacts FactsOf(NodeId node)
    {
        if (nodes.TryGetValue(node, out var known)) return known;

        // Without the typical pods, scores leave devices out: which of them a moving pod frees is not counted here.
        var facts = hearsay.Of(members.Find(node)!, default) with { Typical = null };
        if (Uses?.GetValueOrDefault(node) is { } use) facts = facts with { Load = use.Node };
        return nodes[node] = node == members.Self ? facts with { Free = room.Books.Free, Load = room.Load.WithoutEstimates } : facts;
    }

    NodeFacts Without(in NodeFacts node, Slot slot, Admission placement) => node with
    {
        Free = node.Free.GivenBack(slot.Template.Requests),
        Load = node.Load.Without(UseOf(placement), slot.Template.Requests),
    };

    Load EstimatedOn(NodeId node) => node == members.Self ? EstimatedHere : Uses?.GetValueOrDefault(node)?.Estimated ?? default;

    /// <summary>Without it, a second request would send more pods after those that are slow to take up their work.</summary>
    Load WarmUpOfMovedPods()
    {
        Load sum = default;
        foreach (var placement in slots.AdmissionsOf(members.Self))
        {
            if (now.Wall.UnixMilliseconds - placement.AdmittedAt.UnixMilliseconds > MaxWarmUp.TotalMilliseconds) continue;
            var wasMoved = slots.Find(placement.Run.Pod) is { } slot && LastMove.Of(slot)?.To == placement.Run.Epoch;
            if (wasMoved && room.Books.Find(placement.Run)?.Measured is { IsWarm: true } use) sum += use.Estimate.Above(use.Present);
        }

        return sum;
    }

    Load UseOfPodsOn(NodeId node)
    {
        if (useOfPods.TryGetValue(node, out var sum)) return sum;
        foreach (var placement in slots.AdmissionsOf(node))
            if (!placement.HasEnded) sum += UseOf(placement);
        return useOfPods[node] = sum;
    }

    Load UseOf(Admission placement)
    {
        if (room.Books.Find(placement.Run) is { } claim) return claim.Measured?.Present ?? claim.Use;
        if (Uses?.GetValueOrDefault(placement.Node) is { } use && use.Pods.TryGetValue(placement.Run, out var present)) return present;

        // The published figure is a forecast, which may be more than the whole node uses now.
        var published = placement.Use ?? default;
        return members.Find(placement.Node)?.Capacity.Load.Used is { } ofNode ? Load.Min(published, ofNode) : published;
    }
}
