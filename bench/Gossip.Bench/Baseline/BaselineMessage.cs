namespace Gossip.Bench.Baseline;

enum BaselineKind : byte { Ping, IndirectPing, Ack, Nack, Alive, Suspect, Dead, Write }

/// <summary>One of memberlist's messages. It is never encoded; <see cref="Bytes"/> is what its MessagePack map would take.</summary>
/// <param name="Subject">The member that it is about, or the key of a write.</param>
/// <param name="Number">A probe's sequence number, an incarnation, or the version of a write.</param>
/// <param name="From">The accuser, or the writer.</param>
readonly record struct BaselineMessage(BaselineKind Kind, int Subject, int Number, int From = 0, int ValueBytes = 0)
{
    /// <summary>A compound message has a type and a count, and a length before each part.</summary>
    public const int CompoundBytes = 2, PartBytes = 2;

    /// <summary>The header of a push/pull, and one member in it.</summary>
    public const int StateBytes = 30, MemberBytes = 66;

    /// <summary>With field names as memberlist writes them, four-letter node names, no metadata and no compression.</summary>
    public int Bytes => Kind switch
    {
        BaselineKind.Ping => 67,
        BaselineKind.IndirectPing => 93,
        BaselineKind.Ack => 20,
        BaselineKind.Nack => 11,
        BaselineKind.Alive => 60,
        BaselineKind.Suspect or BaselineKind.Dead => 35,
        _ => 24 + ValueBytes, // type, key, version and writer
    };
}

/// <summary>One direction of a push/pull: every member and every key.</summary>
sealed record BaselineState(BaselineMessage[] Members, BaselineMessage[] Writes, bool WantsReply)
{
    public int Bytes => BaselineMessage.StateBytes + Members.Length * BaselineMessage.MemberBytes + Writes.Sum(write => write.Bytes);
}
