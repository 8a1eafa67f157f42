using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Gossip.Kubernetes.Protobuf;

namespace Gossip.Kubernetes.Tests.Protobuf;

/// <summary>Encodes an object as a typed Go client sends it.</summary>
static class ProtobufBody
{
    public static ByteArrayContent Of(JsonNode root)
    {
        var (version, kind) = ($"{root["apiVersion"]}", $"{root["kind"]}");
        var type = Join(Text(1, version), Text(2, kind));
        var raw = Message(root, KubernetesProtobuf.Find(version, kind)!);
        return new ByteArrayContent(Join([.. "k8s\0"u8], Bytes(1, type), Bytes(2, raw)))
        {
            Headers = { ContentType = new("application/vnd.kubernetes.protobuf") },
        };
    }

    static byte[] Message(JsonNode value, MessageDescriptor type) => type.Name switch
    {
        "Time" => Number(1, DateTimeOffset.Parse($"{value}", CultureInfo.InvariantCulture).ToUnixTimeSeconds()),
        "Quantity" => Text(1, $"{value}"),
        "FieldsV1" => Text(1, value.ToJsonString()),
        "IntOrString" => value.GetValueKind() == JsonValueKind.String
            ? Join(Number(1, 1), Text(3, $"{value}"))
            : Join(Number(1, 0), Number(2, (long)value)),
        _ => Join([.. type.Fields.InFieldNumberOrder().Select(one => Field(one.JsonName == "-" ? value : value[one.JsonName], one))]),
    };

    static byte[] Field(JsonNode? value, FieldDescriptor field) => value switch
    {
        null => [],
        JsonObject map when field.IsMap => Join([.. map.Select(
            pair => Bytes(field.FieldNumber, Join(Text(1, pair.Key), Field(pair.Value, field.MessageType.Fields[2]))))]),
        JsonArray items => Join([.. items.Select(item => Field(item, field))]),
        _ => field.FieldType switch
        {
            FieldType.Message => Bytes(field.FieldNumber, Message(value, field.MessageType)),
            FieldType.String => Text(field.FieldNumber, $"{value}"),
            FieldType.Bool => Number(field.FieldNumber, (bool)value ? 1 : 0),
            _ => Number(field.FieldNumber, long.Parse($"{value}", CultureInfo.InvariantCulture)),
        },
    };

    static byte[] Join(params byte[][] parts) => [.. parts.SelectMany(part => part)];

    static byte[] Text(int field, string text) => Bytes(field, System.Text.Encoding.UTF8.GetBytes(text));

    static byte[] Bytes(int field, byte[] bytes) =>
        Tagged(field, WireFormat.WireType.LengthDelimited, output => output.WriteBytes(ByteString.CopyFrom(bytes)));

    static byte[] Number(int field, long number) => Tagged(field, WireFormat.WireType.Varint, output => output.WriteInt64(number));

    static byte[] Tagged(int field, WireFormat.WireType type, Action<CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes);
        output.WriteTag(field, type);
        write(output);
        output.Flush();
        return bytes.ToArray();
    }
}
