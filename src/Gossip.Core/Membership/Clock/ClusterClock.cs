using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// The time of day that every part of a node acts on. It runs with the monotonic clock, and moves only when most members' wall clocks
/// are on one side of it. So one wrong clock changes nothing, even among two nodes. (protocols/time.md)
/// </summary>
/// <remarks>Clocks are compared by their <see cref="ClockOffset.OriginOf"/> on this node's monotonic clock.</remarks>
sealed class ClusterClock(MemberTable table)
{
    /// <summary>With this node, seven clocks vote. More would take longer to correct a machine that has slept.</summary>
    const int MaxSamples = 6;

    /// <summary>A member list may have been under way this many milliseconds, so its time may seem that far behind.</summary>
    const long MaxListDelay = 2000;

    /// <summary>How long a node that has lost its peers keeps their time against its own clock.</summary>
    static readonly TimeSpan AloneTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How long a restarted node waits for the time of its former peers.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The peer read its clock between our ping and its ack, so its origin lies in a range.</summary>
    readonly record struct Sample(NodeId Node, long Min, long Max);

    readonly List<Sample> samples = [];
    Instant startedAt, steadySince;
    Instant? differsAloneSince;
    long origin, step;
    long? outvotedOrigin;
    bool isStarted, hasPeerTime;

    public ClockOffset Offset { get; private set; } = ClockOffset.None;

    /// <summary>How far the machine's clock is ahead; zero while it is right.</summary>
    public TimeSpan Ahead => TimeSpan.FromMilliseconds(Offset.Ahead);

    /// <summary>Takes the machine's clocks at the start of a turn, and returns the cluster's time.</summary>
    /// <param name="expectsPeers">The node had peers before it restarted, and has not met them all again.</param>
    public Now Advance(Now machine, bool expectsPeers)
    {
        var own = ClockOffset.OriginOf(machine.Wall, machine.Monotonic);
        if (!isStarted)
        {
            isStarted = true;
            startedAt = steadySince = machine.Monotonic;
            origin = own;
        }
        var isAlone = table.Live.Length <= 1;
        var ahead = Offset.Apply(machine).MachineAhead;

        // A clock that two peers have outvoted stays wrong when they leave, until somebody sets it.
        var isKnownWrong = outvotedOrigin is { } outvoted && Math.Abs(own - outvoted) <= ClockOffset.Tolerance;
        differsAloneSince = isAlone && ahead != 0 && !isKnownWrong ? differsAloneSince ?? machine.Monotonic : null;
        if (machine.Monotonic - differsAloneSince >= AloneTimeout) ahead = 0;
        Set(own, ahead, Offset.IgnoresSteps || !isAlone, machine.Monotonic);
        var isUncertain = expectsPeers && !hasPeerTime && machine.Monotonic - startedAt < StartTimeout;
        return Offset.Apply(machine) with { IsWallUncertain = isUncertain };
    }

    /// <summary>The milliseconds by which the cluster's time has jumped since the last call.</summary>
    public long TakeStep()
    {
        var taken = step;
        step = 0;
        return taken;
    }

    /// <summary>Every member's wall clock has jumped by this much, as in a test cluster that skips idle time.</summary>
    public void Skip(long milliseconds)
    {
        origin += milliseconds;
        Offset = Offset with { Origin = Offset.Origin + milliseconds };
        for (var i = 0; i < samples.Count; i++)
            samples[i] = samples[i] with { Min = samples[i].Min + milliseconds, Max = samples[i].Max + milliseconds };
    }

    public ClockReading Read(Now now) => new(
        new WallTime(origin + (now.Monotonic.Ticks / TimeSpan.TicksPerMillisecond)),
        (long)(now.Monotonic - steadySince).TotalMilliseconds);

    /// <summary>A peer has responded to a probe with its machine's wall clock.</summary>
    public void OnAck(NodeId peer, WallTime wall, Instant sentAt, Now now)
    {
        var at = 0;
        while (at < samples.Count && samples[at].Node != peer) at++;
        if (at < samples.Count) samples.RemoveAt(at);
        else if (samples.Count == MaxSamples) samples.RemoveAt(0);
        samples.Add(new Sample(peer, ClockOffset.OriginOf(wall, now.Monotonic), ClockOffset.OriginOf(wall, sentAt)));
        hasPeerTime |= samples.Count >= Math.Min((Voters / 2) + 1, Voters - 1);
        Vote(origin, now);
    }

    /// <summary>A peer has sent its cluster time. Unless most clocks disagree, the time that has been steady for longer wins.</summary>
    /// <param name="delay">How much older than usual the list may be because of overload.</param>
    public void OnReading(ClockReading peer, Now now, TimeSpan delay)
    {
        hasPeerTime = true;
        if (peer.SteadyFor <= Read(now).SteadyFor) return;
        var proposed = ClockOffset.OriginOf(peer.Time, now.Monotonic);
        var maxDelay = MaxListDelay + (long)delay.TotalMilliseconds;
        if (proposed > origin + ClockOffset.Tolerance || proposed < origin - maxDelay) Vote(proposed, now);
        if (Math.Abs(proposed - origin) <= MaxListDelay)
            steadySince = now.Monotonic - TimeSpan.FromMilliseconds(peer.SteadyFor);
    }

    int Voters => Math.Min(table.Live.Length, MaxSamples + 1);

    /// <summary>Takes the time nearest to the proposed one that is a median of the clocks.</summary>
    void Vote(long proposed, Now now)
    {
        var own = ClockOffset.OriginOf(now.MachineWall, now.Monotonic);
        Span<long> votes = stackalloc long[Math.Max(1, Voters)];
        votes.Fill(proposed); // A member that has not responded yet is no reason to move.
        votes[0] = own;
        var count = 1;
        foreach (var sample in samples)
            if (count < votes.Length && table.Find(sample.Node) is { IsLive: true })
                votes[count++] = Math.Clamp(proposed, sample.Min, sample.Max);
        votes.Sort();
        var ahead = own - Math.Clamp(proposed, votes[(votes.Length - 1) / 2], votes[votes.Length / 2]);

        // The narrower bound for becoming right keeps a clock at the limit from flapping.
        var tolerance = Offset.Ahead == 0 ? ClockOffset.Tolerance : ClockOffset.Tolerance / 2;
        Set(own, Math.Abs(ahead) > tolerance ? ahead : 0, ignoresSteps: true, now.Monotonic);
        if (count >= 3) outvotedOrigin = Offset.Ahead == 0 ? null : own;
    }

    void Set(long own, long ahead, bool ignoresSteps, Instant now)
    {
        // A step that was undone leaves a few milliseconds of rounding.
        if (Math.Abs(ahead) <= ClockOffset.Tolerance / 2) ahead = 0;
        var moved = own - ahead - origin;
        origin += moved;
        if (Math.Abs(moved) > MaxListDelay) steadySince = now;
        if (Math.Abs(moved) > ClockOffset.Tolerance) step += moved;

        // Most turns change nothing, and must not allocate.
        if (ahead != Offset.Ahead || ignoresSteps != Offset.IgnoresSteps || Math.Abs(own - Offset.Origin) > ClockOffset.Tolerance / 10)
            Offset = new ClockOffset(own, ahead, ignoresSteps);
    }
}
