using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>Changes a type's JSON contract so that the members which System.Text.Json only writes are read as well.</summary>
/// <param name="stock">The same options without these changes.</param>
sealed class ContractRepair(JsonSerializerOptions stock)
{
    public void Apply(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || Members.IsFramework(type.Type)) return;
        if (type is { CreateObject: null, ConstructorAttributeProvider: null } && Members.EmptyConstructorOf(type.Type) is { } constructor)
            type.CreateObject = () => constructor.Invoke(null);
        foreach (var member in type.Properties.Where(member => member.Get is not null))
        {
            var ignored = (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition;
            if (member is { Set: null, AssociatedParameter: null } && ignored != JsonIgnoreCondition.WhenReading
                && SetterOf(member, type) is { } setter && (member.CustomConverter is not null || CanCreate(member.PropertyType)))
            {
                member.Set = setter;
                // Populating would add the items to the initial ones.
                if (Members.IsCollection(member.PropertyType)) member.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
            }
            // A null or zero that is left out would arrive as the initial value.
            var mayBeOmitted = (ignored ?? (member.ShouldSerialize is null ? stock.DefaultIgnoreCondition : default))
                is JsonIgnoreCondition.WhenWritingNull or JsonIgnoreCondition.WhenWritingDefault;
            if (mayBeOmitted && MayHaveInitialValue(member, type)) member.ShouldSerialize = (_, _) => true;
        }
    }

    static bool MayHaveInitialValue(JsonPropertyInfo member, JsonTypeInfo type)
    {
        if (member.AssociatedParameter is { } parameter) return parameter.HasDefaultValue && IsSet(parameter.DefaultValue);
        return member.Set is not null
            && (type.CreateObject is null || !Members.IsAutoProperty(member) || IsSet(member.Get!(type.CreateObject())));

        bool IsSet(object? value) =>
            value is not null && (!Members.IsDefault(value) || !member.PropertyType.IsValueType
                || Nullable.GetUnderlyingType(member.PropertyType) is not null);
    }

    /// <summary>Null for a computed property.</summary>
    static Action<object, object?>? SetterOf(JsonPropertyInfo member, JsonTypeInfo ownerType)
    {
        var property = member.AttributeProvider as PropertyInfo;
        if (property?.SetMethod is { } setter)
            return (owner, value) => setter.Invoke(owner, BindingFlags.DoNotWrapExceptions, null, [value], null);
        var type = member.PropertyType;
        var field = property is null ? member.AttributeProvider as FieldInfo : Members.FieldOf(property);
        // A collection that every new instance starts with, such as a static empty list.
        var shared = new Lazy<object?[]>(() =>
        [
            ownerType.CreateObject is { } create ? Current(member, field, create()) : null,
            .. Members.StaticValuesOf(member.DeclaringType),
        ]);
        if (field is null)
        {
            var canFill = !type.IsArray && (type.IsAssignableTo(typeof(IList)) || type.IsAssignableTo(typeof(IDictionary)));
            return canFill && Members.IsAutoProperty(member) ? Set : null;
        }
        if (field.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always) return null;
        var fits = field.FieldType.IsAssignableFrom(type);
        if (Members.IsCollection(type) && (fits || field.FieldType.IsAssignableTo(type) && !Members.IsStack(field.FieldType)))
            return Set;
        return fits ? field.SetValue : null;

        void Set(object owner, object? value) => SetCollection(member, field, owner, value, shared.Value);
    }

    static IEnumerable? Current(JsonPropertyInfo member, FieldInfo? field, object owner) =>
        (field is null ? member.Get!(owner) : field.GetValue(owner)) as IEnumerable;

    /// <summary>Filling keeps a collection's comparer and the views of it. One with content may be shared, so it is replaced.</summary>
    static void SetCollection(JsonPropertyInfo member, FieldInfo? field, object owner, object? value, object?[] shared)
    {
        var current = Current(member, field, owner);
        if (current is not null && Array.Exists(shared, other => ReferenceEquals(other, current)))
        {
            current = field is null ? null : Members.EmptyWithComparerOf(current);
            field?.SetValue(owner, current);
        }
        var canReplace = field is not null && (value is null || field.FieldType.IsInstanceOfType(value));
        if (current is not (null or ValueType) && value is IEnumerable items
            && (!canReplace || !current.Cast<object>().Any() || Members.HasStringComparer(current)) && Members.TryFill(current, items))
            return;
        if (canReplace) field!.SetValue(owner, value);
        else if (field is not null && member.Options.TryGetTypeInfo(field.FieldType, out var stored))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(value, member.Options.GetTypeInfo(member.PropertyType));
            field.SetValue(owner, JsonSerializer.Deserialize(json, stored));
        }
        else if (value is not null)
            throw new JsonException($"{Members.NameOf(member.DeclaringType)}.{Members.NameOf(member)} cannot be filled. Give it a setter.");
    }

    /// <summary>A member that cannot be read stays without a setter, because its owner's constructor may compute it.</summary>
    bool CanCreate(Type type)
    {
        if (!stock.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var info)) return false;
        if (info.Kind == JsonTypeInfoKind.None) return type != typeof(object);
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            return info.PolymorphismOptions is not null || info.CreateObject is not null
                || (info.ConstructorAttributeProvider is ConstructorInfo constructor
                    ? constructor.GetParameters().Length <= info.Properties.Count(member => member.AssociatedParameter is not null)
                    : Members.EmptyConstructorOf(type) is not null);
        }
        try
        {
            JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", info);
            return info.ElementType == typeof(object) || Members.IsCollection(info.ElementType!) || CanCreate(info.ElementType!);
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }
}
