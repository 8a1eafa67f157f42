using System.Buffers;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>
/// The birth cell of an object row: what it is, for ever. MessagePack [kind, namespace, name, apiVersion], and where its namespace has a
/// row, the writer and seq of that row's uid; then whether it is a register's copy; then whether it is provisional; then whether it
/// has the mark of release 0.3; then <see cref="InitialFields"/>.
/// </summary>
readonly record struct ObjectBirth(ObjectName Name, string ApiVersion)
{
    const int Fields = 4, FieldsWithParent = 6, FieldsOfCopy = 7, FieldsOfProvisional = 8, FieldsOfMarked = 9, FieldsSinceV6 = 10;

    /// <summary>
    /// The very namespace that it was made in: it goes with that one, and is no part of a later one of the same name. The parent of a
    /// warm pod's claim is the pod.
    /// </summary>
    public Uid Parent { get; init; }

    /// <summary>The row only shows what a register of the voters holds.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Its node could not check that the name was free, so it loses to the cluster's object of that name.</summary>
    public bool IsProvisional { get; init; }

    /// <summary>
    /// A workload or Pod that was created while all nodes ran release 0.3 or later. Rules that would disturb existing pods need this mark.
    /// </summary>
    public bool IsSinceV3 { get; init; }

    /// <summary>
    /// How many fields of its desired state it was created with. Null if some node ran a release before 0.6 then, so the object keeps
    /// the generation and uid that it has shown since.
    /// </summary>
    public uint? InitialFields { get; init; }

    /// <summary>Its generation starts at 1, and its uid is shown scrambled.</summary>
    public bool IsSinceV6 => InitialFields is not null;

    /// <summary>For a new object.</summary>
    /// <param name="paths">Of the fields that it is created with.</param>
    public ObjectBirth WithInitialFields(IEnumerable<string> paths)
    {
        var name = Name;
        return this with { InitialFields = (uint)paths.Count(path => Generations.IsDesiredState(name, path)) };
    }

    public byte[] ToBytes()
    {
        var buffer = new ArrayBufferWriter<byte>(64);
        var writer = new MessagePackWriter(buffer);
        var regular = IsCopy ? FieldsOfCopy : Parent == Uid.None ? Fields : FieldsWithParent;
        var fields = IsSinceV6 ? FieldsSinceV6 : IsSinceV3 ? FieldsOfMarked : IsProvisional ? FieldsOfProvisional : regular;
        writer.WriteArrayHeader(fields);
        writer.Write(Name.Kind);
        writer.Write(Name.Namespace);
        writer.Write(Name.Name);
        writer.Write(ApiVersion);
        if (fields >= FieldsWithParent)
        {
            writer.Write(Parent.Birth.Writer.Value);
            writer.Write(Parent.Birth.Seq);
        }
        if (fields >= FieldsOfCopy) writer.Write(IsCopy);
        if (fields >= FieldsOfProvisional) writer.Write(IsProvisional);
        if (fields >= FieldsOfMarked) writer.Write(IsSinceV3);
        if (InitialFields is { } initial) writer.Write(initial);
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Throws <see cref="MessagePackSerializationException"/> or <see cref="EndOfStreamException"/> on anything else.</summary>
    public static ObjectBirth Read(ReadOnlyMemory<byte> cell)
    {
        var reader = new MessagePackReader(cell);
        var fields = Codec.ReadArray(ref reader, Fields, "object");
        var name = new ObjectName(Text(ref reader, "object.kind"), Text(ref reader, "object.namespace"), Text(ref reader, "object.name"));
        var birth = new ObjectBirth(name, Text(ref reader, "object.apiVersion"));
        return fields < FieldsWithParent ? birth : birth with
        {
            Parent = new Uid(reader.ReadUInt64(), reader.ReadUInt64()),
            IsCopy = fields >= FieldsOfCopy && Flag(ref reader),
            IsProvisional = fields >= FieldsOfProvisional && Flag(ref reader),
            IsSinceV3 = fields >= FieldsOfMarked && Flag(ref reader),
            InitialFields = fields >= FieldsSinceV6 && reader.NextMessagePackType == MessagePackType.Integer ? reader.ReadUInt32() : null,
        };
    }

    static bool Flag(ref MessagePackReader reader)
    {
        var isSet = reader.NextCode == MessagePackCode.True;
        reader.Skip();
        return isSet;
    }

    static string Text(ref MessagePackReader reader, string field) => Codec.ReadText(ref reader, Limits.Name, field);
}
