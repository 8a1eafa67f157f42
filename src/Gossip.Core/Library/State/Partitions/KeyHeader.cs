using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>Who may use one state of a partition. It is written with each change, so the partition's next owner knows it too.</summary>
/// <param name="Token">The greatest fencing token that has used the state. Calls with a lower one fail.</param>
/// <param name="Host">Where that token's run is.</param>
sealed record KeyHeader(long Token, NodeId Host)
{
    const int Fields = 8;

    /// <summary>The number of that run's last write. A write that is sent again is known by it.</summary>
    public long Writes { get; init; }

    /// <summary>The number of the last write that exceeded a limit.</summary>
    public long Rejected { get; init; }

    public long Bytes { get; init; }

    /// <summary>The last restore that has replaced the state.</summary>
    public long RestoreId { get; init; }

    /// <summary>A restore has taken the state from that run.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>It has come from the per-key layout, and no call has used it here.</summary>
    public bool IsMigrated { get; init; }

    public StateEntry ToEntry(string group)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Fields);
        writer.Write(Token);
        writer.Write(Host.Value);
        writer.Write(Writes);
        writer.Write(Rejected);
        writer.Write(Bytes);
        writer.Write(RestoreId);
        writer.Write(IsRevoked);
        writer.Write(IsMigrated);
        writer.Flush();
        return new StateEntry(group, buffer.Written.ToArray());
    }

    public static KeyHeader Read(ReadOnlyMemory<byte> value)
    {
        var reader = new MessagePackReader(value);
        Codec.ReadArray(ref reader, Fields, nameof(KeyHeader));
        return new KeyHeader(reader.ReadInt64(), new NodeId(reader.ReadUInt64()))
        {
            Writes = reader.ReadInt64(),
            Rejected = reader.ReadInt64(),
            Bytes = reader.ReadInt64(),
            RestoreId = reader.ReadInt64(),
            IsRevoked = reader.ReadBoolean(),
            IsMigrated = reader.ReadBoolean(),
        };
    }
}
