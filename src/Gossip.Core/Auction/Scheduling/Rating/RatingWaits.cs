using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>A lot's wait for the ratings of host apps: for its own, or for those of lots ahead that may take the same capacity.</summary>
sealed class RatingWait(Instant since, ulong firstRound)
{
    public Instant Since => since;
    public ulong FirstRound => firstRound;
    public ulong LastRound { get; set; }

    /// <summary>The nodes that are still rating it.</summary>
    public HashSet<NodeId> Raters { get; } = [];

    public QueuePosition Position { get; set; }
    public PendingPods Pods { get; set; }
}

/// <summary>
/// The auctioneer's side of ratings. A round never waits for a host app. It leaves out the lots that are being rated, and they join another
/// round when the last node has sent <see cref="RatingsDone"/>. Meanwhile the lots behind them leave them their capacity.
/// </summary>
sealed class RatingWaits(OpenPods open)
{
    /// <summary>A rule's timeout is at most a minute. After this, the bids decide as they are.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    /// <summary>The notice may be lost, or wait for a slower pod of the same request.</summary>
    static readonly TimeSpan MinPoll = TimeSpan.FromMilliseconds(100), MaxPoll = TimeSpan.FromSeconds(1);

    /// <summary>A lot whose round is so late has another auctioneer now, or is held up otherwise.</summary>
    static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    readonly HashSet<Lot> lots = [];

    /// <summary>The nodes whose ratings a round lacks for one of its lots.</summary>
    public static ImmutableArray<NodeId> RatersOf(Round round, int index, Lot lot, Instant now) => now - lot.RatingWait?.Since >= MaxWait
        ? []
        : [.. round.BidsFor(index).Where(one => one.Bid.Rejection == Rejection.Rating).Select(one => one.Node)
            .Except(round.Plan.Lots[index].Consulted)];

    public void Add(Lot lot, Round round, ImmutableArray<NodeId> raters, PendingPods pods, Instant now)
    {
        var wait = lot.RatingWait ??= new RatingWait(round.Plan.StartedAt, round.Plan.Number);
        wait.LastRound = round.Plan.Number;
        wait.Position = lot.Position;
        wait.Pods = pods;
        wait.Raters.Clear();
        wait.Raters.UnionWith(raters.Except(round.Rated));
        lots.Add(lot);

        var isDone = !raters.IsEmpty && wait.Raters.Count == 0;
        var poll = TimeSpan.FromTicks(Math.Clamp((now - wait.Since).Ticks / 2, MinPoll.Ticks, MaxPoll.Ticks));
        lot.Postpone(isDone ? now : now + poll);
    }

    public void Remove(Lot lot)
    {
        lot.RatingWait = null;
        lots.Remove(lot);
    }

    public void OnDone(NodeId node, ulong round, Instant now)
    {
        var hasEnded = false;
        foreach (var lot in lots)
        {
            var wait = lot.RatingWait!;
            var wasAsked = wait.FirstRound <= round && round <= wait.LastRound;
            hasEnded |= wasAsked && wait.Raters.Remove(node) && wait.Raters.Count == 0;
        }
        if (!hasEnded) return;
        foreach (var lot in lots.Where(lot => lot.RatingWait!.Raters.Count == 0))
        {
            lot.Postpone(now);
            open.Changed.Add(lot);
        }
    }

    /// <summary>The waits of a namespace's lots that are not in a round, first in the queue first.</summary>
    public Queue<RatingWait> Outside(string @namespace, IEnumerable<Lot> inRound, Instant now)
    {
        if (lots.Count == 0) return [];
        foreach (var lot in lots.Where(lot => lot.Pods.Count == 0 || now - lot.NextRound > MaxDelay).Except(inRound).ToArray()) Remove(lot);
        var waits = lots.Except(inRound).Where(lot => lot.Namespace == @namespace).Select(lot => lot.RatingWait!);
        return new(waits.OrderBy(wait => wait.Position));
    }
}
