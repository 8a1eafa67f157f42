using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>Looks through one value for data that its JSON lacks. Each method returns the path to it and the remedy, or null.</summary>
/// <param name="copy">Sends a value through JSON.</param>
sealed class WriteCheck(Func<object, Shape, object?> copy)
{
    HashSet<object>? seen;

    /// <param name="isTyped">The value is part of a named type, which the reader probably uses too.</param>
    public string? FindLoss(object? value, Shape? shape, bool isTyped = false)
    {
        if (value is null || shape is null) return null;
        var type = value.GetType();
        if (shape.IsUntyped)
        {
            var actual = type == typeof(object) ? null : shape.Of(type);
            return isTyped && actual is { Info.Kind: JsonTypeInfoKind.Object, IsAnonymous: false }
                ? $" is declared as object, so its {Members.NameOf(type)} would arrive as a JsonElement. Declare its type, or JsonElement."
                : FindLoss(value, actual, isTyped);
        }
        if (shape.Info.Kind == JsonTypeInfoKind.None) return null;
        // A class that is made at run time is a proxy, as of EF Core, and stands for its base class.
        if (shape.Info.Kind == JsonTypeInfoKind.Object && type != shape.Info.Type && !type.Assembly.IsDynamic)
            return InDerived(value, shape);
        // Without a reference handler, the serializer has already rejected any cycle.
        if (shape.Info.Options.ReferenceHandler is not null && !(seen ??= new(ReferenceEqualityComparer.Instance)).Add(value)) return null;
        foreach (var member in shape.Stored)
        {
            if (shape.Of(member) is not { } part || member.Get!(value) is not { } content) continue;
            if (member.ShouldSerialize?.Invoke(value, content) != false && FindLoss(content, part, !shape.IsAnonymous) is { } loss)
                return $".{Members.NameOf(member)}{loss}";
        }
        var isDerivedCollection = shape.Info is { ElementType: not null, Type.IsClass: true } && type != shape.Info.Type;
        return InItems(value, shape, isTyped) ?? InHiddenState(value, isDerivedCollection ? shape.Of(type) ?? shape : shape);
    }

    string? InDerived(object value, Shape shape)
    {
        var type = value.GetType();
        if (shape.Info.PolymorphismOptions is { } known)
        {
            if (known.DerivedTypes.Any(one => one.DerivedType == type && one.TypeDiscriminator is not null))
                return FindLoss(value, shape.Of(type));
            if (known.UnknownDerivedTypeHandling != JsonUnknownDerivedTypeHandling.FailSerialization) return null;
        }
        var name = Members.NameOf(type);
        var declared = Members.NameOf(shape.Info.Type);
        var added = Members.FieldsOf(type).Select(Members.NameOf).Except(Members.FieldsOf(shape.Info.Type).Select(Members.NameOf));
        return $" is a {name} that is declared as {declared}, so it would lose {string.Join(", ", added.Prepend("its type"))}. "
            + $"Add [JsonDerivedType(typeof({name}), \"{name}\")] to {declared}.";
    }

    string? InItems(object value, Shape shape, bool isTyped)
    {
        if (shape.Element is not { } element) return null;
        var items = shape.Info.Kind == JsonTypeInfoKind.Dictionary ? (value as IDictionary)?.Values : value as IEnumerable;
        foreach (var (index, item) in (items?.Cast<object>() ?? []).Index())
            if (FindLoss(item, element, isTyped) is { } loss) return $"[{index}]{loss}";
        return null;
    }

    string? InHiddenState(object value, Shape shape)
    {
        if (!shape.Hidden.IsPossible || TryCopy(value, shape) is not { } arrived || shape.Hidden.FindLost(value, arrived) is not { } name)
            return null;
        var type = Members.NameOf(shape.Info.Type);
        if (Members.IsFramework(shape.Info.Type)) return $" is a {type}, which System.Text.Json cannot restore. Give it a JsonConverter.";
        return shape.Info.Kind == JsonTypeInfoKind.Object
            ? $".{name} holds data that would not arrive. Make it a public property with a setter and a type that can be deserialized, "
                + "or mark its field [JsonInclude]. To leave it out, mark it [JsonIgnore]."
            : $".{name} would not arrive, because only the items of a collection are written. Make the items a property of {type}.";
    }

    object? TryCopy(object value, Shape shape)
    {
        try
        {
            return copy(value, shape);
        }
        catch (Exception unreadable) when (unreadable is NotSupportedException or InvalidOperationException or JsonException)
        {
            return null; // The reader may use another type. If it uses this one, it gets this error.
        }
    }
}
