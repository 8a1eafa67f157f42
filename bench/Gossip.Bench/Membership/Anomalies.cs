using Gossip.Bench.Baseline;

namespace Gossip.Bench.Membership;

/// <summary>What is wrong with a faulty member.</summary>
enum Anomaly
{
    /// <summary>Its messages wait, in both directions, while its timers run. This is the anomaly of Lifeguard's paper.</summary>
    Blocked,

    /// <summary>It receives nothing. Taking turns with good times, this is the flip-flop of Rapid's paper.</summary>
    Deaf,

    /// <summary>80 % of what is sent to it is lost.</summary>
    IngressLoss,

    /// <summary>80 % of what it sends is lost.</summary>
    EgressLoss,
}

/// <summary>What happened in one experiment, or in many. A death counts once at each member that records it.</summary>
/// <param name="FalsePositives">Deaths of members that never had the anomaly.</param>
/// <param name="AtHealthy">Those of them that a healthy member recorded.</param>
/// <param name="OfFaulty">Deaths of members that had it.</param>
readonly record struct Outcome(long FalsePositives, long AtHealthy, long OfFaulty, long Messages, long Bytes)
{
    public static Outcome operator +(Outcome a, Outcome b) => new(
        a.FalsePositives + b.FalsePositives, a.AtHealthy + b.AtHealthy, a.OfFaulty + b.OfFaulty,
        a.Messages + b.Messages, a.Bytes + b.Bytes);
}

/// <summary>
/// The first <paramref name="Faulty"/> members of a settled cluster have an anomaly, all at the same time.
/// Sources: Dadgar, Phillips, Currey, "Lifeguard", 2017; Suresh et al., "Stable and consistent membership at scale with Rapid", 2018.
/// </summary>
/// <param name="Baseline">Null for Gossip.</param>
sealed record Anomalies(BaselineOptions? Baseline, int Nodes, int Faulty, Anomaly Kind, ulong Seed)
{
    static readonly TimeSpan Settle = TimeSpan.FromSeconds(5), Aftermath = TimeSpan.FromSeconds(15);

    /// <summary>Anomalies take turns with good intervals, up to the first one that ends after the total time.</summary>
    public Outcome Repeat(TimeSpan duration, TimeSpan interval, TimeSpan total)
    {
        var run = Start();
        var (before, bytesBefore, end) = (run.Network.SentByAll.Messages, run.Bytes, run.Elapsed + total);
        Outcome seen = default;
        run.Died = (observer, member) => seen += member < Faulty ? new(0, 0, 1, 0, 0) : new(1, observer < Faulty ? 0 : 1, 0, 0, 0);
        while (true)
        {
            Set(run, true);
            run.RunFor(duration);
            Set(run, false);
            if (run.Elapsed >= end) break;
            run.RunFor(interval);
        }
        run.RunFor(Aftermath);
        return seen with { Messages = run.Network.SentByAll.Messages - before, Bytes = run.Bytes - bytesBefore };
    }

    /// <summary>
    /// One lasting anomaly. For each faulty member, the seconds until the first and until the last healthy member had it for dead;
    /// infinite if that took longer than the limit.
    /// </summary>
    public (double First, double All)[] Detect(TimeSpan limit)
    {
        var run = Start();
        var from = run.Elapsed;
        var times = Enumerable.Repeat((First: double.PositiveInfinity, All: double.PositiveInfinity), Faulty).ToArray();
        var observers = times.Select(_ => new HashSet<int>()).ToArray();
        run.Died = (observer, member) =>
        {
            if (member >= Faulty || observer < Faulty || !observers[member].Add(observer)) return;
            if (observers[member].Count == 1) times[member].First = (run.Elapsed - from).TotalSeconds;
            if (observers[member].Count == Nodes - Faulty) times[member].All = (run.Elapsed - from).TotalSeconds;
        };
        Set(run, true);
        while (run.Elapsed - from < limit && times.Any(time => double.IsInfinity(time.All))) run.RunFor(TimeSpan.FromSeconds(1));
        return times;
    }

    MemberRun Start()
    {
        var run = MemberRun.Start(Baseline, Nodes, Seed);
        run.Network.DelaysStreams = true; // otherwise the probe over TCP would hide every loss
        run.RunFor(Settle);
        return run;
    }

    void Set(MemberRun run, bool isOn)
    {
        for (var node = 0; node < Faulty; node++)
        {
            if (Kind != Anomaly.Blocked) SetLinks(run, node, isOn);
            else if (isOn) run.Network.Hold(node);
            else run.Release(node);
        }
    }

    void SetLinks(MemberRun run, int node, bool isOn)
    {
        var loss = isOn ? 0.8 : 0;
        for (var other = 0; other < Nodes; other++)
        {
            if (Kind == Anomaly.Deaf) run.Network.Block(other, node, isOn);
            else if (Kind == Anomaly.IngressLoss) run.Network.Lose(other, node, loss);
            else run.Network.Lose(node, other, loss);
        }
    }
}
