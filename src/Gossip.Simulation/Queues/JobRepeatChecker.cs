using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>
/// Q13: within the grace, no job starts on both sides of a cut that leaves one side outnumbered. So only the jobs that had started before
/// it run twice. It judges each cut that divides a healthy cluster in two, until the next fault.
/// </summary>
/// <param name="noticedWithin">How long an owner may go on granting on a home's last confirmation.</param>
internal sealed class JobRepeatChecker(World world, TimeSpan noticedWithin) : Checker(world, "Q13")
{
    public static readonly TimeSpan FastNetwork = TimeSpan.FromMilliseconds(100);

    /// <param name="Minority">A bit for each node of the outnumbered side.</param>
    sealed record Cut(ulong Minority, TimeSpan At);

    readonly HashSet<string> availableQueues = new(StringComparer.Ordinal); // looked up only

    /// <summary>Whether the job's first start in this cut was in the minority.</summary>
    readonly Dictionary<Dot, bool> starts = []; // looked up only

    Cut? cut;
    bool isHealthy;

    public override void Started(SimNode node) => Forget();

    public override void Before(SimNode node, in NodeInput input)
    {
        if (input.Question is ServeQueue { Policy.RequiresMajority: false } serve) availableQueues.Add(serve.Queue);
    }

    public override void EverySecond() => Observe();

    public override void Signalled(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is not RunItem run || availableQueues.Contains(run.Queue)) return;
        Observe();
        if (cut is null || World.Elapsed - cut.At < noticedWithin || World.Elapsed - cut.At >= World.Timings.PartitionGrace) return;
        var isInMinority = Has(cut.Minority, node);
        World.Sometimes.Count(isInMinority ? "a job starts in a minority" : "a job starts in a majority");
        if (!starts.TryAdd(run.Item.Key, isInMinority) && starts[run.Item.Key] != isInMinority)
            Violated(node, $"starts {run.Item.Id} of {run.Queue}, which has also started on the other side since the cut");
    }

    static bool Has(ulong side, SimNode node) => (side >> node.Index & 1) != 0;

    void Observe()
    {
        if (!Array.TrueForAll(World.Nodes, node => node is { IsUp: true, IsPaused: false }))
        {
            Forget();
            return;
        }
        var side = ReachedBy(World.Nodes[0]);
        var minority = FindMinority(side);
        if (minority is { } outnumbered && isHealthy) cut = new Cut(outnumbered, World.Elapsed);
        else if (minority != cut?.Minority) Forget();
        isHealthy = Array.TrueForAll(World.Nodes, node => Has(side, node) && SeesAll(node));
    }

    void Forget()
    {
        cut = null;
        isHealthy = false;
        starts.Clear();
    }

    bool SeesAll(SimNode node) => node.Machine!.LiveMembers == World.Nodes.Length && node.Machine.Members.Authority.IsConnected;

    ulong ReachedBy(SimNode node) => World.Nodes.Where(other => other == node || !World.Network.IsBlocked(node.Index, other.Index))
        .Aggregate(0UL, (side, other) => side | 1UL << other.Index);

    /// <returns>Null unless the network is in two parts, of which one has fewer regular nodes.</returns>
    ulong? FindMinority(ulong side)
    {
        var rest = (1UL << World.Nodes.Length) - 1 - side;
        if (rest == 0 || Array.Exists(World.Nodes, node => ReachedBy(node) != (Has(side, node) ? side : rest))) return null;
        var lead = World.Nodes.Where(node => !GuestRole.Is(node.Config.Card)).Sum(node => Has(side, node) ? 1 : -1);
        return lead == 0 ? null : lead < 0 ? side : rest;
    }
}
