using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Node to auctioneer: a score or a rejection for each lot, and the free capacity that all its bids share. It reserves nothing.
/// </summary>
/// <param name="Lots">In the order of the request.</param>
/// <param name="TakesOnePod">A rule of its host app has read what its pods use, so the bids hold for one more pod only.</param>
readonly record struct BidResponse(ulong Round, Resources Free, ImmutableArray<LotBid> Lots, bool TakesOnePod = false)
    : IWireMessage<BidResponse>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.BidResponse;

    public NodeLoad Load { get; init; }

    public static void Write(ref MessagePackWriter writer, in BidResponse message)
    {
        writer.WriteArrayHeader(message.Load == default ? Fields : Fields + 1);
        writer.Write(message.Round);
        CardCodec.WriteResources(ref writer, message.Free);
        AuctionCodec.WriteList(ref writer, message.Lots, LotBid.Write);
        writer.Write(message.TakesOnePod);
        if (message.Load != default) message.Load.Write(ref writer);
    }

    public static BidResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "bidResponse");
        var response = new BidResponse(
            reader.ReadUInt64(), CardCodec.ReadResources(ref reader), AuctionCodec.ReadList(ref reader, "bidResponse.lots", LotBid.Read),
            reader.ReadBoolean());
        if (fields > Fields) response = response with { Load = NodeLoad.Read(ref reader) };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return response;
    }
}

/// <summary>A node's bid for the pods of one lot, or its rejection of all of them.</summary>
/// <param name="Says">For people: the reason of a rejection, or the host app's scores by name.</param>
sealed record LotBid(Rejection Rejection, string Says)
{
    /// <summary>Begins <see cref="Says"/> of such a bid, which is all that a summary keeps of it.</summary>
    public const string LastResortPrefix = "last resort: ";

    const int Fields = 8, CostFields = 5;

    public bool IsOffer => Rejection == Rejection.None;

    /// <summary>For the first pod that the node gets; greater is better.</summary>
    public int Score { get; init; }

    public ScoreParts Parts { get; init; }

    /// <summary>The weighted sum of the host app's scores. The default spread never lowers it.</summary>
    public int HostScore { get; init; }

    /// <summary>The sum of the host app's bid rules, which outranks every score. Null without rules, which counts as 0.</summary>
    public int? HostBid { get; init; }

    /// <summary>The node keeps its capacity for the lot, as <see cref="RequestedLot.ReservedOn"/> asked.</summary>
    public bool IsReserved { get; init; }

    /// <summary>How many pods of the workload the node has.</summary>
    public int OfWorkload { get; init; }

    /// <summary>What one pod would cost others; null when there is room.</summary>
    public PreemptionCost? Evicts { get; init; }

    /// <summary>It wins only if no other node has room. <see cref="Says"/> has the reason.</summary>
    public bool IsLastResort { get; init; }

    /// <summary>The budgets whose allowance its victims would use, each once for each such victim.</summary>
    public ImmutableArray<Uid> Spends { get; init; } = [];

    /// <summary>The pods that it rejects for reasons of their own.</summary>
    public ImmutableArray<PodRejection> Except { get; init; } = [];

    public static LotBid Of(int score) => new(Rejection.None, "") { Score = score };

    public static void Write(ref MessagePackWriter writer, in LotBid bid)
    {
        var tail = bid.HostBid is not null ? 4 : bid.IsReserved ? 3 : bid.IsLastResort || !bid.Spends.IsEmpty ? 2 : 0;
        writer.WriteArrayHeader(Fields + tail);
        writer.Write((byte)bid.Rejection);
        Codec.WriteText(ref writer, bid.Says, Limits.Why);
        writer.Write(bid.Score);
        bid.Parts.Write(ref writer);
        writer.Write(bid.HostScore);
        writer.Write(bid.OfWorkload);
        writer.WriteArrayHeader(bid.Evicts is null ? 0 : CostFields);
        if (bid.Evicts is { } cost) AuctionCodec.WriteCost(ref writer, cost);
        AuctionCodec.WriteList(ref writer, bid.Except, PodRejection.Write);
        if (tail == 0) return;
        writer.Write(bid.IsLastResort);
        AuctionCodec.WriteList(ref writer, bid.Spends, AuctionCodec.WriteUid);
        if (tail > 2) writer.Write(bid.IsReserved);
        if (bid.HostBid is { } hostBid) writer.Write(hostBid);
    }

    public static LotBid Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "lotBid");
        var bid = new LotBid((Rejection)reader.ReadByte(), Codec.ReadText(ref reader, Limits.Why, "lotBid.says"))
        {
            Score = AuctionCodec.ReadScore(ref reader, "lotBid.score"),
            Parts = ScoreParts.Read(ref reader, "lotBid.parts"),
            HostScore = AuctionCodec.ReadScore(ref reader, "lotBid.hostScore"),
            OfWorkload = (int)Codec.ReadUpTo(ref reader, int.MaxValue / 2, "lotBid.ofWorkload"),
            Evicts = Codec.ReadCount(ref reader, CostFields, "lotBid.evicts") == 0 ? null : AuctionCodec.ReadCost(ref reader),
            Except = AuctionCodec.ReadList(ref reader, "lotBid.except", PodRejection.Read),
            IsLastResort = fields > Fields && reader.ReadBoolean(),
            Spends = fields > Fields + 1 ? AuctionCodec.ReadList(ref reader, "lotBid.spends", AuctionCodec.ReadUid) : [],
            IsReserved = fields > Fields + 2 && reader.ReadBoolean(),
            HostBid = fields > Fields + 3 ? reader.ReadInt32() : null,
        };
        Codec.SkipRest(ref reader, fields - Fields - 4);
        return bid;
    }
}
