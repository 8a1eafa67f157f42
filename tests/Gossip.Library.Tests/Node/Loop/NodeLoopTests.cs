using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Core;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using Gossip.Node.Loop;
using Gossip.Node.Metrics;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Node.Tests.Loop;

/// <summary>The loop between a silent network and a disk that the test holds in its hand.</summary>
public sealed class NodeLoopTests : IAsyncDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    sealed class SilentTransport : ITransport
    {
        public NodeAddress Address => NodeAddress.V4(0x7F000001, 1);
        public void Start(IArrivals arrivals) { }
        public Action<ReadOnlyMemory<byte>>? Sending { get; set; }
        public void Send(NodeAddress to, ReadOnlySpan<byte> datagram) => Sending?.Invoke(datagram.ToArray());
        public void SendFrame(NodeAddress to, ReadOnlySpan<byte> frame) { }
        public ValueTask DisposeAsync() => default;
    }

    sealed class HeldStore : IStore
    {
        public readonly ManualResetEventSlim MaySync = new(true);
        public readonly SemaphoreSlim Syncing = new(0);
        public volatile Exception? Fault;
        public int Syncs, Records;
        public bool IsClosedCleanly;

        public StoreContents Open() => new(null, [], false);
        public void Append(ReadOnlySpan<byte> record) => Records++;
        public void Sync()
        {
            Syncing.Release();
            MaySync.Wait(Patience);
            if (Fault is not null) throw Fault;
            if (IsFull) throw new DiskFull("no room");
            Syncs++;
        }

        public void Compact(ReadOnlySpan<byte> snapshot) { }
        public long LogBytes => 0;
        public void ForgetDamage() { }
        public bool HasReserve => !IsFull;
        public bool TryReserve() => !IsFull;
        public volatile bool IsFull;
        public void CloseCleanly() => IsClosedCleanly = true;
        public void Dispose() { }
    }

    readonly HeldStore store = new();
    readonly SilentTransport transport = new();
    readonly NodeMeter meter = new("a");
    readonly NodeLoop loop;
    readonly Task running;

    public NodeLoopTests()
    {
        var card = new NodeCard("a", NodeAddress.V4(0x7F000001, 1), Labels.Empty, [], Resources.Zero, [], "");
        var machine = new NodeMachine(new NodeConfig(card, [], NodeTimings.Lan, 1, 1), store.Open());
        loop = new NodeLoop(
            machine, transport, store, 1 << 20, _ => { }, _ =>
                { }, meter, new RejectLog(NullLogger.Instance), new NoteLog(NullLogger.Instance));
        running = Task.Run(loop.RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        store.MaySync.Set();
        loop.Stop();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        meter.Dispose();
    }

    Task<Reply> CreateAsync(string name) => loop.AskAsync(
        new CreateObject(new ObjectName("ConfigMap", "default", name), "v1", [new ObjectField("data.a", Encoding.UTF8.GetBytes("1"))]),
        default).WaitAsync(Patience);

    [Fact]
    public async Task A_write_is_answered_only_when_the_disk_has_it_and_the_loop_goes_on_meanwhile()
    {
        Assert.IsType<ObjectStored>(await CreateAsync("first")); // whatever a start writes is out of the way
        while (store.Syncing.Wait(0)) { }
        store.MaySync.Reset();
        var writing = CreateAsync("second");
        Assert.True(await store.Syncing.WaitAsync(Patience));

        var seen = Assert.IsType<Seen>(await loop.AskAsync(Look.Around, default).WaitAsync(Patience)); // gossip does not wait for the disk
        Assert.DoesNotContain(seen.View.Objects, held => held.Name.Name == "second");
        Assert.False(writing.IsCompleted);

        store.MaySync.Set();
        Assert.IsType<ObjectStored>(await writing);
    }

    [Fact]
    public async Task Writes_that_come_during_a_sync_share_the_next()
    {
        Assert.IsType<ObjectStored>(await CreateAsync("first"));
        while (store.Syncing.Wait(0)) { }
        store.MaySync.Reset();
        var writes = new List<Task<Reply>> { CreateAsync("a") };
        Assert.True(await store.Syncing.WaitAsync(Patience));
        var before = store.Syncs;
        for (var i = 0; i < 50; i++) writes.Add(CreateAsync($"b{i}"));
        await loop.AskAsync(Look.Around, default).WaitAsync(Patience); // the loop has taken them all
        store.MaySync.Set();
        foreach (var write in writes) Assert.IsType<ObjectStored>(await write);
        Assert.InRange(store.Syncs - before, 1, 10); // and not fifty-one
    }

    [Fact]
    public async Task A_failed_disk_stops_the_node_and_answers_nobody_that_it_was_kept()
    {
        Assert.IsType<ObjectStored>(await CreateAsync("first"));
        store.Fault = new StoreFault("the disk is full");
        Assert.Equal(RefusedBecause.Unavailable, Assert.IsType<Refused>(await CreateAsync("second")).Because);
        Assert.Same(store.Fault, await Assert.ThrowsAsync<StoreFault>(() => running.WaitAsync(Patience)));
        Assert.Equal(RefusedBecause.Unavailable, Assert.IsType<Refused>(await CreateAsync("third")).Because);
        Assert.False(store.IsClosedCleanly);
    }

    [Fact]
    public async Task On_a_full_disk_what_was_asked_before_waits_and_what_is_asked_then_is_refused_until_there_is_room()
    {
        Assert.IsType<ObjectStored>(await CreateAsync("first"));
        store.IsFull = true;
        var waiting = CreateAsync("second");
        while (await CreateRefusedAsync() is not { } why || !why.Contains("the disk is full", StringComparison.Ordinal)) { }
        Assert.False(waiting.IsCompleted);

        store.IsFull = false;
        Assert.IsType<ObjectStored>(await waiting);
        while (await CreateRefusedAsync() is not null) { }
        Assert.False(running.IsCompleted);

        async Task<string?> CreateRefusedAsync()
        {
            var asked = CreateAsync("third");
            if (store.IsFull && await Task.WhenAny(asked, Task.Delay(50)) != asked) return null; // taken before the log has said it
            return await asked is Refused { Because: RefusedBecause.Unavailable } refused ? refused.Message : null;
        }
    }

    [Fact]
    public async Task A_stopped_loop_has_closed_its_store_and_lets_no_watcher_wait()
    {
        var view = Assert.IsType<Seen>(await loop.AskAsync(Look.Around, default).WaitAsync(Patience)).View;
        var watching = loop.ChangesSinceAsync(view.Version + 1000, default);
        loop.Stop();
        await running.WaitAsync(Patience);
        Assert.True(store.IsClosedCleanly);
        await Assert.ThrowsAsync<System.Threading.Channels.ChannelClosedException>(() => watching.WaitAsync(Patience));
    }

    static byte[] PingOf(ulong seq, string target)
    {
        var ping = new WireBuffer();
        Envelope.WriteHeader(ping, NodeId.Of("b"), 1);
        Envelope.Append(ping, new Ping(seq, NodeId.Of(target), 0, NodeAddress.V4(0x7F000001, 2), ByStream: false));
        return ping.Written.ToArray();
    }

    [Fact]
    public async Task A_ping_is_acked_while_the_loop_is_in_a_long_turn()
    {
        using var release = new ManualResetEventSlim();
        var peer = NodeAddress.V4(0x7F000001, 2);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var early = new TaskCompletionSource<Ack>(TaskCreationOptions.RunContinuationsAsynchronously);
        transport.Sending = datagram =>
        {
            var rest = datagram[Limits.EnvelopeHeader..];
            if (!Envelope.TryNext(ref rest, out var kind, out var body, out _) || kind != MessageKind.Ack) return;
            var ack = Codec.Read<Ack>(body);
            if (ack.Wall.UnixMilliseconds == 0 && ack.Seq > 1) early.TrySetResult(ack);

            // The loop sends its own ack within the turn, so this holds it.
            else if (ack.Wall.UnixMilliseconds > 0 && held.TrySetResult()) release.Wait(Patience);
        };
        loop.DatagramArrived(peer, PingOf(1, "a"));
        await held.Task.WaitAsync(Patience);
        for (var i = 0; i < 100 && !early.Task.IsCompleted; i++)
        {
            loop.DatagramArrived(peer, PingOf(2, "another"));
            loop.DatagramArrived(peer, PingOf(3, "a"));
            await Task.Delay(10);
        }
        release.Set();
        Assert.Equal(3UL, (await early.Task.WaitAsync(Patience)).Seq);
    }

    [Fact]
    public void Probes_are_queued_apart_from_other_inputs_and_are_not_dropped_with_them()
    {
        var arrivals = new ArrivalQueue(TimeProvider.System);
        var rows = PingOf(1, "a");
        rows[Limits.EnvelopeHeader] = (byte)MessageKind.RowPush;
        while (arrivals.TryAddDatagram(NodeAddress.None, rows)) { }
        Assert.True(arrivals.TryAddDatagram(NodeAddress.None, PingOf(2, "a")));
        Assert.True(arrivals.TryTakeProbe(out var probe));
        Assert.Equal(PingOf(2, "a"), probe.Input.Bytes.ToArray());
        Assert.False(arrivals.TryTakeProbe(out _));
    }

    [Fact]
    public void The_locks_of_writes_pass_other_inputs_and_leave_room_for_probes()
    {
        var arrivals = new ArrivalQueue(TimeProvider.System);
        var grant = PingOf(1, "a");
        grant[Limits.EnvelopeHeader] = (byte)MessageKind.HomeResponse;

        Assert.True(arrivals.TryAddDatagram(NodeAddress.None, grant));
        Assert.Equal(1, arrivals.ProbeCount);
        while (arrivals.TryAddDatagram(NodeAddress.None, grant)) { }
        Assert.True(arrivals.TryAddDatagram(NodeAddress.None, PingOf(2, "a")));
    }

    [Fact]
    public void A_datagram_passes_a_backlog_of_frames_which_keep_their_order()
    {
        var arrivals = new ArrivalQueue(TimeProvider.System);
        foreach (var length in (int[])[200_000, 200_001, 5, 200_002])
            arrivals.Add(new Arrival(ArrivalKind.Input, NodeInput.FrameArrived(NodeAddress.None, new byte[length])));
        arrivals.TryAddDatagram(NodeAddress.None, new byte[3]);
        arrivals.Add(new Arrival(ArrivalKind.Stop, default));

        List<int> lengths = [];
        while (arrivals.Count > 0 && arrivals.TryTake(out var next)) lengths.Add(next.Input.Bytes.Length);

        Assert.Equal([200_000, 3, 200_001, 5, 200_002, 0], lengths);
    }

    [Fact]
    public void Small_messages_of_state_and_the_pages_of_voters_pass_a_backlog_of_frames()
    {
        var arrivals = new ArrivalQueue(TimeProvider.System);
        Add(MessageKind.StateRequest, 200_000);
        Add(MessageKind.StateRequest, 50_000);
        Add(MessageKind.QueuePush, 10);
        Add(MessageKind.StateResponse, 20);
        Add(MessageKind.GrantPage, 100_000);
        Add(MessageKind.StateRequest, 30);

        List<int> lengths = [];
        while (arrivals.TryTake(out var next)) lengths.Add(next.Input.Bytes.Length - Limits.EnvelopeHeader - Limits.MessageHeader);

        Assert.Equal([200_000, 20, 100_000, 30, 50_000, 10], lengths);

        void Add(MessageKind kind, int length)
        {
            var frame = new byte[Limits.EnvelopeHeader + Limits.MessageHeader + length];
            frame[Limits.EnvelopeHeader] = (byte)kind;
            BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(Limits.EnvelopeHeader + 1), length);
            arrivals.Add(new Arrival(ArrivalKind.Input, NodeInput.FrameArrived(NodeAddress.None, frame)));
        }
    }

    [Fact]
    public void Rejects_are_counted_by_reason_in_the_meter()
    {
        var counted = new Dictionary<string, long>(StringComparer.Ordinal);
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listening) =>
            {
                if (instrument is { Meter.Name: NodeMeter.Name, Name: "gossip.rejects" } && ReferenceEquals(instrument.Meter, meter.Meter))
                    listening.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => counted[(string)tags[0].Value!] = value);
        listener.Start();
        loop.Rejected(NodeAddress.None, Reject.Forged);
        loop.Rejected(NodeAddress.None, Reject.Forged);
        loop.Rejected(NodeAddress.None, Reject.Replayed);
        listener.RecordObservableInstruments();

        Assert.Equal((2, 1, 0), (counted["Forged"], counted["Replayed"], counted["TooLarge"]));
    }

    [Fact]
    public void Timers_come_by_time_and_those_of_one_time_in_order()
    {
        var timers = new TimerQueue();
        timers.Add(new NodeTimer(NodeTimerKind.DigestTick, 3), new Instant(20));
        timers.Add(new NodeTimer(NodeTimerKind.DigestTick, 1), new Instant(10));
        timers.Add(new NodeTimer(NodeTimerKind.DigestTick, 2), new Instant(10));
        List<ulong> order = [];
        Assert.Equal(new Instant(10), timers.Next);
        while (timers.TryTakeDue(new Instant(15), out var timer, out _)) order.Add(timer.Subject);
        Assert.Equal([1, 2], order);
        Assert.Equal(new Instant(20), timers.Next);
    }
}
