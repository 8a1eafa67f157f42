using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Protobuf;

/// <summary>
/// One message as the JSON that Kubernetes writes of it, by its descriptor. A required field is one that is always on the wire: its zero
/// says nothing and is left out. A field with the JSON name "-" is embedded: its fields are those of the message around it.
/// </summary>
sealed class MessageReader
{
    const string Embedded = "-";

    /// <summary>Two bytes can be a field with a long name. Clients also send every empty field, which needs a larger budget.</summary>
    readonly ExpansionBudget budget = new(2 * ExpansionBudget.RequestBytes);

    public static JsonObject Read(ByteString bytes, MessageDescriptor type)
    {
        var fields = new JsonObject();
        new MessageReader().ReadInto(fields, bytes, type, 0);
        return fields;
    }

    void ReadInto(JsonObject into, ByteString bytes, MessageDescriptor type, int depth)
    {
        if (depth > ManifestLimits.Depth) throw new BadProtobuf($"the body is nested deeper than {ManifestLimits.Depth}");
        var input = bytes.CreateCodedInput();
        while (input.ReadTag() is var tag and not 0)
        {
            if (type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) is not { } field)
            {
                SkipNewer(input, tag, type);
                continue;
            }
            if (WireFormat.GetTagWireType(tag) != WireTypeOf(field))
                throw new BadProtobuf($"{type.Name}.{field.Name} has the wrong wire type");
            if (!budget.TrySpend(ExpansionBudget.ValueBytes + field.JsonName.Length))
                throw new BadProtobuf($"the body expands to over {budget.Limit}: make the object smaller");
            if (field.IsMap) ReadPair(into[field.JsonName] as JsonObject ?? Put(into, field.JsonName, new JsonObject()), input.ReadBytes(),
                field.MessageType, depth);
            else if (field.JsonName == Embedded) ReadInto(into, input.ReadBytes(), field.MessageType, depth + 1);
            else if (field.IsRepeated) (into[field.JsonName] as JsonArray
                ?? Put(into, field.JsonName, new JsonArray())).Add(ReadValue(input, field, depth));
            else if (ReadValue(input, field, depth) is var value && !(field.IsRequired && IsZero(value))) into[field.JsonName] = value;
        }
    }

    /// <summary>A newer client may know more fields. What they say is not dropped in silence; but a zero says nothing.</summary>
    static void SkipNewer(CodedInputStream input, uint tag, MessageDescriptor type)
    {
        var isEmpty = WireFormat.GetTagWireType(tag) switch
        {
            WireFormat.WireType.Varint => input.ReadUInt64() == 0,
            WireFormat.WireType.LengthDelimited => input.ReadBytes().IsEmpty,
            _ => false,
        };
        if (!isEmpty)
            throw new BadProtobuf(
                $"field {WireFormat.GetTagFieldNumber(tag)} of {type.Name} is newer than Kubernetes 1.32, "
                + "and cannot be read as protobuf: send JSON");
    }

    void ReadPair(JsonObject into, ByteString bytes, MessageDescriptor entry, int depth)
    {
        var pair = new JsonObject();
        ReadInto(pair, bytes, entry, depth + 1);
        into[pair["key"].AsText()] = Take(pair, "value") ?? "";
    }

    JsonNode? ReadValue(CodedInputStream input, FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.String => input.ReadString(),
        FieldType.Bool => input.ReadBool(),
        FieldType.Int32 => input.ReadInt32(),
        FieldType.Int64 => input.ReadInt64(),
        FieldType.Double => input.ReadDouble(),
        FieldType.Bytes => Convert.ToBase64String(input.ReadBytes().Span),
        FieldType.Message => ReadMessage(input.ReadBytes(), field.MessageType, depth),
        var other => throw new BadProtobuf($"{field.FullName} has an unsupported type: {other}"),
    };

    /// <summary>Some messages are not objects in JSON.</summary>
    JsonNode? ReadMessage(ByteString bytes, MessageDescriptor type, int depth)
    {
        var read = new JsonObject();
        ReadInto(read, bytes, type, depth + 1);
        switch (type.Name)
        {
            case "Time" or "MicroTime":
                if (read.Count == 0) return null;
                var at = DateTimeOffset.FromUnixTimeSeconds(read["seconds"].AsInteger()
                    ?? 0).AddTicks((read["nanos"].AsInteger() ?? 0) / 100);
                return at.ToString(type.Name == "Time" ? "yyyy-MM-dd'T'HH:mm:ss'Z'" : "yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'",
                    CultureInfo.InvariantCulture);
            case "Quantity":
                return read["string"].AsText();
            case "IntOrString":
                return read["type"].AsInteger() == 1 ? read["strVal"].AsText() : (int)(read["intVal"].AsInteger() ?? 0);
            case "JSONSchemaPropsOrArray" or "JSONSchemaPropsOrStringArray":
                return Take(read, read.FirstOrDefault().Key ?? "");
            case "JSONSchemaPropsOrBool":
                return Take(read, "schema") ?? Take(read, "allows") ?? false;
            case "RawExtension" or "FieldsV1" or "JSON":
                var json = Convert.FromBase64String((read["raw"] ?? read["Raw"]).AsText());
                return json.Length == 0 ? null : JsonNode.Parse(json);
            case "ExtraValue" or "Verbs":
                return Take(read, "items") ?? new JsonArray();
            default:
                return read;
        }
    }

    /// <summary>A copy would be made again at each level of nesting.</summary>
    static JsonNode? Take(JsonObject from, string name) => from.Remove(name, out var value) ? value : null;

    static WireFormat.WireType WireTypeOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Bool or FieldType.Int32 or FieldType.Int64 => WireFormat.WireType.Varint,
        FieldType.Double => WireFormat.WireType.Fixed64,
        _ => WireFormat.WireType.LengthDelimited,
    };

    static bool IsZero(JsonNode? value) => value switch
    {
        null or JsonObject { Count: 0 } => true,
        JsonValue plain => plain.ToJsonString() is "\"\"" or "0" or "false",
        _ => false,
    };

    static T Put<T>(JsonObject into, string name, T made) where T : JsonNode
    {
        into[name] = made;
        return made;
    }
}
