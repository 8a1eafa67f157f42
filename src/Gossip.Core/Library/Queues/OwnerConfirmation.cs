using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// A round of probes by which an owner learns that no other owner is at work. The member list cannot tell: after a cut it lists the other
/// side as live for some seconds. A round holds until the homes change or one of them disagrees, so starts pay nothing for it.
/// </summary>
sealed class OwnerConfirmation(string queue, QueueHost host, QueueReplica replica)
{
    /// <summary>A round that takes longer is repeated only once a second.</summary>
    static readonly TimeSpan QuickFor = TimeSpan.FromSeconds(2);

    readonly HashSet<NodeId> responded = [];

    /// <summary>The hosts that see the same homes and have nothing to hand over, with the items that they run.</summary>
    readonly SortedDictionary<NodeId, QueueRun[]> agreed = [];

    ulong number = host.NewToken();
    Instant probeAt;
    Instant? startedAt;

    /// <summary>A majority has responded, or every host of this side. That is enough for plain jobs.</summary>
    public bool HasResponses { get; private set; }

    /// <summary>Every live host has agreed, and this owner knows all runs that must not overlap.</summary>
    public bool IsComplete { get; private set; }

    public bool HasResponded(NodeId peer) => responded.Contains(peer);

    /// <summary>The live hosts that have not agreed yet.</summary>
    public IEnumerable<NodeId> Awaited =>
        host.Members.Live.ToArray().Select(member => member.Id).Where(node => node != host.Members.Self && !agreed.ContainsKey(node));

    public void Restart()
    {
        number = host.NewToken();
        HasResponses = IsComplete = false;
        probeAt = default;
        startedAt = null;
        responded.Clear();
        agreed.Clear();
    }

    public void OnResponse(NodeId sender, in QueueDrained response)
    {
        if (response.Number != number) return;
        responded.Add(sender);
        // A host of release 0.6 responds only when it is drained, and sends no view.
        var view = response.View ?? new HostView(replica.Homes, IsDrained: true, [], []);
        foreach (var process in view.Exited) host.Members.Exits?.Add(process.Id, process.Boot);
        if (view.IsDrained && view.Homes == replica.Homes) agreed[sender] = view.Running;
    }

    /// <summary>That home may already have handed over to another owner, which then lacks what it has just stored.</summary>
    public void OnDisagreement(NodeId home)
    {
        if (IsComplete || agreed.ContainsKey(home)) Restart();
    }

    /// <param name="mayComplete">This side leads, and no run can be hidden on hosts that are out of reach.</param>
    /// <param name="onRunning">Called at the completion, for each run that a host has listed.</param>
    public void Advance(bool mayComplete, Action<NodeId, QueueRun> onRunning)
    {
        if (IsComplete) return;
        HasResponses = HasResponses || AllPeersAreIn(responded) || HasMajority();
        if (!mayComplete || !AllPeersAreIn(agreed.Keys)) return;
        IsComplete = true;
        foreach (var (worker, runs) in agreed)
            foreach (var run in runs) onRunning(worker, run);
    }

    /// <param name="awaitsExit">Also asks the likely homes again, which may have seen the process of a silent host exit.</param>
    public void Probe(bool awaitsExit, Turn turn)
    {
        var now = turn.Monotonic;
        startedAt ??= now;
        if (now >= probeAt)
        {
            probeAt = now + (now - startedAt < QuickFor ? host.Retry : QueueHost.Heartbeat);
            var probe = new QueueProbe(queue, replica.Tenure, number)
            {
                Slots = replica.Store.Index.Owned,
                Exited = HostView.ExitsKnownTo(host),
            };
            foreach (var member in host.Members.Live)
            {
                var isAwaited = !IsComplete && !agreed.ContainsKey(member.Id);
                var mayKnowExit = awaitsExit && replica.Placement.Nearby.Contains(member.Id);
                if (member.Id == host.Members.Self || !(isAwaited || mayKnowExit)) continue;
                host.Send(member.Id, probe with { WantsView = host.ReadsViews(member.Id) }, turn);
            }
        }
        host.FlushAt(probeAt, turn);
    }

    bool AllPeersAreIn(ICollection<NodeId> nodes)
    {
        foreach (var member in host.Members.Live)
            if (member.Id != host.Members.Self && !nodes.Contains(member.Id)) return false;
        return true;
    }

    bool HasMajority()
    {
        if (responded.Count == 0) return false;
        var regular = responded.Append(host.Members.Self).Count(node => host.Members.Find(node) is { IsLive: true, IsGuest: false });
        return 2 * regular > host.Members.Authority.Known;
    }
}
