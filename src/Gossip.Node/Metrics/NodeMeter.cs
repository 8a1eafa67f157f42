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

    readonly Histogram<double> workloadStart, auction, storeSync, requestDuration, runDuration;
    readonly Counter<long> runs, runFailures, requests;
    readonly long[] rejects = new long[reasons.Length];
    volatile int members, pods, voters, liveVoters;
    long datagramsIn, datagramsOut, framesIn, framesOut, bytesIn, bytesOut, overloads, turns;
    volatile int rows, quarantined, openAuctions;
    volatile bool isSynced, isDiskFull;
    volatile string[] problems = [];
    long rowChanges, repairs, logBytes, compactions;

    public NodeMeter(string node)
    {
        KeyValuePair<string, object?>[] tags = [new("node", node)];
        meter = new Meter(Name, null, tags);
        Totals = new MeterTotals(meter);
        meter.CreateObservableCounter("gossip.datagrams.received", () => Volatile.Read(ref datagramsIn), "{datagram}", "from peers");
        meter.CreateObservableCounter("gossip.datagrams.sent", () => Volatile.Read(ref datagramsOut), "{datagram}", "to peers");
        meter.CreateObservableCounter("gossip.frames.received", () => Volatile.Read(ref framesIn), "{frame}", "over streams from peers");
        meter.CreateObservableCounter("gossip.frames.sent", () => Volatile.Read(ref framesOut), "{frame}", "over streams to peers");
        meter.CreateObservableCounter("gossip.bytes.received", () => Volatile.Read(ref bytesIn), "By", "decrypted payloads");
        meter.CreateObservableCounter("gossip.bytes.sent", () => Volatile.Read(ref bytesOut), "By", "payloads before encryption");
        meter.CreateObservableCounter("gossip.datagrams.overload", () =>
            Volatile.Read(ref overloads), "{datagram}", "dropped because the node was too busy");
        meter.CreateObservableCounter("gossip.turns", () => Volatile.Read(ref turns), "{turn}", "inputs that the event loop handled");
        meter.CreateObservableGauge("gossip.queue.length", () => QueueLength(), "{input}", "inputs waiting for the event loop");
        meter.CreateObservableGauge("gossip.members", () => members, "{member}", "live members");
        meter.CreateObservableGauge("gossip.voters", () => voters, "{voter}", "voters on the list");
        meter.CreateObservableGauge("gossip.voters.live", () => liveVoters, "{voter}", "live voters; locks need more than half");
        meter.CreateObservableGauge("gossip.health.problems", () =>
            problems.Select(type => new Measurement<int>(1, new KeyValuePair<string, object?>("type", type))),
            "{problem}", "1 for each type of health problem that this node has");
        meter.CreateObservableGauge("gossip.pods", () => pods, "{pod}", "pods placed on this node");
        meter.CreateObservableCounter("gossip.rejects", () => reasons.Where(reason => reason != Reject.None)
            .Select(reason => new Measurement<long>(RejectsOf(reason), new KeyValuePair<string, object?>("reason", reason.ToString()))),
            "{message}", "dropped messages, by reason");
        workloadStart = meter.CreateHistogram("gossip.workload.start.duration", "s",
            "time from preparing a replica until its code starts", advice: Seconds);
        runs = meter.CreateCounter<long>("gossip.runs", "{run}", "runs of the app's code that have ended");
        runFailures = meter.CreateCounter<long>("gossip.run.failures", "{run}", "runs of the app's code that threw");
        runDuration = meter.CreateHistogram<double>("gossip.run.duration", "s", "time that runs of the app's code took",
            advice: new() { HistogramBucketBoundaries = [.. Seconds.HistogramBucketBoundaries!, 300, 900, 3600] });
        auction = Totals.FromZero(meter.CreateHistogram("gossip.auction.duration", "s",
            "time from pending to placed, for auctions that this node ran", advice: Seconds));
        meter.CreateObservableGauge("gossip.auctions", () => openAuctions, "{pod}", "pods that wait for a node");
        meter.CreateObservableGauge("gossip.replication.rows", () => rows, "{row}", "records in this node's copy of the state");
        meter.CreateObservableGauge("gossip.replication.synced", () => isSynced ? 1 : 0, "{node}", "1 once it has caught up with a peer");
        meter.CreateObservableCounter("gossip.replication.changes", () => Volatile.Read(ref rowChanges), "{change}", "changes of records");
        meter.CreateObservableCounter("gossip.replication.repairs", () =>
            Volatile.Read(ref repairs), "{change}", "changes that came by anti-entropy, because gossip had not brought them");
        meter.CreateObservableCounter("gossip.replication.unreadable", () => (long)quarantined, "{row}", "records that could not be read");
        storeSync = Totals.FromZero(meter.CreateHistogram("gossip.store.sync.duration", "s", "time to sync the log", advice: Seconds));
        meter.CreateObservableGauge("gossip.store.log.size", () => Volatile.Read(ref logBytes), "By", "the log since the last snapshot");
        meter.CreateObservableGauge("gossip.store.full", () => isDiskFull ? 1 : 0, "{disk}", "1 while the disk has no room for the log");
        meter.CreateObservableCounter("gossip.store.compactions", () => Volatile.Read(ref compactions), "{snapshot}", "snapshots written");
        requests = meter.CreateCounter<long>("apiserver.request", "{request}", "requests to the API that have ended");
        requestDuration = meter.CreateHistogram("apiserver.request.duration", "s",
            "time to serve requests for objects, without watches and streams", advice: Seconds);
    }

    public MeterTotals Totals { get; }

    public Func<int> QueueLength { get; set; } = () => 0;

    /// <summary>How many there are now.</summary>
    public void Counts(int liveMembers, int ownPods) => (members, pods) = (liveMembers, ownPods);

    public void CountVoters(int listed, int live) => (voters, liveVoters) = (listed, live);

    public void CountRows(int held, long changes, long repaired, int unreadable, bool synced)
    {
        (rows, quarantined, isSynced) = (held, unreadable, synced);
        Volatile.Write(ref rowChanges, changes);
        Volatile.Write(ref repairs, repaired);
    }

    public void CountProblems(string[] types) => problems = types;

    public void CountAuctions(int open) => openAuctions = open;

    public void StoreSynced(TimeSpan took, long log)
    {
        storeSync.Record(took.TotalSeconds);
        if (log != long.MaxValue) Volatile.Write(ref logBytes, log); // which only asks for a snapshot
    }

    public void StoreCompacted() => Interlocked.Increment(ref compactions);
    public void StoreFull(bool isFull) => isDiskFull = isFull;

    /// <param name="took">Null for a request that lasts as long as its client wants.</param>
    public void Served(string verb, string resource, string code, TimeSpan? took)
    {
        requests.Add(1, new("code", code), new("resource", resource), new("verb", verb));
        if (took is { } time) requestDuration.Record(time.TotalSeconds, new KeyValuePair<string, object?>("verb", verb));
    }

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

    public void RunTook(string kind, string name, TimeSpan took) =>
        runDuration.Record(took.TotalSeconds, new("kind", kind), new("name", name));

    public void Measured(NodeMeasure what, TimeSpan took)
    {
        if (what == NodeMeasure.Auction) auction.Record(took.TotalSeconds);
    }

    public void Dispose()
    {
        Totals.Dispose();
        meter.Dispose();
    }

    static void Count(ref long count, ref long sum, int bytes)
    {
        Interlocked.Increment(ref count);
        Interlocked.Add(ref sum, bytes);
    }
}
