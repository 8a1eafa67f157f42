using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>What the checks need to know of one type's JSON contract. It is worked out once. Thread-safe.</summary>
sealed class Shape
{
    readonly Func<Type, Shape?> shapeOf;
    readonly Lazy<bool> hasStack;
    readonly Lazy<bool> hasUnreadablePart;
    readonly Lazy<bool> isFlat;
    readonly Lazy<JsonTypeInfo?> polymorphicBase;

    /// <param name="shapeOf">Null for a type without metadata.</param>
    public Shape(JsonTypeInfo info, Func<Type, Shape?> shapeOf)
    {
        this.shapeOf = shapeOf;
        Info = info;
        Stored = [.. info.Properties.Where(member => member.Get is not null && !member.IsExtensionData && IsRead(member))];
        ByName = new(info.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        foreach (var member in info.Properties) ByName[member.Name] = member;
        BySpelling = info.Properties.ToLookup(member => Members.Normalize(member.Name));
        IsUntyped = info.Type == typeof(object) && info.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
        IsAnonymous = Members.IsAnonymous(info.Type);
        KeepsUnknown = info.Properties.Any(member => member.IsExtensionData);
        var bound = info.Properties.Select(member => member.AssociatedParameter?.Position);
        if (info is { Kind: JsonTypeInfoKind.Object, CreateObject: null, ConstructorAttributeProvider: ConstructorInfo constructor })
            UnboundParameter = constructor.GetParameters().FirstOrDefault(parameter => !bound.Contains(parameter.Position))?.Name;
        Hidden = new HiddenState(info, Stored);
        hasStack = new(() => Reaches(part => Members.IsStack(part.Info.Type), []));
        hasUnreadablePart = new(() => Reaches(part => !part.CanBeCreated(), []));
        polymorphicBase = new(FindPolymorphicBase);
        isFlat = new(() => info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } && PolymorphicBase is null
            && UnboundParameter is null && Array.TrueForAll(Stored, member => Of(member) is null));
    }

    public JsonTypeInfo Info { get; }

    /// <summary>The members that are both written and read.</summary>
    public JsonPropertyInfo[] Stored { get; }

    public Dictionary<string, JsonPropertyInfo> ByName { get; }
    public ILookup<string, JsonPropertyInfo> BySpelling { get; }
    public HiddenState Hidden { get; }

    /// <summary>It is <see cref="object"/>, which is read as a <see cref="JsonElement"/>.</summary>
    public bool IsUntyped { get; }

    /// <summary>A constructor parameter that matches no member. The serializer's own error does not name it.</summary>
    public string? UnboundParameter { get; }

    public bool IsAnonymous { get; }
    public bool KeepsUnknown { get; }
    public bool HasStack => hasStack.Value;

    /// <summary>The serializer cannot create this type, or one within it. A value in which that part is null can still be read.</summary>
    public bool HasUnreadablePart => hasUnreadablePart.Value;

    /// <summary>An object without a discriminator, in whose <see cref="Stored"/> members there is nothing to check.</summary>
    public bool IsFlat => isFlat.Value;

    /// <summary>The base class or interface that gives this type a discriminator.</summary>
    public JsonTypeInfo? PolymorphicBase => polymorphicBase.Value;

    /// <summary>Of a collection's items. Null if there is nothing to check in them.</summary>
    public Shape? Element => Info.ElementType is { } type ? Of(type) : null;

    public static bool IsRead(JsonPropertyInfo member) => member.Set is not null || member.AssociatedParameter is not null
        || member.ObjectCreationHandling == JsonObjectCreationHandling.Populate;

    public Shape? Of(JsonPropertyInfo member) => member.CustomConverter is null ? Of(member.PropertyType) : null;

    /// <summary>Null for a simple value, and for one that a converter of the app is responsible for.</summary>
    public Shape? Of(Type type) =>
        shapeOf(type) is { } shape && (shape.Info.Kind != JsonTypeInfoKind.None || shape.IsUntyped) ? shape : null;

    bool Reaches(Func<Shape, bool> matches, HashSet<Type> seen)
    {
        if (Info.Kind == JsonTypeInfoKind.None || !seen.Add(Info.Type)) return false;
        var derived = Info.PolymorphismOptions?.DerivedTypes.Select(one => Of(one.DerivedType)) ?? [];
        return matches(this) || Stored.Select(Of).Append(Element).Concat(derived).Any(part => part?.Reaches(matches, seen) == true);
    }

    bool CanBeCreated()
    {
        if (Info.CreateObject is not null || Info.PolymorphismOptions is not null) return true;
        if (Info.Kind == JsonTypeInfoKind.Object) return Info.ConstructorAttributeProvider is not null && UnboundParameter is null;
        try
        {
            // The contract does not show how arrays and immutable collections are created.
            JsonSerializer.Deserialize(Info.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", Info);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    JsonTypeInfo? FindPolymorphicBase() => Info.Kind != JsonTypeInfoKind.Object ? null : Members.AncestorsOf(Info.Type)
        .Where(type => !Members.IsFramework(type)).Select(ContractOf).FirstOrDefault(ancestor => ancestor?.PolymorphismOptions
            ?.DerivedTypes.Any(one => one.DerivedType == Info.Type && one.TypeDiscriminator is not null) == true);

    JsonTypeInfo? ContractOf(Type ancestor)
    {
        try
        {
            return shapeOf(ancestor)?.Info;
        }
        catch (Exception invalid) when (invalid is InvalidOperationException or NotSupportedException)
        {
            return null; // An interface of a payload need not be serializable itself.
        }
    }
}
