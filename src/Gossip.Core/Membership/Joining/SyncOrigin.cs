using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>Why a <see cref="MemberSync"/> was sent. The numbers are on the wire.</summary>
enum SyncReason : byte
{
    /// <summary>The sender expects a member of its cluster at this address.</summary>
    Repair,

    /// <summary>The address is a seed of the sender, which has reached its seeds' cluster before.</summary>
    Seed,

    /// <summary>The address is a seed of the sender, which has never reached any of its seeds.</summary>
    Join,

    /// <summary>The sender accepted the receiver's list.</summary>
    Accepted,

    /// <summary>The sender accepted the receiver's list, although their cluster ids differ.</summary>
    Merged,

    /// <summary>The sender belongs to another cluster, or rejects a release. It sends no members.</summary>
    Rejected,

    /// <summary>An operator has named the receiver as the sender's seed again. It may replace a lost seed, if it has nothing yet.</summary>
    Invite,
}

/// <summary>Follows the array of a <see cref="MemberSync"/>.</summary>
/// <param name="Cluster">The sender's cluster id; 0 for none.</param>
readonly record struct SyncOrigin(ulong Cluster, SyncReason Reason)
{
    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Cluster);
        writer.Write((byte)Reason);
    }

    /// <summary>A list without an origin counts as a join, so that its sender is rejected by name.</summary>
    public static SyncOrigin Read(ref MessagePackReader reader) =>
        reader.End ? new SyncOrigin(0, SyncReason.Join) : new SyncOrigin(reader.ReadUInt64(), (SyncReason)reader.ReadByte());
}
