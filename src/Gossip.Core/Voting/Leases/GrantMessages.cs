using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>A lease that a voter granted.</summary>
/// <param name="Place">See <see cref="Lease.Place"/>.</param>
/// <param name="Number">Of the holder's request.</param>
/// <param name="Until">On this node's clock.</param>
readonly record struct Grant(NodeId Holder, PodRun Run, ulong Place, ulong Number, Instant Until)
{
    /// <summary>A <see cref="LeaseRenewal"/> covers it. Locks that are held only briefly stay out, or no digest would ever match.</summary>
    public bool IsShared { get; init; }

    /// <summary>Its holder has agreed to lose it when its process ends. Copies of the grant lack this.</summary>
    public bool FastFailover { get; init; }
}

/// <summary>A <see cref="Grant"/> on the wire. Nodes share no clock, so it carries the time that remains.</summary>
readonly record struct SentGrant(NodeId Holder, PodRun Run, ulong Place, ulong Number, TimeSpan Remaining);

/// <summary>Asks another voter of this version of the list for its unexpired grants.</summary>
readonly record struct GrantPull(Uid Row, uint List) : IWireMessage<GrantPull>
{
    public static MessageKind Kind => MessageKind.GrantPull;

    public static void Write(ref MessagePackWriter writer, in GrantPull message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Row.Birth.Writer.Value);
        writer.Write(message.Row.Birth.Seq);
        writer.Write(message.List);
    }

    public static GrantPull Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "grants");
        var pull = new GrantPull(new Uid(reader.ReadUInt64(), reader.ReadUInt64()), reader.ReadUInt32());
        Codec.SkipRest(ref reader, fields - 3);
        return pull;
    }
}

/// <summary>The response to a <see cref="GrantPull"/>.</summary>
/// <param name="Silence">For how long grants may exist that the sender has forgotten.</param>
readonly record struct GrantPage(GrantPull Pull, TimeSpan Silence, ImmutableArray<SentGrant> Grants) : IWireMessage<GrantPage>
{
    /// <summary>8,192 x 75 B = 614 kB, which fits a frame.</summary>
    public const int MaxGrants = 8192;

    public static MessageKind Kind => MessageKind.GrantPage;

    public static void Write(ref MessagePackWriter writer, in GrantPage message)
    {
        writer.WriteArrayHeader(3);
        GrantPull.Write(ref writer, message.Pull);
        WriteTime(ref writer, message.Silence);
        writer.WriteArrayHeader(message.Grants.Length);
        foreach (var grant in message.Grants)
        {
            PodCodec.WriteHead(ref writer, 5, grant.Number, grant.Run);
            writer.Write(grant.Holder.Value);
            writer.Write(grant.Place);
            WriteTime(ref writer, grant.Remaining);
        }
    }

    public static GrantPage Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "grants");
        var (pull, silence) = (GrantPull.Read(ref reader), ReadTime(ref reader));
        var grants = ImmutableArray.CreateBuilder<SentGrant>();
        for (var left = Codec.ReadCount(ref reader, MaxGrants, "grants"); left > 0; left--)
        {
            var count = PodCodec.ReadHead(ref reader, 5, "grant", out var number, out var run);
            grants.Add(new SentGrant(new NodeId(reader.ReadUInt64()), run, reader.ReadUInt64(), number, ReadTime(ref reader)));
            Codec.SkipRest(ref reader, count - 5);
        }
        Codec.SkipRest(ref reader, fields - 3);
        return new GrantPage(pull, silence, grants.DrainToImmutable());
    }

    // Rounded up, so that a copy never expires before its original.
    static void WriteTime(ref MessagePackWriter writer, TimeSpan time) => writer.Write((uint)Math.Ceiling(time.TotalMilliseconds));

    static TimeSpan ReadTime(ref MessagePackReader reader) => TimeSpan.FromMilliseconds(reader.ReadUInt32());
}
