using System.Buffers;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Instances;

/// <summary>
/// The first other spelling by which a typed route reached an instance. From then on, no spelling of that value starts a second one.
/// It has a cell of its own.
/// </summary>
sealed record KeyAlias(string Spelling, string Key)
{
    const string Field = "gossip.alias";

    /// <summary>The canonical spelling of both. Null if they are not one value.</summary>
    public string? Value => KeySpellings.Canonicals(Spelling).Intersect(KeySpellings.Canonicals(Key)).FirstOrDefault();

    public (string, ReadOnlyMemory<byte>) Cell()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(2);
        writer.Write(Spelling);
        writer.Write(Key);
        writer.Flush();
        return (Field, buffer.WrittenMemory);
    }

    /// <summary>Null if the row has none that can be read.</summary>
    public static KeyAlias? Read(Row row)
    {
        if (row[Field] is not { IsNull: false } cell) return null;
        try
        {
            var reader = new MessagePackReader(cell.Value);
            Codec.ReadArray(ref reader, 2, "alias");
            var spelling = Codec.ReadText(ref reader, Instance.MaxKeyBytes, "alias.spelling");
            return new KeyAlias(spelling, Codec.ReadText(ref reader, Instance.MaxKeyBytes, "alias.key"));
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return null;
        }
    }
}
