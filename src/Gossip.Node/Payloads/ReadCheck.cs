using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>Looks through one JSON document for data that a type has no place for. Errors name members, and never values.</summary>
sealed class ReadCheck(ReadOnlyMemory<byte> json)
{
    readonly List<(int Start, int Length, string Name)> respelled = [];

    /// <summary>The JSON, with its names spelled as the type spells them, and the shape to read it as.</summary>
    /// <exception cref="JsonException">Data would be dropped.</exception>
    public (ReadOnlyMemory<byte> Json, Shape Shape) Fit(Shape shape)
    {
        if (shape.IsFlat && HasExactlyStoredMembers(shape)) return (json, shape);
        var options = shape.Info.Options;
        using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = options.MaxDepth });
        var root = document.RootElement;
        if (shape.PolymorphicBase is { } ancestor && root.ValueKind == JsonValueKind.Object
            && root.TryGetProperty(ancestor.PolymorphismOptions!.TypeDiscriminatorPropertyName, out var tag)
            && TypeOf(tag, ancestor.PolymorphismOptions)?.IsAssignableTo(shape.Info.Type) == true)
            shape = shape.Of(ancestor.Type)!;
        if (FindLoss(root, shape) is { } loss) throw new JsonException(Members.NameOf(shape.Info.Type) + loss);
        if (respelled.Count == 0) return (json, shape);
        var fitted = new ArrayBufferWriter<byte>(json.Length);
        var copied = 0;
        foreach (var (start, length, name) in respelled)
        {
            fitted.Write(json.Span[copied..start]);
            fitted.Write(JsonEncodedText.Encode(name).EncodedUtf8Bytes);
            copied = start + length;
        }
        fitted.Write(json.Span[copied..]);
        return (fitted.WrittenMemory, shape);
    }

    /// <summary>True for what the same type has written. That is the usual case, and needs no document.</summary>
    bool HasExactlyStoredMembers(Shape shape)
    {
        var reader = new Utf8JsonReader(json.Span, new JsonReaderOptions { MaxDepth = shape.Info.Options.MaxDepth });
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return false;
        foreach (var member in shape.Stored)
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.PropertyName || !reader.ValueTextEquals(member.Name)) return false;
            reader.Skip();
        }
        return reader.Read() && reader.TokenType == JsonTokenType.EndObject;
    }

    string? FindLoss(JsonElement value, Shape? shape)
    {
        var isObject = value.ValueKind == JsonValueKind.Object;
        if (shape?.Info.Kind == JsonTypeInfoKind.Object) return isObject ? InObject(value, shape) : null;
        if (shape?.Element is not { } element) return null;
        if (isObject && shape.Info.Kind == JsonTypeInfoKind.Enumerable)
            return value.TryGetProperty("$values", out var values) ? FindLoss(values, shape) : null;
        var items = isObject ? value.EnumerateObject().Select(entry => entry.Value)
            : value.ValueKind == JsonValueKind.Array ? value.EnumerateArray()
            : Enumerable.Empty<JsonElement>();
        foreach (var (index, item) in items.Index())
            if (FindLoss(item, element) is { } loss) return $"[{index}]{loss}";
        return null;
    }

    string? InObject(JsonElement value, Shape shape)
    {
        var polymorphism = shape.Info.PolymorphismOptions ?? shape.PolymorphicBase?.PolymorphismOptions;
        var discriminator = polymorphism?.TypeDiscriminatorPropertyName ?? (shape.Info.Type.IsSealed ? "$type" : null);
        if (polymorphism is not null && value.TryGetProperty(discriminator!, out var tag))
        {
            var type = TypeOf(tag, polymorphism);
            // The serializer rejects an unknown discriminator, unless the app has told it not to.
            if (type is null && shape.Info.PolymorphismOptions is not null) return null;
            if (type?.IsAssignableTo(shape.Info.Type) == false) return $" was written as a {Members.NameOf(type)}. Read it as that type.";
            if (shape.Info.PolymorphismOptions is not null) shape = shape.Of(type!) ?? shape;
        }
        if (shape.UnboundParameter is { } parameter)
            return $" cannot be created: its constructor's parameter '{parameter}' needs a public property with that name and type.";
        HashSet<JsonPropertyInfo>? taken = null;
        bool? lacksMembers = null;
        foreach (var property in value.EnumerateObject())
        {
            var name = property.Name;
            if (!shape.ByName.TryGetValue(name, out var member))
            {
                if (shape.KeepsUnknown || name == discriminator) continue;
                if (name is "$id" or "$ref" && shape.Info.Options.ReferenceHandler is not null) continue;
                taken ??= [.. value.EnumerateObject().Select(one => shape.ByName.GetValueOrDefault(one.Name)).OfType<JsonPropertyInfo>()];
                member = shape.BySpelling[Members.Normalize(name)].FirstOrDefault(taken.Add);
                if (member is null)
                {
                    if (shape.Info.UnmappedMemberHandling == JsonUnmappedMemberHandling.Skip) continue;
                    // A newer host has added a member and not used it. But after a rename, even a zero may differ from the default.
                    if (IsEmpty(property.Value) && !(lacksMembers ??= LacksMembers(value, shape))) continue;
                    return $".{name} is in the JSON, but {Members.NameOf(shape.Info.Type)} has no such member. If it was renamed, keep "
                        + $"[JsonPropertyName(\"{name}\")]. If it is of a derived type, add [JsonDerivedType]. To drop it, mark the type "
                        + "[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)].";
                }
                var written = JsonMarshal.GetRawUtf8PropertyName(property);
                if (json.Span.Overlaps(written, out var start)) respelled.Add((start, written.Length, member.Name));
            }
            var loss = Shape.IsRead(member) ? FindLoss(property.Value, shape.Of(member)) : InReadOnly(value, property.Value, member, shape);
            if (loss is not null) return $".{name}{loss}";
        }
        return null;
    }

    static string? InReadOnly(JsonElement owner, JsonElement sent, JsonPropertyInfo member, Shape shape)
    {
        if (member.CustomConverter is not null || !shape.Hidden.IsBehind(member) || IsEmpty(sent)) return null;
        var arrived = member.Get!(owner.Deserialize(shape.Info)!);
        return JsonElement.DeepEquals(sent, JsonSerializer.SerializeToElement(arrived, member.Options.GetTypeInfo(member.PropertyType)))
            ? null
            : " is in the JSON, but cannot be set. Give it a setter and a type that can be deserialized, or mark it [JsonIgnore].";
    }

    static Type? TypeOf(JsonElement tag, JsonPolymorphismOptions known) =>
        known.DerivedTypes.FirstOrDefault(one => one.TypeDiscriminator?.ToString() == tag.ToString()).DerivedType;

    static bool LacksMembers(JsonElement value, Shape shape) => shape.Stored
        .Where(member => member.ShouldSerialize is not null || member.Options.DefaultIgnoreCondition == JsonIgnoreCondition.Never)
        .Select(member => Members.Normalize(member.Name))
        .Except(value.EnumerateObject().Select(property => Members.Normalize(property.Name))).Any();

    static bool IsEmpty(JsonElement value) => value.GetRawText() is "null" or "false" or "0" or "\"\"" or "[]" or "{}"
        or "0.0" or "0.00" or "\"00:00:00\"" or "\"0001-01-01\"" or "\"0001-01-01T00:00:00\"" or "\"0001-01-01T00:00:00+00:00\""
        or "\"00000000-0000-0000-0000-000000000000\"";
}
