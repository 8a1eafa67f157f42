using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Node;
using Gossip.Node.Links;
using Gossip.Node.Loop;

namespace Gossip.Testing.Machines;

/// <summary>One process of a host, from its start to its end: its timers, its port and its event loop.</summary>
sealed class Sandbox : ISandbox
{
    readonly Action onWork;
    readonly MemoryNetwork.Port port;
    readonly ConcurrentDictionary<Run, bool> runs = [];
    volatile NodeLoop? loop;
    volatile bool hasWork, hasExited;

    public Sandbox(FakeClock clock, MemoryNetwork network, NodeAddress address, Action onWork)
    {
        this.onWork = onWork;
        ProtocolTimers = new FakeTimers(() => clock.Protocol, onWork);
        WallTimers = new FakeTimers(() => clock.Wall, onWork);
        AppTime = new FakeTime(clock, () => clock.Wall, _ => WallTimers);
        // A delay longer than a lease is no protocol's timeout. It is one that the app asked for, so skipped time counts.
        Time = new FakeTime(clock, () => clock.Protocol, delay => delay > Timings.LeaseTerm ? WallTimers : ProtocolTimers);
        port = network.Open(address, Time, () => IsFrozen);
    }

    public HttpMessageHandler Http { get; set; } = null!;
    public FakeTimers ProtocolTimers { get; }
    public FakeTimers WallTimers { get; }
    public TimeProvider AppTime { get; }
    public TimeProvider Time { get; }
    public ITransport Transport => port;
    public ILinkTransport Links => port.Links;
    public IStore Store { get; set; } = null!;
    public ulong RandomSeed { get; init; }
    public Func<NodeAddress, PodRun, bool, Stream, CancellationToken, Task> ReadLogs { get; init; } = null!;
    public NodeTimings Timings { get; set; } = NodeTimings.Lan;

    /// <summary>Paused, killed or exited: neither its loop nor its timers run.</summary>
    public bool IsFrozen { get => field || hasExited; set; }

    public bool IsListening => port.Arrivals is not null;

    public IEnumerable<(string Name, int Index)> Running => runs.Keys.Select(run => (run.Name, run.Index));

    /// <summary>The protocol time of its next work.</summary>
    public long NextStep => Math.Min(ProtocolTimers.Next, loop?.Stepped.Next?.Ticks ?? long.MaxValue);

    /// <summary>A replica waits for its restart, a pod behind a reservation, or the node for its peers. That takes minutes.</summary>
    public bool HasLongWait =>
        loop?.Stepped.Timers is { } timers
        && (timers.Has(NodeTimerKind.PodDue) || timers.Has(NodeTimerKind.AloneDue) || timers.Has(NodeTimerKind.InstanceIdle))
        || loop?.Stepped.Machine.Auctioneer.HasHeldBackPods == true;

    /// <summary>The wall times of the node's next tick, its next delayed queue item, and its next removal of a pod.</summary>
    public IEnumerable<long> Appointments()
    {
        if (loop?.Stepped.Machine.Library is not { } library) yield break;
        var nextItem = library.NextQueueItem(Clocks.Read(Time).Wall);
        foreach (var due in new[] { library.NextTick, library.NextCrashCheck, nextItem, library.Pods.NextRemoval })
            if (due is { } at && at.UnixMilliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
                yield return DateTimeOffset.FromUnixTimeMilliseconds(at.UnixMilliseconds).UtcTicks;
    }

    public Task ReadLogsAsync(NodeAddress host, PodRun run, LogQuery query, Stream output, CancellationToken cancel) =>
        ReadLogs(host, run, query.Follow, output, cancel);

    public Action Drive(NodeLoop started)
    {
        loop = started;
        return () =>
        {
            hasWork = true;
            onWork();
        };
    }

    /// <summary>Runs the event loop if it has work.</summary>
    public bool Step(long now)
    {
        if (loop is not { } stepped || !(hasWork || stepped.Stepped.Next?.Ticks <= now)) return false;
        hasWork = false;
        if (!stepped.Step()) loop = null;
        return true;
    }

    /// <summary>Otherwise the node would trust its peers' last reported time more than its own clock.</summary>
    public void OnSkipped(long milliseconds) => loop?.Stepped.Machine.Members.Clock.Skip(milliseconds);

    public void Disconnect() => port.Close();

    /// <summary>A node that has waited for a job which ignores its token ends with its process.</summary>
    public void OnExit()
    {
        if (loop is null) return;
        hasExited = true;
        Disconnect();
    }

    public IDisposable Track(string name, int index)
    {
        var run = new Run(this, name, index);
        runs[run] = true;
        return run;
    }

    sealed class Run(Sandbox sandbox, string name, int index) : IDisposable
    {
        public string Name => name;
        public int Index => index;
        public void Dispose() => sandbox.runs.TryRemove(this, out _);
    }
}
