using System.Diagnostics.Metrics;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Node.Metrics;

/// <summary>
/// The figures of one node, under the meter "Gossip", in UCUM units; every one carries the node's name. Counting allocates nothing.
/// Thread-safe.
/// </summary>
sealed class NodeMeter : IDisposable
{
    /// <summary>What to give to <c>dotnet-counters</c> or OpenTelemetry.</summary>
    public const string Name = "Gossip";

    static readonly Reject[] reasons = Enum.GetValues<Reject>();

    /// <summary>Seconds: from a delegate's start to an image's pull and a back-off.</summary>
    public static readonly InstrumentAdvice<double> Seconds = new(
        ) { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60] };

    readonly Meter meter;

    internal Meter Meter => meter;

    readonly Histogram<double> workloadStart, auction;
    readonly Counter<long> runs, runFailures;
    readonly long[] rejects = new long[reasons.Length];
    volatile int members, pods, voters, liveVoters;
    long datagramsIn, datagramsOut, framesIn, framesOut, bytesIn, bytesOut, overloads, turns;

    public NodeMeter(string node)
    {
        KeyValuePair<string, object?>[] tags = [new("node", node)];
        meter = new Meter(Name, null, tags);
        meter.CreateObservableCounter("gossip.datagrams.received", () => Volatile.Read(ref datagramsIn), "{datagram}");
        meter.CreateObservableCounter("gossip.datagrams.sent", () => Volatile.Read(ref datagramsOut), "{datagram}");
        meter.CreateObservableCounter("gossip.frames.received", () => Volatile.Read(ref framesIn), "{frame}");
        meter.CreateObservableCounter("gossip.frames.sent", () => Volatile.Read(ref framesOut), "{frame}");
        meter.CreateObservableCounter("gossip.bytes.received", () => Volatile.Read(ref bytesIn), "By", "decrypted payloads");
        meter.CreateObservableCounter("gossip.bytes.sent", () => Volatile.Read(ref bytesOut), "By", "payloads before encryption");
        meter.CreateObservableCounter("gossip.datagrams.overload", () =>
            Volatile.Read(ref overloads), "{datagram}", "dropped because the node was too busy");
        meter.CreateObservableCounter("gossip.turns", () => Volatile.Read(ref turns), "{turn}", "inputs that the event loop handled");
        meter.CreateObservableGauge("gossip.queue.length", () => QueueLength(), "{input}", "inputs waiting for the event loop");
        meter.CreateObservableGauge("gossip.members", () => members, "{member}", "live members");
        meter.CreateObservableGauge("gossip.voters", () => voters, "{voter}", "voters on the list");
        meter.CreateObservableGauge("gossip.voters.live", () => liveVoters, "{voter}", "live voters; locks need more than half");
        meter.CreateObservableGauge("gossip.pods", () => pods, "{pod}", "pods placed on this node");
        meter.CreateObservableCounter("gossip.rejects", () => reasons.Where(reason => reason != Reject.None)
            .Select(reason => new Measurement<long>(RejectsOf(reason), new KeyValuePair<string, object?>("reason", reason.ToString()))),
            "{message}", "dropped messages, by reason");
        workloadStart = meter.CreateHistogram("gossip.workload.start.duration", "s",
            "time from preparing a replica until its code starts", advice: Seconds);
        runs = meter.CreateCounter<long>("gossip.runs", "{run}", "runs of the app's code that have ended");
        runFailures = meter.CreateCounter<long>("gossip.run.failures", "{run}", "runs of the app's code that threw");
        auction = meter.CreateHistogram("gossip.auction.duration", "s",
            "time from pending to placed, for auctions that this node ran", advice: Seconds);
    }

    public Func<int> QueueLength { get; set; } = () => 0;

    /// <summary>How many there are now.</summary>
    public void Counts(int liveMembers, int ownPods) => (members, pods) = (liveMembers, ownPods);

    public void CountVoters(int listed, int live) => (voters, liveVoters) = (listed, live);

    public long RejectsOf(Reject reason) => Volatile.Read(ref rejects[(int)reason]);
    public void Rejected(Reject reason) => Interlocked.Increment(ref rejects[(int)reason]);
    public void Overloaded() => Interlocked.Increment(ref overloads);
    public void Turn() => Interlocked.Increment(ref turns);

    public void DatagramIn(int bytes) => Count(ref datagramsIn, ref bytesIn, bytes);
    public void DatagramOut(int bytes) => Count(ref datagramsOut, ref bytesOut, bytes);
    public void FrameIn(int bytes) => Count(ref framesIn, ref bytesIn, bytes);
    public void FrameOut(int bytes) => Count(ref framesOut, ref bytesOut, bytes);

    public void WorkloadStarted(string workload, TimeSpan took) =>
        workloadStart.Record(took.TotalSeconds, new KeyValuePair<string, object?>("workload", workload));

    /// <param name="kind">Such as <c>workload</c> or <c>schedule</c>.</param>
    public void Ran(string kind, string name, bool failed)
    {
        runs.Add(1, new("kind", kind), new("name", name));
        if (failed) runFailures.Add(1, new("kind", kind), new("name", name));
    }

    public void Measured(NodeMeasure what, TimeSpan took)
    {
        if (what == NodeMeasure.Auction) auction.Record(took.TotalSeconds);
    }

    public void Dispose() => meter.Dispose();

    static void Count(ref long count, ref long sum, int bytes)
    {
        Interlocked.Increment(ref count);
        Interlocked.Add(ref sum, bytes);
    }
}
