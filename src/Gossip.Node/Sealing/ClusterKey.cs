namespace Gossip.Node.Sealing;

/// <summary>One key and the name that travels with what it sealed: a hash, so that a receiver need not try them all.</summary>
sealed class ClusterKey
{
    public const int Length = 32;

    public ClusterKey(ReadOnlyMemory<byte> bytes)
    {
        Bytes = bytes;
        Id = SealHeader.Tag("gossip key", bytes.Span);
    }

    public ReadOnlyMemory<byte> Bytes { get; }
    public uint Id { get; }
}
