using System.Collections;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>
/// The data of a type that its JSON may lack. A private field can be data, a cache, or something that the constructor computes, so a value
/// is compared with a copy that went through JSON. Most types have no such field, and need no copy.
/// </summary>
sealed class HiddenState
{
    readonly JsonTypeInfo info;
    readonly HashSet<string> storedNames;
    readonly FieldInfo[] fields = [];
    readonly JsonPropertyInfo[] getters = [];

    public HiddenState(JsonTypeInfo info, JsonPropertyInfo[] stored)
    {
        this.info = info;
        storedNames = [.. stored.Select(member => Members.Normalize(Members.NameOf(member)))];
        if (info.Kind == JsonTypeInfoKind.None || Members.IsAnonymous(info.Type)) return;
        var ignored = IgnoredNames();
        var assigned = info.Properties.Where(member => member.IsExtensionData || stored.Contains(member) && IsAssigned(member))
            .Select(Members.NameOf);
        var covered = assigned.Concat(ignored).Select(Members.Normalize).ToHashSet();
        fields =
            [.. Members.FieldsOf(info.Type).Where(one => MayHoldData(one) && !covered.Contains(Members.Normalize(Members.NameOf(one))))];
        // A computed property may depend on an ignored member, and then differs on purpose.
        getters = [.. info.Properties.Except(stored).Where(member => member is { Get: not null, IsExtensionData: false }
            && !ignored.Contains(Members.NameOf(member)) && (ignored.Count == 0 || Members.IsAutoProperty(member)))];
    }

    public bool IsPossible => fields.Length > 0 || !Members.SeesAllFields && getters.Length > 0;

    /// <summary>Whether a member that cannot be set seems to return stored data, and not a computed value.</summary>
    public bool IsBehind(JsonPropertyInfo member) => getters.Contains(member) && (Members.IsAutoProperty(member)
        || Members.IsCollection(member.PropertyType) && fields.Any(field => field.IsInitOnly && Members.IsCollection(field.FieldType)));

    /// <summary>The name of a member whose data the copy lacks, or null.</summary>
    public string? FindLost(object value, object copy)
    {
        // Getters come first, because they fill the copy's caches.
        var changed = Array.FindAll(getters, member => Differs(member, value, copy));
        var lost = Array.FindAll(fields, field => Differs(field, value, copy));
        if (changed.Length > 0 && (lost.Length > 0 || !Members.SeesAllFields)) return Members.NameOf(changed[0]);
        return Array.Find(lost, field => !IsCache(field, field.GetValue(copy))) is { } data ? Members.NameOf(data) : null;
    }

    /// <summary>False if the member is only assumed to show the field with its name.</summary>
    static bool IsAssigned(JsonPropertyInfo member) => member.AssociatedParameter is not null || Members.IsAutoProperty(member)
        || member.AttributeProvider is not PropertyInfo { SetMethod: null };

    static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting
        || member.IsDefined(typeof(NonSerializedAttribute));

    /// <summary>Members that the app leaves out, with an attribute or in its own resolver.</summary>
    List<string> IgnoredNames() =>
    [
        .. Members.FieldsOf(info.Type).Where(IsIgnored).Select(Members.NameOf),
        .. info.Properties.Where(member => member is { Get: null, Set: null }).Select(Members.NameOf),
        .. Members.PropertiesOf(info.Type).Where(property => IsIgnored(property)
            || info.Kind == JsonTypeInfoKind.Object && property.GetMethod is { IsPublic: true } && property.GetIndexParameters() is []
            && !info.Properties.Any(member => Members.NameOf(member) == property.Name)).Select(property => property.Name),
    ];

    /// <summary>Not events, locks, services, or the insides of the framework's collections.</summary>
    bool MayHoldData(FieldInfo field)
    {
        var type = field.FieldType;
        if (info.Kind != JsonTypeInfoKind.Object && Members.IsFramework(field.DeclaringType!) || type.IsAssignableTo(typeof(Delegate)))
            return false;
        return field.IsPublic || Members.IsBackingField(field) || type.IsValueType || type.IsAssignableTo(typeof(IEnumerable))
            || type == typeof(Uri) || type == typeof(StringBuilder) || !type.IsInterface && !Members.IsFramework(type);
    }

    /// <summary>A private field counts as a cache if callers have no apparent way to put data in it.</summary>
    bool IsCache(FieldInfo field, object? fresh)
    {
        if (!field.IsPrivate || Members.IsBackingField(field) || Members.IsFramework(field.DeclaringType!)) return false;
        var name = Members.Normalize(Members.NameOf(field));
        if (name.Contains("CACHE", StringComparison.Ordinal) || info.Kind != JsonTypeInfoKind.Object) return true;
        if (storedNames.Count == 0 || storedNames.Contains(name) || field.IsInitOnly && fresh is not IDictionary) return false;
        var mutators = Members.MethodsOf(field.DeclaringType!)
            .Where(one => one is not MethodInfo method || method.ReturnType == typeof(void) || method.ReturnType == field.DeclaringType)
            .ToList();
        var type = Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType;
        var isPassedIn = mutators.SelectMany(method => method.GetParameters()).Any(parameter =>
            (parameter.ParameterType == type || parameter.ParameterType == field.FieldType)
            && !storedNames.Contains(Members.Normalize(parameter.Name ?? "")));
        return !isPassedIn && (fresh is null || mutators.TrueForAll(method => method.IsConstructor || method.IsStatic));
    }

    bool Differs(JsonPropertyInfo member, object value, object copy)
    {
        var before = member.Get!(value);
        try
        {
            // A property that reads the clock differs from itself too.
            return !AreSame(before, member.Get(copy)) && AreSame(before, member.Get(value));
        }
        catch (Exception failed) when (failed is not OutOfMemoryException)
        {
            return true; // The getter needs something that the copy lacks.
        }
    }

    bool Differs(FieldInfo field, object value, object copy) => (field.GetValue(value), field.GetValue(copy)) switch
    {
        // Its items are checked through the property, and a concurrent collection may list them in another order.
        (ICollection sent and not IList, ICollection arrived) when storedNames.Contains(Members.Normalize(field.Name)) =>
            sent.Count != arrived.Count,
        (null, ICollection { Count: 0 }) => false,
        var (sent, arrived) => !AreSame(sent, arrived),
    };

    bool AreSame(object? one, object? other)
    {
        if (Equals(one, other)) return true;
        if (one is null or IConvertible || other is null) return false;
        if (one is IEnumerable items && other is IEnumerable others && (one.GetType() != other.GetType() || !Members.SeesAllFields))
        {
            return items.Cast<object>().Count() == others.Cast<object>().Count()
                && items.Cast<object>().Zip(others.Cast<object>(), AreSame).All(isSame => isSame);
        }
        return TextOf(one) == TextOf(other);
    }

    string? TextOf(object value)
    {
        try
        {
            return value is not StringBuilder && info.Options.TryGetTypeInfo(value.GetType(), out var type)
                ? JsonSerializer.Serialize(value, type)
                : value.ToString();
        }
        catch (Exception failed) when (failed is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return value.GetType().Name;
        }
    }
}
