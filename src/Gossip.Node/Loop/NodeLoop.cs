using System.Buffers;
using System.Threading.Channels;
using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Node.Metrics;
using Gossip.Node.Store;

namespace Gossip.Node.Loop;

/// <summary>
/// The one owner of a <see cref="NodeMachine"/>: takes what arrives, in order, and performs what the machine asks for.
/// Everybody else only leaves inputs in a bounded channel. Under overload datagrams are dropped, as the network would
/// drop them; frames wait in their streams and users in their requests; nothing of theirs is lost. It sleeps on a thread
/// of its own until something arrives or a timer is due, because what an idle node costs is its wake-ups. While it sleeps, who asks and
/// the log's thread take their turns themselves (<see cref="TryTakeAtOnce"/>): each wake-up costs a write a tenth of an fsync.
/// </summary>
sealed class NodeLoop : IArrivals, IPodReports
{
    const int TurnsBetweenTimers = 256;
    static readonly TimeSpan TimeBetweenTimers = TimeSpan.FromMilliseconds(100);

    /// <summary>Between two countings of members and pods, for gauges: a quiet node wakes each second anyway, to probe.</summary>
    static readonly TimeSpan CountsEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>For pods to end gracefully, when the disk failed; a pod's grace is usually 30 s, and ends with the process then.</summary>
    static readonly TimeSpan GivesUpWithin = TimeSpan.FromSeconds(30);

    readonly NodeMachine machine;
    readonly ulong firstVersion; // of the tables, as the store gave them back
    readonly LoopEffects effects;
    readonly TimerQueue timers = new();
    readonly NodeMeter meter;
    readonly LogWriter log;
    readonly Dictionary<ulong, TaskCompletionSource<Reply>> askers = [];
    readonly ViewWatchers watchers;
    readonly AutoResetEvent bell = new(false); // keeps a ring until the owner sleeps again
    readonly Lock turn = new(); // held by whoever uses the machine
    readonly ArrivalQueue arrivals;
    readonly EarlyAcks earlyAcks;
    volatile Exception? fault; // also set by the log's thread
    readonly ISandbox? sandbox;
    readonly TaskCompletionSource stepsEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile Action? wakeSandbox;
    ulong lastRequest;
    Instant? giveUpUntil;
    Instant countAt, startedAt;
    Instant? sleepsUntil; // null: until the bell rings
    bool runs; // between its first turn and its last
    volatile bool isSynced, isCatchingUp;

    public NodeLoop(
        NodeMachine machine, ITransport transport, IStore store, long compactAt, Action<PodCommand> perform, Action<HostCall> askHost,
        NodeMeter meter, RejectLog rejects, NoteLog notes, ISandbox? sandbox = null)
    {
        (this.sandbox, Time) = (sandbox, sandbox?.Time ?? TimeProvider.System);
        arrivals = new ArrivalQueue(Time);
        earlyAcks = new EarlyAcks(machine, transport);
        (this.machine, watchers, firstVersion) = (machine, new ViewWatchers(machine), machine.Tables.Version);
        (this.meter, meter.QueueLength) = (meter, () => arrivals.Count);
        log = new LogWriter(store, compactAt, new LogEvents(
            Confirm, () => Leave(new Arrival(ArrivalKind.Compact, default)),
            report => Leave(NodeInput.DiskReported(report)), Fail), meter, hasThread: sandbox is null);
        effects = new LoopEffects(
            transport, log, timers, askers, perform, askHost, meter, rejects, notes, one => Signalled?.Invoke(one), arrivals);
    }

    /// <summary>Receives the events for the host app, within a turn. Set it before the loop runs.</summary>
    public Action<HostEvent>? Signalled { get; set; }

    public TimeProvider Time { get; }
    public Core.Membership.ClockOffset ClockOffset => machine.Members.Clock.Offset;
    public HealthSampler? Health { get; init; }
    public DataGate? Gate { get; init; }
    public IItemStore? Items { init => effects.ItemWriter = write => ItemWriter.Start(value, write, done => _ = AskAsync(done, default)); }

    /// <summary>True once the node's tables are as good as its peers', or it has none.</summary>
    public bool IsSynced => isSynced;

    /// <summary>Unlike <see cref="IsSynced"/>, false again while a node that began alone has its first sync.</summary>
    public bool HasCaughtUp => isSynced && !isCatchingUp;

    /// <summary>Members that live, this node among them; up to a second old.</summary>
    public int LiveMembers { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = 1;

    /// <summary>Runs until stopped; faults when the node cannot go on (the store failed, or a bug of ours).</summary>
    public Task RunAsync() => sandbox is not null
        ? RunInSandbox(sandbox)
        : Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    void Run()
    {
        Thread.CurrentThread.Name = "gossip loop";
        try
        {
            lock (turn)
            {
                startedAt = Clocks.ReadMonotonic(Time);
                Handle(NodeInput.Started());
                runs = true;
            }
            while (TakeTurns()) Sleep();
        }
        catch (Exception bug)
        {
            fault ??= bug;
        }
        finally
        {
            End();
        }
        if (fault is not null) throw fault;
    }

    /// <summary>Only for the caller of <see cref="Step"/>: the loop's state, and when the next step is due.</summary>
    public (NodeMachine Machine, TimerQueue Timers, Instant? Next) Stepped => (machine, timers, sleepsUntil);

    /// <summary>In a sandbox the loop and its log have no threads. This handles what has arrived or is due.</summary>
    /// <returns>False if the loop has ended.</returns>
    public bool Step()
    {
        try
        {
            while (TakeTurns())
                if (!log.Flush() && arrivals.Count == 0)
                    return true;
        }
        catch (Exception bug)
        {
            fault ??= bug;
        }
        End();
        if (fault is null) stepsEnded.SetResult();
        else stepsEnded.SetException(fault);
        return false;
    }

    Task RunInSandbox(ISandbox driver)
    {
        lock (turn) Handle(NodeInput.Started());
        wakeSandbox = driver.Drive(this);
        Ring();
        return stepsEnded.Task;
    }

    void Ring()
    {
        if (sandbox is null) bell.Set();
        else wakeSandbox?.Invoke();
    }

    /// <summary>Whatever is there by now; false when the node ends.</summary>
    bool TakeTurns()
    {
        lock (turn)
        {
            earlyAcks.OnBusy();
            if (fault is not null && !GivesUp()) return false;
            var due = Clocks.Read(Time);
            TakeProbes(); // before a timeout concludes that there was no ack
            while (MayGoOn && timers.TryTakeDue(due.Monotonic, out var timer, out var at)) Handle(NodeInput.TimerDue(timer), at);
            var timersAt = Clocks.ReadMonotonic(Time);
            for (var turns = 0; turns < TurnsBetweenTimers && MayGoOn; turns++)
            {
                if (!arrivals.TryTake(out var arrival)) break;
                if (!Take(arrival)) return false;
                TakeProbes();
                if (effects.Now > timersAt + TimeBetweenTimers) break;
            }
            if (!isSynced && machine.HasSynced && machine.IsDamaged) log.ForgetDamage();
            isCatchingUp = machine.Tables.IsCatchingUp;
            isSynced = machine.HasSynced;
            Count(due.Monotonic);
            Health?.Sample(machine, due);
            watchers.Show(Clocks.Read(Time));
            sleepsUntil = Watchers.Sooner(timers.Next, watchers.Due);
            earlyAcks.OnIdle();
            return true;
        }
    }

    /// <summary>Only those that wait now, so that a flood of them cannot starve other inputs.</summary>
    void TakeProbes()
    {
        for (var left = arrivals.ProbeCount; left > 0 && MayGoOn && arrivals.TryTakeProbe(out var probe); left--) Take(probe);
    }

    /// <summary>
    /// Takes an input on the caller's thread when the owner sleeps and nothing waits before it. False: leave it in the channel.
    /// </summary>
    bool TryTakeAtOnce(in Arrival arrival)
    {
        // Whoever is called within a turn and asks again has to wait for its end.
        if (arrivals.Count > 0 || turn.IsHeldByCurrentThread || !turn.TryEnter()) return false;
        try
        {
            if (!runs || fault is not null || arrivals.Count > 0) return false;
            Take(arrival);
            if (Watchers.Sooner(timers.Next, watchers.Due) is { } next && !(sleepsUntil <= next)) Ring();
        }
        catch (Exception bug)
        {
            Fail(bug);
        }
        finally
        {
            earlyAcks.OnIdle();
            turn.Exit();
        }
        return true;
    }

    void Confirm(LogPosition position)
    {
        var arrival = new Arrival(ArrivalKind.Input, NodeInput.Persisted(position));
        if (!TryTakeAtOnce(arrival)) Leave(arrival);
    }

    /// <summary>
    /// The disk failed: the node acknowledges nothing any more, and has its pods end so that others take them over. True while it is
    /// about that, for <see cref="GivesUpWithin"/> at most.
    /// </summary>
    bool GivesUp()
    {
        if (fault is not IOException) return false;
        var now = Clocks.Read(Time).Monotonic;
        if (giveUpUntil is null)
        {
            giveUpUntil = now + GivesUpWithin;
            Handle(NodeInput.DiskReported(new DiskReport(DiskState.Failing, fault.Message)));
        }
        return !machine.HasGivenUp && now < giveUpUntil;
    }

    /// <summary>There is no fault that has not been handled.</summary>
    bool MayGoOn => fault is null || giveUpUntil is not null;

    /// <summary>Waits for room, then for the answer. Refused when the node stops first.</summary>
    public async Task<Reply> AskAsync(Request question, CancellationToken cancel)
    {
        Gate?.Check(question);
        var asker = new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var id = new RequestId(Interlocked.Increment(ref lastRequest));
        var arrival = new Arrival(ArrivalKind.Input, NodeInput.Asked(id, question), null, asker);
        try
        {
            if (!TryTakeAtOnce(arrival)) await LeaveAsync(arrival, cancel).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            return Stopped();
        }
        return await asker.Task.WaitAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>A view later than <paramref name="version"/>, as soon as there is one.</summary>
    /// <exception cref="ChannelClosedException">The node has stopped.</exception>
    public async Task<ClusterView> ChangesSinceAsync(ulong version, CancellationToken cancel, ViewScope scope = ViewScope.Full)
    {
        var watcher = new Watcher(version, cancel) { Scope = scope };
        await LeaveAsync(new Arrival(ArrivalKind.Watch, default, Watcher: watcher), cancel).ConfigureAwait(false);
        return await watcher.Seen.Task.WaitAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Leaves an input that must not be lost; never waits here, but in the channel.</summary>
    public void Leave(in NodeInput input) => Leave(new Arrival(ArrivalKind.Input, input));

    /// <summary>The loop ends after what it has; the log is written and closed then.</summary>
    public void Stop() => Leave(new Arrival(ArrivalKind.Stop, default));

    public void DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        meter.DatagramIn(payload.Length);
        if (sandbox is null) earlyAcks.OnDatagram(from, payload);
        if (arrivals.TryAddDatagram(from, payload)) Ring();
        else meter.Overloaded();
    }

    public async ValueTask FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel)
    {
        meter.FrameIn(payload.Length);
        var rented = ArrayPool<byte>.Shared.Rent(payload.Length);
        payload.CopyTo(rented);
        try
        {
            var frame = NodeInput.FrameArrived(from, rented.AsMemory(0, payload.Length));
            await LeaveAsync(new Arrival(ArrivalKind.Input, frame, rented), cancel).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    public void StreamFailed(NodeAddress to, StreamFailure why) => Leave(NodeInput.StreamFailed(to, why));
    public void Rejected(NodeAddress from, Reject why) => effects.Rejected(from, why);
    public void Report(PodReport report) => Leave(NodeInput.PodReported(report));

    void Leave(in Arrival arrival)
    {
        arrivals.Add(arrival);
        Ring();
    }

    /// <summary>Waits for room. A write that has to wait finds the owner awake: it sleeps only over an empty channel.</summary>
    ValueTask LeaveAsync(in Arrival arrival, CancellationToken cancel)
    {
        var left = arrivals.AddAsync(arrival, cancel);
        Ring();
        return left;
    }

    /// <summary>Until there is an arrival, or the first timer is due.</summary>
    void Sleep()
    {
        if (arrivals.Count > 0) return;
        if (sleepsUntil is { } next) Clocks.WaitUntil(next, bell, Time);
        else bell.WaitOne();
    }

    bool Take(in Arrival arrival)
    {
        switch (arrival.Kind)
        {
            case ArrivalKind.Input:
                if (arrival.Asker is { } asker) askers[arrival.Input.Request.Value] = asker;
                Handle(arrival.Input, arrival.At);
                if (arrival.Rented is { } rented) ArrayPool<byte>.Shared.Return(rented);
                break;
            case ArrivalKind.Watch:
                watchers.Add(arrival.Watcher!);
                break;
            case ArrivalKind.Compact:
                var snapshot = new WireBuffer((int)Math.Clamp(log.LiveBytes * 3 / 2, 64 << 10, 1 << 30));
                machine.WriteSnapshot(snapshot);
                log.Compact(snapshot.WrittenMemory);
                break;
            case ArrivalKind.Stop:
                return false;
        }
        return true;
    }

    void Count(Instant now)
    {
        if (now < countAt) return;
        countAt = now + CountsEvery;
        meter.Counts(LiveMembers = machine.LiveMembers, machine.OwnPods);
        meter.CountVoters(machine.Voters.List?.Ids.Length ?? 0, machine.Library.LiveVoters);
        var tables = machine.Tables;
        meter.CountRows(tables.Table.Count, (long)(tables.Version - firstVersion), tables.Repaired, tables.Quarantined, machine.HasSynced);
        meter.CountAuctions(machine.Auctioneer.AuctionCount);
    }

    void Handle(in NodeInput input, Instant? waitsSince = null)
    {
        earlyAcks.OnBusy();
        meter.Turn();
        watchers.Touch();
        var now = Clocks.Read(Time);
        effects.Now = now.Monotonic;
        effects.WaitingSince = waitsSince > startedAt ? waitsSince.Value : now.Monotonic; // nothing waits before the loop runs
        machine.Handle(input, now, effects);
        log.LiveBytes = machine.LiveBytes(now.Monotonic);
    }

    /// <summary>The log can keep nothing any more.</summary>
    void Fail(Exception why)
    {
        fault ??= why;
        Ring();
    }

    void End()
    {
        lock (turn) runs = false;
        earlyAcks.OnIdle();
        arrivals.Close();
        while (arrivals.TryTake(out var late))
        {
            late.Asker?.TrySetResult(Stopped());
            late.Watcher?.Seen.TrySetException(new ChannelClosedException());
        }
        watchers.End();
        log.Close();
        foreach (var asker in askers.Values) asker.TrySetResult(Stopped());
    }

    Refused Stopped() => new(
        RefusedBecause.Unavailable,
        $"the node has stopped{(fault is StoreFault ? ": it cannot write to its disk" : "")}; "
        + "the write may or may not have been stored");
}
