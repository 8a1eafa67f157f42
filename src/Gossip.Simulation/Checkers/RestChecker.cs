using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// REST: a cluster at rest appends nothing to its logs, although the auctions of its Pending pods go on. This only records the last write
/// and the last round. <see cref="Scenarios.RestPhase"/> says when the cluster is to be at rest.
/// </summary>
internal sealed class RestChecker(World world) : Checker(world, "REST")
{
    /// <summary>A round that leads to a write has done so by then.</summary>
    static readonly TimeSpan RoundEnds = TimeSpan.FromSeconds(2);

    SimNode? writer;
    string written = "";
    TimeSpan writtenAt;
    TimeSpan? askedAt; // first after the last write, and not of the round that led to it

    /// <summary>Nothing was written for so long, and a whole round was called in that time.</summary>
    public bool IsQuietFor(TimeSpan time) => World.Elapsed - writtenAt >= time && World.Elapsed - askedAt >= RoundEnds;

    public void Fail(TimeSpan after) => Violated(writer, FormattableString.Invariant(
        $"does not come to rest within {after.TotalSeconds:0} s: its last write, at {writtenAt.TotalSeconds:0.0} s, was {written}"));

    public override void Logged(SimNode node, ReadOnlySpan<byte> record) =>
        (writer, written, writtenAt, askedAt) = (node, "no row", World.Elapsed, null);

    public override void RowChanged(SimNode node, in RowChange change) => written = change.Kind switch
    {
        RowKind.Object => "an object",
        RowKind.Admission => "a placement",
        RowKind.Summary => "the summary of an auction",
        _ => "a fact about a pod or workload",
    };

    public override void MessageArrives(SimNode at, NodeId sender, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind == MessageKind.BidRequest && World.Elapsed - writtenAt >= RoundEnds) askedAt ??= World.Elapsed;
    }
}
