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
    /// <summary>Of two holders, the one with the lowest rank keeps the address.</summary>
    public (int, bool, ulong, ulong) RankOf(NodeId holder) => (Penalty, WasIsolated, ulong.MaxValue - Epoch, holder.Value);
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
    const int Fields = 4, ClaimFields = 4;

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
            Codec.SkipRest(ref reader, claimFields - ClaimFields);
        }
        Codec.SkipRest(ref reader, fields - Fields);
        return new AddressReport(boot, number, wantsReply, [.. claims]);
    }
}
