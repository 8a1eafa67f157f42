using System.Collections.Immutable;
using System.Reflection;
using Gossip.Core.Broadcasts;
using Gossip.Core.Crashes;
using Gossip.Core.Disruption;
using Gossip.Core.Groups;
using Gossip.Core.Leases;
using Gossip.Core.Links;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Schedules;
using Gossip.Core.Scheduling;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tests.Wire;

/// <summary>One value of everything that travels, with no field at its default where that would hide it.</summary>
static class WireSamples
{
    public sealed record Sample(string Name, MessageKind Kind, byte[] Body, byte[] Again, Func<byte[]> ReadWithOneMore);

    static readonly NodeAddress Address = NodeAddress.V4(0x7F000001, 7373);
    static readonly NodeId Node = NodeId.Of("a");
    static readonly ObjectName Lease = new("Lease", "default", "leader");
    static readonly RegisterState State = new(6, 8, new byte[] { 1, 2 });
    static readonly PodRun Run = new(new PodId(new Uid(0x11, 1), 2, 0x77), new Epoch(3));
    static readonly ScoreParts Parts = Tables.ScorePartsTests.Of((0, 979), (3, 500), (63, -20));
    static readonly Resources Room =
        new(new MilliCpu(4000), new Bytes(1L << 32), new Bytes(1L << 33), 110, [new ExtendedResource("example.com/gpu", 2)])
    {
        Devices = new([new DeviceGroup("gpu", "A10", [1000, 1000, 300])]),
    };
    static readonly Capacity Capacity = new(5, 6, Room, "starting")
    {
        LostRuntimes = "docker", HostFault = "host filter x failed", StoreDamage = "the log is missing", Disk = DiskState.Full,
        Pressures = Pressures.Disk | Pressures.Processes,
    };
    static readonly NodeCard Card = new(
        "a", Address, Labels.Of(("zone", "z1")), [new Taint("gpu", "yes", TaintEffect.NoSchedule)], Room, [RuntimeNames.Process],
        "http://127.0.0.1:8080");
    static readonly MemberRecord Member = new(Card, new Incarnation(5, 1), MemberState.Suspect, TimeSpan.FromSeconds(9), Capacity)
    {
        Release = "0.6.0",
    };
    static readonly Row Row = new(new Uid(0x11, 1), RowKind.Object,
    [
        new Cell(
            Fields.Birth, new Dot(new WriterId(0x11), 1), 1, new Stamp(8),
            new ObjectBirth(new ObjectName("Pod", "default", "web"), "v1").ToBytes()),
        new Cell("spec.replicas", new Dot(new WriterId(0x22), 4), 2, new Stamp(9), "3"u8.ToArray()),
    ]);
    static readonly byte[] Hashes = new byte[Digest.HashesBytes];
    static readonly byte[] Listed = [.. Enumerable.Repeat((byte)0xFF, ShardList.ListedBytes)];
    static readonly byte[] Uids = new byte[WireBytes.UidBytes];

    public static readonly ImmutableArray<Sample> Messages =
    [
        Of(new Ping(1, Node, 2, Address, true) { KnownCapacity = 3 }),
        Of(new Ack(1, Node, 2, Address, new WallTime(9))),
        Of(new PingRequest(1, Node, Address, Address)),
        Of(Member),
        Of(new CapacityNews(Node, Capacity)),
        Of(new MemberSync(Address, true, new[] { Member }, new[] { new RememberedAddress(Node, Address) })),
        Of(new Greeting(Node, 9)),
        Of(new Accusation(Node, new Incarnation(5, 1), new NodeId(3))),
        Of(new NameQuery(Node, 7)),
        Of(new NameAnswer(Node, Address, false, 7, "0.7.0")),
        Of(new RecordQuery()),
        Of(new Nack(1, Node)),
        Of(new RowDelta(Row)),
        Of(RowRemoval.Of(Row)),
        Of(new Digest(Hashes, 7, true)),
        Of(new ShardList(7, Hashes, Listed, new byte[ShardList.EntryBytes], Context())),
        Of(new Repair(7, 1, RepairFlags.Last | RepairFlags.Complete, Context(), Uids, Uids, [Row])),
        Of(new RowPush(7, Updates())),
        Of(new RowPushAck(7)),
        Of(new TableHash(7, 8)),
        Of(new TableSketch(7, new byte[RowSketch.Bytes])),
        Of(new TableDiff(IsFirst: true, [new RowProgress(Row.Uid, 3)], [Row.Uid.Birth.Writer], 7, Context())),
        Of(new BidRequest(9, TimeSpan.FromMilliseconds(2500),
            [RequestedLot.Of([Run], mayEvict: true), RequestedLot.Of([Run]) with { Use = new Load(100, 2048), IsMove = true },
            RequestedLot.Of([Run]) with { RatedFor = TimeSpan.FromMilliseconds(40), ReservedOn = new NodeId(7) }]) { AsksAgain = true }),
        Of(new BidResponse(9, Resources.Zero, TakesOnePod: true, Lots:
        [
            new LotBid(Rejection.None, "warmth 500")
            {
                Score = 710, Parts = Parts, HostScore = 1500, OfWorkload = 2,
                Evicts = new PreemptionCost(1, 1000, 2147485648, 2, new Stamp(8)),
                Except = [new PodRejection(3, Rejection.StaleEpoch, new Epoch(4))],
            },
            new LotBid(Rejection.DoesNotFit, "needs 2 cpu, 1.5 free"),
            LotBid.Of(1) with { IsLastResort = true, Spends = [new Uid(17, 1)] },
            LotBid.Of(1) with { IsReserved = true, HostBid = -5 },
        ]) { Load = new NodeLoad(new Load(1, 2048), new Load(3, 4096)) }),
        Of(new AwardRequest(9, [new AwardedPod(Run, new Victory(710, 3, true)) { Lead = 30 }])),
        Of(new AwardResponse(9, [Rejection.None, Rejection.Expired], "the bid has expired")),
        Of(new RatingsDone(9)),
        Of(new StartRequest(9, new PodId(new Uid(7, 3), 2, 5), 11, ObjectDelta.Empty)),
        Of(new StartResponse(9, ObjectDelta.Empty)),
        Of(new EvictionAsk(9, Run, true, true)),
        Of(new EvictionReply(9, Run, EvictionVerdict.Forbidden, "needs 2 healthy pods")),
        Of(new SurgeRequest(9, Run, true)),
        Of(new ReplaceRequest(9, Run)),
        Of(new LeaseAsk(9, Run, 4, 21)),
        Of(new LeaseReply(9, Run, LeaseVerdict.Held, "has granted it to b")),
        Of(new LeaseEnd(9, Run)),
        Of(new LeaseRenewal(9, 4, 21)),
        Of(new LeaseRenewed(9)),
        Of(new StateRequest(StateStep.Append, "shard/tenants/7", 5, 9)
        {
            After = new LogPoint(4, 2),
            To = new LogPoint(5, 3),
            Entries = [new StateEntry("offset", "1"u8.ToArray())],
        }),
        Of(new StateResponse(9, 7, StateVerdict.Done, new LogPoint(5, 3))
        {
            Total = 2,
            Entries = [new StateEntry("a", "1"u8.ToArray())],
            Sources = [6],
        }),
        Of(new StateBundle(9, [new StatePage(new StateRequest(StateStep.Install, "singleton/a", 5) { To = new LogPoint(5, 3) }, [6, 7])])),
        Of(new State.ReadinessQuery(9, 7, 4)),
        Of(new State.ReadinessReport(9, true, "is copying 2 states", 7)),
        Of(new Broadcast(7, 9, true, "prices", "1"u8.ToArray())),
        Of(new BroadcastAck(9)),
        Of(new Core.Tables.Instances.DrainRequest(new("camera", "3fa9"), 9)),
        Of(new Core.Tables.Instances.DrainResponse(9)),
        Of(new Core.Tables.Instances.InstanceAwaited(new("camera", "3fa9"))),
        Of(new KindPods.PodClaimRequest(9, "server", "match-1", 1000, [new Uid(7, 3)])),
        Of(new KindPods.PodClaimResponse(9, IsFinal: true, Core.Requests.ObjectDelta.Empty)),
        Of(new Floating.AddressReport(7, 9, WantsReply: true,
            [new(new Ipv4(0xC000_0232), 3, 2, WasIsolated: false), new(new Ipv4(0xC000_0233), 4, 0, false) { Reach = new(5, true) }])),
        Of(new VoteAsk(4, new Ballot(2, Node, 5), ["a", "b"])),
        Of(new VoteReply(4, new Ballot(2, Node, 5), true, new Ballot(3, Node, 6), new Ballot(1, Node, 4), ["a"], "is no voter")),
        Of(new GrantPull(new Uid(0x11, 1), 4)),
        Of(new GrantPage(new GrantPull(new Uid(0x11, 1), 4), TimeSpan.FromSeconds(2), [new(Node, Run, 21, 9, TimeSpan.FromSeconds(7))])),
        Of(new RegisterAsk(9, RegisterStep.Accept, 4, new Ballot(2, Node, 5), Lease, State, 3)),
        Of(new RegisterReply(9, new Ballot(2, Node, 5), new Ballot(1, Node, 4), State, "is no voter")),
        Of(new RegisterPull(new Uid(0x11, 1), 4, Lease) { Digest = 5 }),
        Of(new RegisterPage(4, 3, true, new Ballot(1, Node, 4), 7, Lease, true,
            [new Register(Lease, new Ballot(2, Node, 5), new Ballot(1, Node, 4), State)])
        {
            SameAs = 5,
        }),
        Of(new HomeRequest(9, HomeOperation.Unlock, Lease, new ObjectDelta([new RowState(Row.Uid, 5)], [Row], [new Uid(0x11, 7)]))),
        Of(new HomeResponse(9, HomeResult.Granted, Lease, ObjectDelta.Empty with { IsComplete = false })),
        Of(new ListFounded(new Uid(0x11, 1), 5)),
        Of(new VoteCount(5, 2)),
        Of(new VoteCountAck(5, 2, 3)),
        Of(new VoterLeaving(5)),
        Of(new FoundingConsent(5)),
        Of(new RosterSync(new RosterVersion(3, [new(1), new(2)]), [new RosterVersion(4, [new(1), new(5)])], false, true)),
        Of(new LockRequest(new LockClaim(21, 22), LockStep.Renew, 3, 4, 7_000_001) { FastFailover = true }),
        Of(new LockResponse(new LockClaim(21, 22), 3, LockVerdict.Held, 7_000_002)
        {
            Holder = Node, HolderAttempt = 23, Remaining = TimeSpan.FromSeconds(7),
        }),
        Of(new LockRelease(new LockClaim(21, 22))),
        Of(new LockWait(new LockClaim(21, 23))),
        Of(new LockFreed(21, 7_000_001, [Node])),
        Of(new ClaimQuery(7)),
        Of(new ClaimsEnded(9, [7])),
        Of(new ClaimReport(7, [8], [new LockClaim(21, 22)])),
        Of(new ShardReport(7, 8, IsLeaving: true, [new HostedShards("tenants", new ShardLayout(12, IsExclusive: true), [0x81, 0x02])])
        {
            Bids = ShardReport.NoBids.Add("shard/tenants", new GroupBid(BidTier.Reserved, 500, "node is cordoned")),
        }),
        Of(new ShardAck(7, 8, 9, 10)),
        Of(new RestartNotice(new NodeId(7), TimeSpan.FromSeconds(30))),
        Of(new LinkProbe(LinkPaths.Streams, new Instant(7), 2, Node) { IsResponse = true, Down = LinkPaths.Datagrams }),
        Of(new Relayed(Node, "ab"u8.ToArray())),
        Of(new Fragment(new TunnelId(7, new Instant(8)), 10, 9, IsFirst: true, IsLast: false, "ab"u8.ToArray())),
        Of(new FragmentAck(new TunnelId(7, new Instant(8)), 10, 9)),
        Of(new HostQuery(7)),
        Of(new HostReport(7, true,
            [new("lock/a", true, 8, 9)], [new("report", "every 5 ms", 10)],
            [new("mail", true, false, 1, 2, 3, 4) { RunningHere = 5 }])),
        Of(new TickStarted(21, 1_767_225_600_000)),
        Of(new WorkRecords(7, true, [new("shard carts/3", 2, 1000, new(
            new(new(11), 12), WorkState.Running, default, new(9, 3, 1, 4, 900, new(new(11), 12), 800, 21, 22)))])),
        Of(new QueueCalls("mail", [new QueueCall(9, QueueOperation.Enqueue, "order-7", Item.Key, 500, "00-ab", "1"u8.ToArray())
        {
            Slots = new(5),
            Details = Details with { IsUniqueWhileActive = true },
            Stage = ItemStage.Blocked,
            Limit = 50,
            IdempotencyKey = 77,
        }])),
        Of(new QueueResults("mail", [new QueueResult(9, QueueStatus.Duplicate, Item.Key, 100, [Item with { Details = Details }])
        {
            Slots = new(5),
            Report = new QueueReport(true, [1, 2, 3, 4, 5, 6, 7], [new ActivitySample(10_000, 3, 2, 1, 40)]),
        }])),
        Of(new QueuePull("mail", 9, 2, 16, new QueuePolicy(5, 1000, 9000, 100, 60_000) { MaxRunning = 4, Rate = 6, RatePeriod = 1000 },
            [new RunReport(Item.Key, 3, RunOutcome.Failed, "no", "2"u8.ToArray()) { Value = 5 }], true, [new QueueRun(Item.Key, 3)])
        {
            Boot = 7,
            Slots = new(5),
        }),
        Of(new QueueGrant("mail", 9, 3, [Item], [new QueueRun(Item.Key, 1)], [new QueueRun(Item.Key, 2)]) { HasWaiting = true }),
        Of(new QueuePush("mail", 9, 4, [new KeyRange(Item.Key, 8)], [Item]) { Slots = new(5), IsComplete = true }),
        Of(new QueuePushAck("mail", 9, 4) { IsFull = true, Homes = 11 }),
        Of(new QueueProbe("mail", 9, 5) { Slots = new(5), WantsView = true, Exited = [new(new NodeId(7), 3)] }),
        Of(new QueueDrained("mail", 5) { View = new HostView(11, true, [new QueueRun(Item.Key, 3)], [new QueuePeer(new NodeId(2), 6)]) }),
        Of(new QueueOffer("mail", 6, [new KeyRange(new Dot(new WriterId(7), 1), 3)]) { Slots = new(5) }),
        Of(new QueueInventory("mail", 9, 6, [new KeyRange(new Dot(new WriterId(7), 1), 2)])),
        Of(new RejoinReport(RejoinState.Complete, WantsResponse: true)),
    ];

    static JobDetails Details => new()
    {
        OrderKey = "customer",
        Sequence = 12,
        IsHeld = true,
        Priority = -1,
        EnqueuedAt = 900,
        After = [new JobRef("bills", "bill-7", Item.Key, 5)],
        Runs = [new RunRecord(1, "a", 910, 10, 920, RunResult.Failed, "no")],
        RunnerBoot = 7,
        Revision = 2,
        Percent = 40,
        Message = "copying",
        Isolation = IsolationStep.Alone,
        Suspicion = 1,
        Recurrence = new(new CronTiming("0 0 9 ? * 2", CronSyntax.Quartz, "UTC"), MissedTickRule.Skip, "mail", "key", 3)
        {
            IsPaused = true,
            EditedAt = 800,
            Next = 2000,
            Ticks = [new TickRecord(1000, new JobRef("mail", "tick", Item.Key, 6), ItemStage.Failed, "no")],
        },
    };

    static QueueItem Item => new(new Dot(new WriterId(0x11), 7), "order-7")
    {
        State = ItemState.Running,
        Version = 3,
        EnqueuedBy = 9,
        ChangedBy = 8,
        Failures = 1,
        Interruptions = 2,
        Runner = Node,
        Since = new WallTime(1000),
        Wait = 500,
        Trace = "00-ab",
        Error = "no",
        Body = "1"u8.ToArray(),
    };

    static readonly (string Name, byte[] Value)[] Cells =
    [
        ("Object \"\"", new ObjectBirth(new ObjectName("Pod", "default", "web"), "v1").ToBytes()),
        ("Slot \"\"", PodCodec.SlotBirth(Run.Pod)),
        ("Admission \"\"",
        AdmissionCodec.Write(
            new AdmissionBirth(Node, Run, new Stamp(8), "evicting b")
            {
                Won = new Victory(710, 3, true), Devices = new DeviceGrant(0, 5), Priority = 1000, KeepsNewest = true,
            })),
        ("Admission \"status\"", AdmissionCodec.Write(new AdmissionStatus(1, true, PodPhase.Running, true, "127.1.2.3", new WallTime(5),
            [new ContainerState("web", ContainerStage.Terminated, 2, new WallTime(4), 137, "Error", "killed") { Ready = true,
            Started = true, Last = new(1, "OOMKilled", new WallTime(3)) }],
            "Evicted", "drained") { ReadySince = new WallTime(6), Notes = [new PodNote("Unhealthy", "web", "says no", 8)] })),
        ("Admission \"status\"",
        AdmissionCodec.Write(AdmissionStatus.Admitted with { Ports = [new ChosenPort("game", 20_001, PortProtocol.Udp)] })),
        ("Summary \"round\"", new RoundSummary(Run, Node, 2, 5, 2, Node, new Stamp(8),
            [new RoundAnswer(Node, 710, "") { Parts = Parts },
            new RoundAnswer(Node, 1, "warmth 500") { Evicts = new PreemptionCost(1, 1000, 0, 2, Stamp.Zero) },
            new RoundAnswer(Node, 2, "") { HostBid = -5 },
            new RoundAnswer(Node, -1, "full")]).Cell.ToArray()),
        ("Summary \"round\"",
        new RoundSummary(Run, Node, 2, 5, 0, NodeId.None, new Stamp(8), [], "gang a needs 2 together, 1 fit").Cell.ToArray()),
        ("Summary \"round\"",
        RoundSummaryCodec.Write(
            new RoundHead(Run, Node, 2, 5, 2, Node, new Stamp(8)), [], "", [new SlotRange(2, 1000), new SlotRange(1005, 1)])),
    ];

    static readonly Type[] Numbered =
    [
        typeof(MessageKind), typeof(RowKind), typeof(RepairFlags), typeof(MemberState), typeof(TaintEffect), typeof(PodPhase),
        typeof(ContainerStage), typeof(EvictionVerdict), typeof(RunEnd), typeof(LeaseVerdict), typeof(DiskState), typeof(Pressures),
        typeof(Rejection),
    ];

    /// <summary>The lines of the frozen file.</summary>
    public static IEnumerable<string> Rendered()
    {
        yield return "# Message bodies: number, name, MessagePack. FrozenWireTests compares; elements may only be added at the end of an array.";
        foreach (var sample in Messages) yield return $"{(byte)sample.Kind} {sample.Name} {MessagePackText.Of(sample.Body)}";
        yield return "";
        yield return "# A datagram: sender, boot, then kind, length, body of each message.";
        yield return Datagram();
        yield return "";
        yield return "# Values of the cells that have a form of their own: kind of row, field, MessagePack.";
        foreach (var (name, value) in Cells) yield return $"{name} {MessagePackText.Of(value)}";
        yield return "";
        yield return "# Names of fields that the core reads.";
        foreach (var field in typeof(Fields).GetFields(BindingFlags.Public | BindingFlags.Static))
            yield return $"{field.Name} \"{field.GetValue(null)}\"";
        yield return "";
        yield return "# Numbers within messages and cells.";
        foreach (var type in Numbered)
            yield return $"{type.Name} {string.Join(' ', Enum.GetValuesAsUnderlyingType(type).Cast<byte>().Select(value => $"{Enum.GetName(type, value)}={value}"))}";
    }

    static string Datagram()
    {
        var buffer = new WireBuffer();
        Envelope.WriteHeader(buffer, Node, 5);
        Envelope.Append(buffer, new TableHash(7, 8));
        return Convert.ToHexStringLower(buffer.Written);
    }

    static byte[] Updates()
    {
        var bytes = new WireBuffer();
        new RowUpdate(Row, null, new NodeId(9)).AppendTo(bytes);
        new RowUpdate(null, RowRemoval.Of(Row), new NodeId(9)).AppendTo(bytes);
        return bytes.Written.ToArray();
    }

    static byte[] Context()
    {
        var context = new CausalContext();
        context.Add(new Dot(new WriterId(0x11), 1));
        context.Add(new Dot(new WriterId(0x11), 3));
        return WireContext.Of(context);
    }

    static Sample Of<T>(T message) where T : IWireMessage<T>
    {
        var body = Body(message);
        return new Sample(typeof(T).Name, T.Kind, body, Again<T>(body), () => Again<T>(WithOneMore(body)));
    }

    static byte[] Again<T>(byte[] body) where T : IWireMessage<T>
    {
        var reader = new MessagePackReader(body);
        var message = T.Read(ref reader);
        Assert.True(reader.End, $"{typeof(T).Name} leaves {body.Length - reader.Consumed} bytes unread");
        return Body(message);
    }

    /// <summary>The same array with an element that this build does not know.</summary>
    static byte[] WithOneMore(byte[] body)
    {
        Assert.InRange(body[0], MessagePackCode.MinFixArray, MessagePackCode.MaxFixArray - 1);
        var reader = new MessagePackReader(body);
        reader.Skip();
        var end = (int)reader.Consumed; // A member list's origin follows its array.
        return [(byte)(body[0] + 1), .. body[1..end], MessagePackCode.MinFixArray + 2, 1, MessagePackCode.Nil, .. body[end..]];
    }

    static byte[] Body<T>(T message) where T : IWireMessage<T>
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, message);
        return buffer.Written[Limits.MessageHeader..].ToArray();
    }
}
