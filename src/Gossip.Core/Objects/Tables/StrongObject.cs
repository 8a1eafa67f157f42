using System.Buffers;
using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>
/// An object that a register of the voters holds, whole. What nodes show in lists is a copy of it, which stands in one cell of a row; the
/// cell's generation is the register's version, so that of two copies the later one wins everywhere.
/// </summary>
/// <param name="Uid">Made with the object. It is no row's.</param>
/// <param name="Parent">The very namespace that it was made in.</param>
/// <param name="Fields">In ordinal order of path.</param>
sealed record StrongObject(Uid Uid, Stamp CreatedAt, string ApiVersion, Uid Parent, ImmutableArray<ObjectField> Fields)
{
    const int Head = 7;

    /// <summary>0 if it was last written by a release before 0.6, which shows 1 for ever.</summary>
    public uint Generation { get; init; }

    public ReadOnlyMemory<byte> Json(string path) => ObjectRules.Json(Fields, path);

    public byte[] ToBytes()
    {
        var buffer = new ArrayBufferWriter<byte>(512);
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Head + 1);
        writer.Write(Uid.Birth.Writer.Value);
        writer.Write(Uid.Birth.Seq);
        writer.Write(CreatedAt.Value);
        writer.Write(ApiVersion);
        writer.Write(Parent.Birth.Writer.Value);
        writer.Write(Parent.Birth.Seq);
        writer.Write(Generation);
        writer.WriteArrayHeader(Fields.Length * 2);
        foreach (var field in Fields)
        {
            writer.Write(field.Path);
            writer.Write(field.Json.Span);
        }
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Null for what a later version wrote, or nobody.</summary>
    public static StrongObject? Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var reader = new MessagePackReader(bytes);
            Codec.ReadArray(ref reader, Head + 1, "strong");
            var (uid, createdAt) = (new Uid(reader.ReadUInt64(), reader.ReadUInt64()), new Stamp(reader.ReadUInt64()));
            var (apiVersion, parent) = (
                Codec.ReadText(ref reader, Limits.Name, "strong.apiVersion"), new Uid(reader.ReadUInt64(), reader.ReadUInt64()));
            var generation = reader.ReadUInt32();
            var fields = ImmutableArray.CreateBuilder<ObjectField>();
            for (var left = Codec.ReadCount(ref reader, Limits.Cells * 2, "strong.fields") / 2; left > 0; left--)
                fields.Add(new ObjectField(
                    Codec.ReadText(ref reader, RowCodec.FieldMost, "strong.field"), WireBytes.Read(ref reader, Limits.ObjectBytes)));
            return new StrongObject(uid, createdAt, apiVersion, parent, fields.DrainToImmutable()) { Generation = generation };
        }
        catch (Exception foreign) when (Codec.IsMalformed(foreign))
        {
            return null;
        }
    }
}
