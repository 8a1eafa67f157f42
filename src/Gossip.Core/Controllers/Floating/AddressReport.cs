using System.Collections.Immutable;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Floating;

/// <summary>A node holds an address.</summary>
/// <param name="Epoch">One more than that of any claim that the node knew when it took the address.</param>
/// <param name="Penalty">How badly it suits the address: see <see cref="Penalties"/>.</param>
/// <param name="WasIsolated">It has lately heard from nobody, so clients have probably not reached it either.</param>
readonly record struct AddressClaim(Ipv4 Address, ulong Epoch, int Penalty, bool WasIsolated)
{
    public AddressReach Reach { get; init; }

    /// <summary>Negative if this claim's node suits the address better than the other's.</summary>
    public int CompareSuitability(in AddressClaim other)
    {
        if (!IsDecidedByReach(other)) return Penalty.CompareTo(other.Penalty);
        return Reach.IsBetterThan(other.Reach) ? -1 : 1;
    }

    /// <summary>A node that is stopping or failing is worse than any other, on whichever side of a partition it is.</summary>
    public bool IsDecidedByReach(in AddressClaim other) =>
        Penalty / Penalties.Failing == other.Penalty / Penalties.Failing && Reach != other.Reach;

    /// <summary>Whether this claim's node keeps the address when both hold it.</summary>
    public bool Outranks(NodeId holder, in AddressClaim other, NodeId otherHolder) => CompareSuitability(other) is not 0 and var order
        ? order < 0
        : RankOf(holder).CompareTo(other.RankOf(otherHolder)) < 0;

    (bool, ulong, ulong) RankOf(NodeId holder) => (WasIsolated, ulong.MaxValue - Epoch, holder.Value);
}

/// <summary>What a node can do for an address's clients. It differs between the sides of a partition.</summary>
/// <param name="Services">How many of the Services at the address have a ready pod that the node reaches.</param>
/// <param name="HasQuorum">The node reaches a majority of the voters.</param>
readonly record struct AddressReach(ushort Services, bool HasQuorum)
{
    public bool IsBetterThan(AddressReach other) => Services != other.Services ? Services > other.Services : HasQuorum && !other.HasQuorum;
}

/// <summary>The parts of a claim's penalty. Each outweighs all that come before it.</summary>
static class Penalties
{
    public const int Cordoned = 1, UnmetNeed = 2, Failing = 1 << 10, Stopping = 1 << 11;

    public const int MaxUnmetNeeds = Failing / UnmetNeed - 1;
}

/// <summary>All addresses that the sender holds.</summary>
/// <param name="Number">Counts the reports of one boot, because datagrams overtake each other.</param>
sealed record AddressReport(ulong Boot, ulong Number, bool WantsReply, ImmutableArray<AddressClaim> Claims) : IWireMessage<AddressReport>
{
    const int Fields = 4, ClaimFields = 6;

    public static MessageKind Kind => MessageKind.AddressReport;

    public static void Write(ref MessagePackWriter writer, in AddressReport message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Boot);
        writer.Write(message.Number);
        writer.Write(message.WantsReply);
        writer.WriteArrayHeader(message.Claims.Length);
        foreach (var claim in message.Claims)
        {
            writer.WriteArrayHeader(ClaimFields);
            writer.Write(claim.Address.Value);
            writer.Write(claim.Epoch);
            writer.Write(claim.Penalty);
            writer.Write(claim.WasIsolated);
            writer.Write(claim.Reach.Services);
            writer.Write(claim.Reach.HasQuorum);
        }
    }

    public static AddressReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(AddressReport));
        var (boot, number, wantsReply) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadBoolean());
        var claims = new AddressClaim[Codec.ReadCount(ref reader, FloatingPool.MaxAddresses, "addresses.claims")];
        for (var i = 0; i < claims.Length; i++)
        {
            var claimFields = Codec.ReadArray(ref reader, ClaimFields, nameof(AddressClaim));
            claims[i] = new AddressClaim(
                new Ipv4(reader.ReadUInt32()), Codec.ReadUpTo(ref reader, long.MaxValue, "addresses.epoch"), reader.ReadUInt16(),
                reader.ReadBoolean());
            claims[i] = claims[i] with { Reach = new AddressReach(reader.ReadUInt16(), reader.ReadBoolean()) };
            Codec.SkipRest(ref reader, claimFields - ClaimFields);
        }
        Codec.SkipRest(ref reader, fields - Fields);
        return new AddressReport(boot, number, wantsReply, [.. claims]);
    }
}
