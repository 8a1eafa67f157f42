using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Whether this node is fit to judge others. A missing ack says nothing about its sender if this node did not run, has not read its input,
/// or gets no response from anybody. Each such sign raises a score that stretches the node's probes; each clean probe lowers it.
/// Source: the local health multiplier of Dadgar, Phillips, Currey, "Lifeguard", 2017. Stalls and the hold on silence are additions.
/// </summary>
sealed class LocalHealth(NodeConfig config, MemberTable table)
{
    /// <summary>Lifeguard's S is 8. Stalls and silence stop verdicts here, so probes need not slow down as much.</summary>
    public const int MaxMultiplier = 4;

    /// <summary>Unread inputs that count as a stall: an ack may be among them, and a healthy loop reads 64 between two timers.</summary>
    public const int Backlog = 256;

    /// <summary>Lifeguard's beta: the hold on silence lasts at most this many suspicion timeouts.</summary>
    const int MaxHolds = 6;

    readonly LagMeter meter = new();
    Instant? stalledAt, silentSince;

    /// <inheritdoc cref="LagMeter.Lag"/>
    public TimeSpan Lag => meter.Lag;

    /// <inheritdoc cref="LagMeter.Peak"/>
    public TimeSpan PeakLag => meter.Peak;

    /// <summary>What peers allow for.</summary>
    public TimeSpan AnnouncedLag { get; set; }

    /// <summary>What the probe interval and timeout are multiplied by: 1 for a healthy node.</summary>
    public int Multiplier { get; private set; } = 1;

    /// <summary>Nobody responded for the whole hold. That is a partition, so the node judges at the normal pace again.</summary>
    public bool IsCutOff { get; private set; }

    /// <summary>Nobody responds, and it is too early to tell a partition from a fault of this node.</summary>
    public bool IsSilent => silentSince is not null && !IsCutOff;

    /// <inheritdoc cref="IMemberList.ReachesNobody"/>
    public bool ReachesNobody { get; private set; }

    public bool HasStalledSince(Instant since) => stalledAt >= since;

    /// <inheritdoc cref="IMemberList.LagWith"/>
    public TimeSpan LagWith(NodeId node)
    {
        var sum = node != config.Card.Id && table.Find(node) is { } peer ? Lag + peer.Capacity.Lag : Lag;
        return sum < LagMeter.Max ? sum : LagMeter.Max;
    }

    public void BeginTurn(Turn turn)
    {
        meter.StartedAt ??= turn.Monotonic;
        meter.Add(turn.Effects.Waited, turn.Monotonic);
    }

    /// <summary>A timer fires. True if it is later than expected (GC, SIGSTOP, no CPU) or overtakes a backlog.</summary>
    public bool Stalls(Instant due, Turn turn)
    {
        var late = turn.Monotonic - due;
        meter.Add(late, turn.Monotonic);

        // The timeouts allow for a lag that is known. If that counted as a stall, an overloaded node would never detect a death.
        var tolerance = (config.Timings.ProbeTimeout / 2 * Multiplier) + meter.KnownAt(due);
        if (late <= tolerance && turn.Effects.UnreadInputs < Backlog) return false;
        var isKnown = stalledAt is { } last && turn.Monotonic - last < tolerance; // one pause makes many timers late
        stalledAt = turn.Monotonic;
        if (isKnown) return true;
        Worsen();
        if (late > config.Timings.ProbeInterval)
            Note(NoteLevel.Information, "Stalled", $"did not run for at least {Seconds(late)} (paused, or starved of CPU)", turn);
        return true;
    }

    public void Worsen()
    {
        if (!IsCutOff) Multiplier = Math.Min(MaxMultiplier, Multiplier + 1);
    }

    public void Improve() => Multiplier = Math.Max(1, Multiplier - 1);

    /// <summary>An ack or a nack came, however late: this node can send and receive.</summary>
    public void OnResponse() => (silentSince, IsCutOff, ReachesNobody) = (null, false, false);

    /// <summary>A probe got neither an ack nor any of the nacks that it expected.</summary>
    public void OnSilence(Turn turn)
    {
        if (IsCutOff) return;
        Worsen();
        silentSince ??= turn.Monotonic;
        var (silent, suspicion) = (turn.Monotonic - silentSince.Value, Suspicions.Longest(config.Timings, table.Live.Length));
        silent -= Timeouts.OverloadGrace(AnnouncedLag); // the others wait that much longer for this node too
        ReachesNobody |= silent >= suspicion;
        // The more peers are silent at once, the likelier it is that the fault is here.
        var hold = suspicion * Math.Min(MaxHolds, table.Live.Length - 2);
        if (silent < hold) return;
        (IsCutOff, Multiplier) = (true, 1);
        var total = turn.Monotonic - silentSince.Value;
        Note(NoteLevel.Warning, "CutOff", $"no member has responded for {Seconds(total)}: check the network of this machine", turn);
    }

    /// <summary>No member is left that could break the silence with a nack.</summary>
    public void OnNoWitness() => silentSince = null;

    void Note(NoteLevel level, string reason, string text, Turn turn) => turn.Note(new NodeNote(level, reason, config.Card.Name, text));

    static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");
}
