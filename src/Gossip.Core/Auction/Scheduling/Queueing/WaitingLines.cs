using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>Lots of one pod that wait for the same capacity, in their order.</summary>
/// <param name="declined">The nodes that reject them even if they have room, in order of their ids.</param>
sealed class WaitingLine(LineShape shape, ImmutableArray<NodeId> declined)
{
    public LineShape Shape => shape;
    public ImmutableArray<NodeId> Declined => declined;

    /// <summary>By <see cref="Lot.LinePosition"/>.</summary>
    public SortedSet<Lot> Lots { get; } = new(Comparer<Lot>.Create((one, other) => one.LinePosition.CompareTo(other.LinePosition)));

    /// <summary>The first lot that the present round has no capacity for; null if there is none.</summary>
    public QueuePosition? Rest { get; set; }
}

/// <summary>
/// Keeps a backlog cheap. Of the lots in a line only the first has a back-off and reacts to freed capacity, and the others are parked.
/// A round takes as many from the front as gossip shows room for, and one more, which reserves a node.
/// </summary>
sealed class WaitingLines(SlotTable slots, IMemberList members, Hearsay hearsay, OpenPods open)
{
    readonly Dictionary<LineShape, List<WaitingLine>> lines = [];

    /// <summary>Those that may have another first lot.</summary>
    readonly HashSet<WaitingLine> shortened = [];

    public bool MustAdvance => shortened.Count > 0;

    /// <summary>Puts a due lot into its line, if it has one.</summary>
    public void Join(Lot lot, Slot sample)
    {
        var shape = lot.Pods.Count == 1 ? LineShape.Of(sample, slots) : null;
        if (shape is null) Leave(lot);
        else MoveTo(lot, shape, lot.Line?.Declined ?? []);
    }

    /// <summary>Moves a lot to the line of those that the same nodes have declined.</summary>
    public void SetDeclined(Lot lot, ImmutableArray<NodeId> nodes) => MoveTo(lot, lot.Line!.Shape, nodes);

    public void Leave(Lot lot)
    {
        if (lot.Line is not { } line) return;
        line.Lots.Remove(lot);
        lot.Line = null;
        lot.IsParked = false;
        shortened.Add(line);
        if (line.Lots.Count > 0) return;
        var ofShape = lines[line.Shape];
        ofShape.Remove(line);
        if (ofShape.Count == 0) lines.Remove(line.Shape);
    }

    /// <summary>Another node may auction them now.</summary>
    public void Clear(Instant now)
    {
        foreach (var lot in lines.Values.SelectMany(ofShape => ofShape).SelectMany(line => line.Lots))
        {
            lot.Line = null;
            if (lot.IsParked) lot.MoveUp(now);
        }
        lines.Clear();
        shortened.Clear();
    }

    /// <summary>Makes the lots due that have become the first of their lines.</summary>
    /// <param name="listening">The lots that react to freed capacity already.</param>
    public void Advance(HashSet<Lot> listening, Instant now)
    {
        foreach (var line in shortened)
        {
            if (line.Lots.Min is not { RatingWait: null } first || listening.Contains(first)) continue;
            first.MoveUp(now);
            open.Changed.Add(first);
        }
        shortened.Clear();
    }

    public IEnumerable<WaitingLine> Of(LineShape shape) => lines.GetValueOrDefault(shape) ?? [];

    /// <summary>Cuts a line for a round.</summary>
    /// <returns>The lots that there seems to be room for, and the one after them or null.</returns>
    public (List<Lot> Fitting, Lot? Next) Cut(WaitingLine line)
    {
        var room = RoomFor(line, line.Lots.Count);
        var front = line.Lots.Take(room + 2).ToList();
        line.Rest = front.ElementAtOrDefault(room + 1)?.LinePosition;
        return (front[..room], front.ElementAtOrDefault(room));
    }

    /// <summary>For how many of a line's pods gossip shows room, up to a limit.</summary>
    public int RoomFor(WaitingLine line, int limit)
    {
        if (open.SampleOf(line.Lots.Min!) is not { Template: var pod }) return 0;
        var count = 0;
        foreach (var member in members.Live)
        {
            if (count == limit) break;
            if (line.Declined.Contains(member.Id) || !Hearsay.MayHaveRoom(member, pod)) continue;
            var facts = hearsay.Of(member, default);
            if (!Filtering.PassesFixed(pod, facts)) continue;
            for (var free = facts.Free; count < limit && ResourceFilter.Fits(pod, free); free -= pod.Requests) count++;
        }
        return count;
    }

    /// <summary>After <see cref="Cut"/>: the nodes that older pods wait for which the round leaves out. Null if there are none.</summary>
    public Predicate<NodeId>? NodesAhead(Lot lot)
    {
        if (lot.Line is not { } own) return null;
        var ahead = lines[own.Shape].FindAll(line => line.Rest is { } rest && !lot.LinePosition.IsAheadOf(rest));
        return ahead.Count == 0 ? null : node => ahead.Exists(line => !line.Declined.Contains(node));
    }

    void MoveTo(Lot lot, LineShape shape, ImmutableArray<NodeId> declined)
    {
        if (lot.Line is { } present && present.Shape == shape && present.Declined.SequenceEqual(declined)) return;
        Leave(lot);
        var ofShape = CollectionsMarshal.GetValueRefOrAddDefault(lines, shape, out _) ??= [];
        var line = ofShape.Find(other => other.Declined.SequenceEqual(declined));
        if (line is null) ofShape.Add(line = new WaitingLine(shape, declined));
        lot.Line = line;
        lot.LinePosition = lot.Position;
        line.Lots.Add(lot);
    }
}
