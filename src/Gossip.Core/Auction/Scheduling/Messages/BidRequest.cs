using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>Auctioneer to node: bid for these lots. The node reads their templates from its own tables.</summary>
/// <param name="Round">A number that the auctioneer never uses twice.</param>
/// <param name="Validity">For how long after this request the node accepts an award.</param>
readonly record struct BidRequest(ulong Round, TimeSpan Validity, ImmutableArray<RequestedLot> Lots) : IWireMessage<BidRequest>
{
    const int Fields = 3;
    const ulong MaxValidityMilliseconds = 3_600_000;

    public static MessageKind Kind => MessageKind.BidRequest;

    /// <summary>The sender knows <see cref="Rejection.Rating"/>. Moves and 0.6.0 do not, so their responses wait.</summary>
    public bool AsksAgain { get; init; }

    public static void Write(ref MessagePackWriter writer, in BidRequest message)
    {
        writer.WriteArrayHeader(message.AsksAgain ? Fields + 1 : Fields);
        writer.Write(message.Round);
        writer.Write(Math.Min((ulong)message.Validity.TotalMilliseconds, MaxValidityMilliseconds));
        AuctionCodec.WriteList(ref writer, message.Lots, RequestedLot.Write);
        if (message.AsksAgain) writer.Write(true);
    }

    public static BidRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "bidRequest");
        var request = new BidRequest(
            reader.ReadUInt64(),
            TimeSpan.FromMilliseconds((long)Codec.ReadUpTo(ref reader, MaxValidityMilliseconds, "bidRequest.validity")),
            AuctionCodec.ReadList(ref reader, "bidRequest.lots", RequestedLot.Read));
        if (request.Lots.Sum(lot => (long)lot.Count) > AuctionCodec.MaxPods) throw Codec.Bad("bidRequest.lots", "too many pods");
        if (fields > Fields) request = request with { AsksAgain = reader.ReadBoolean() };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return request;
    }
}

/// <summary>Runs with consecutive keys and the same epoch.</summary>
readonly record struct RunRange(SlotRange Keys, Epoch Epoch)
{
    public static void Write(ref MessagePackWriter writer, in RunRange range)
    {
        writer.WriteArrayHeader(3);
        SlotRange.Write(ref writer, range.Keys);
        writer.Write(range.Epoch.Value);
    }

    public static RunRange Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "runs");
        var range = new RunRange(SlotRange.Read(ref reader), new Epoch(reader.ReadUInt32()));
        Codec.SkipRest(ref reader, fields - 3);
        return range;
    }
}

/// <summary>Interchangeable pods of one template, at least one.</summary>
/// <param name="MayEvict">They fit nowhere, so the node also bids if pods of lower priority would have to go.</param>
sealed record RequestedLot(Uid Workload, ulong Template, ImmutableArray<RunRange> Ranges, bool MayEvict = false)
{
    const int Fields = 5, FieldsWithUse = 8, AllFields = 10;

    /// <summary>What each pod is expected to use.</summary>
    public Load Use { get; init; }

    /// <summary>The pod runs on the node that asks, which looks for a better place for it.</summary>
    public bool IsMove { get; init; }

    /// <summary>For how long the auctioneer has been waiting for its ratings.</summary>
    public TimeSpan RatedFor { get; init; }

    /// <summary>The node that is to keep its capacity for the lot. Any other that does so stops.</summary>
    public NodeId ReservedOn { get; init; }

    public int Count => Ranges.Sum(range => range.Keys.Count);

    public PodRun First => RunOf(Ranges[0].Keys.First, Ranges[0].Epoch);

    public IEnumerable<PodRun> Runs
    {
        get
        {
            foreach (var (keys, epoch) in Ranges)
                for (var i = 0; i < keys.Count; i++) yield return RunOf(keys[i], epoch);
        }
    }

    /// <param name="runs">Of one workload and template, in order of their keys.</param>
    public static RequestedLot Of(IReadOnlyList<PodRun> runs, bool mayEvict = false)
    {
        var ranges = ImmutableArray.CreateBuilder<RunRange>();
        foreach (var (pod, epoch) in runs)
        {
            if (ranges is [.., var last] && last.Epoch == epoch && last.Keys.TryAppend(pod.Key) is { } longer)
                ranges[^1] = last with { Keys = longer };
            else ranges.Add(new RunRange(new SlotRange(pod.Key, 1), epoch));
        }
        return new RequestedLot(runs[0].Pod.Workload, runs[0].Pod.Template, ranges.DrainToImmutable(), mayEvict);
    }

    public bool Contains(PodRun run)
    {
        if (run.Pod.Workload != Workload || run.Pod.Template != Template) return false;
        foreach (var (keys, epoch) in Ranges)
            if (epoch == run.Epoch && keys.Contains(run.Pod.Key)) return true;
        return false;
    }

    public static void Write(ref MessagePackWriter writer, in RequestedLot lot)
    {
        var hasTail = lot.RatedFor > TimeSpan.Zero || lot.ReservedOn != NodeId.None;
        writer.WriteArrayHeader(hasTail ? AllFields : FieldsWithUse);
        writer.Write(lot.Workload.Birth.Writer.Value);
        writer.Write(lot.Workload.Birth.Seq);
        writer.Write(lot.Template);
        AuctionCodec.WriteList(ref writer, lot.Ranges, RunRange.Write);
        writer.Write(lot.MayEvict);
        NodeLoad.WriteLoad(ref writer, lot.Use);
        writer.Write(lot.IsMove);
        if (!hasTail) return;
        writer.Write((uint)lot.RatedFor.TotalMilliseconds);
        writer.Write(lot.ReservedOn.Value);
    }

    public static RequestedLot Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "lot");
        var lot = new RequestedLot(
            new Uid(reader.ReadUInt64(), reader.ReadUInt64()), reader.ReadUInt64(),
            AuctionCodec.ReadList(ref reader, "lot.runs", RunRange.Read), reader.ReadBoolean());
        if (fields >= FieldsWithUse) lot = lot with { Use = NodeLoad.ReadLoad(ref reader), IsMove = reader.ReadBoolean() };
        if (fields >= AllFields)
            lot = lot with { RatedFor = TimeSpan.FromMilliseconds(reader.ReadUInt32()), ReservedOn = new NodeId(reader.ReadUInt64()) };
        Codec.SkipRest(ref reader, fields - (fields >= AllFields ? AllFields : fields >= FieldsWithUse ? FieldsWithUse : Fields));
        return lot.Ranges.IsEmpty ? throw Codec.Bad("lot.runs", "is empty") : lot;
    }

    PodRun RunOf(SlotKey key, Epoch epoch) => new(new PodId(Workload, key, Template), epoch);
}
