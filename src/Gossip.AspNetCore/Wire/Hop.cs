using Gossip.Core.Tables.Instances;
using MessagePack;

namespace Gossip.AspNetCore;

/// <summary>Why a request is sent to a host, which refuses it unread if that no longer holds.</summary>
enum HopReason : byte
{
    /// <summary>The instance runs there.</summary>
    Running,

    /// <summary>The same, from a gateway: another app, which has run its own middleware and keeps the instance awake.</summary>
    Gateway,

    /// <summary>The instance starts there, or should.</summary>
    Starting,

    /// <summary>It is the sender itself, whose pipeline has returned and cannot be entered again.</summary>
    Loopback,
}

/// <param name="Count">How often the request has been forwarded, this time included.</param>
/// <param name="Waited">For its instance, so far.</param>
/// <param name="Stage">The furthest that it has reached on a host of the same app.</param>
sealed record Hop(InstanceId Id, HopReason Reason, int Count, TimeSpan Waited, RequestStage Stage)
{
    /// <summary>The path and query for which the sender found the route. Null if they are the client's.</summary>
    public string? RewrittenTo { get; init; }

    /// <summary>It has not left the receiving host, so there is no other to hand it back to.</summary>
    public bool IsLocal { get; init; }

    /// <summary>See <see cref="KeyRingCheck"/>.</summary>
    public byte[]? KeyProbe { get; init; }

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Id.Set);
        writer.Write(Id.Hash);
        writer.Write((byte)Reason);
        writer.Write(Count);
        writer.Write(Waited.Ticks);
        writer.Write((byte)Stage);
        writer.Write(RewrittenTo);
        writer.Write(IsLocal);
        writer.Write(KeyProbe);
    }

    public static Hop Read(ref MessagePackReader reader) => new(
        InstanceId.Read(ref reader), (HopReason)reader.ReadByte(), reader.ReadInt32(), new(reader.ReadInt64()),
        (RequestStage)reader.ReadByte())
    {
        RewrittenTo = reader.ReadString(),
        IsLocal = reader.ReadBoolean(),
        KeyProbe = HttpCodec.ReadBytes(ref reader),
    };
}
