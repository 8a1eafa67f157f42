using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Node.Payloads;

/// <summary>All reflection over payload types. Under Native AOT it may find nothing, and callers then go by the public getters.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed counts as absent.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed counts as absent.")]
static class Members
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly Type[] Stacks =
        [typeof(Stack), typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    public static bool SeesAllFields => RuntimeFeature.IsDynamicCodeSupported;

    public static IEnumerable<FieldInfo> FieldsOf(Type type) => WithBases(type).SelectMany(one => one.GetFields(Declared));

    public static IEnumerable<PropertyInfo> PropertiesOf(Type type) => WithBases(type).SelectMany(one => one.GetProperties(Declared));

    /// <summary>The constructors and methods that were written by hand, and that other code can call.</summary>
    public static IEnumerable<MethodBase> MethodsOf(Type type) => type.GetMethods(Declared | BindingFlags.Static)
        .Where(method => !method.IsSpecialName).Concat<MethodBase>(type.GetConstructors(Declared))
        .Where(method => !method.IsPrivate && !IsGenerated(method));

    public static IEnumerable<Type> AncestorsOf(Type type) => WithBases(type).Skip(1).Concat(type.GetInterfaces());

    public static ConstructorInfo? EmptyConstructorOf(Type type) =>
        type.IsAbstract || IsFramework(type) ? null : type.GetConstructor(Declared, Type.EmptyTypes);

    /// <summary>The field that a property returns, or the readonly collection with its name. Never a lazy cache.</summary>
    public static FieldInfo? FieldOf(PropertyInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", Declared) is { } backing && IsGenerated(property.GetMethod!)
            ? backing
            : ReturnedBy(property.GetMethod!) ?? FieldsOf(property.DeclaringType).FirstOrDefault(field =>
                field is { IsInitOnly: true, IsPublic: false } && IsCollection(field.FieldType)
                && Normalize(field.Name) == Normalize(property.Name) && !field.IsDefined(typeof(JsonIncludeAttribute)));

    public static bool IsBackingField(FieldInfo field) => field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal);

    public static bool IsAutoProperty(JsonPropertyInfo member) =>
        member.AttributeProvider is PropertyInfo { GetMethod: { } getter } && IsGenerated(getter);

    public static bool IsAnonymous(Type type) => type.Name.Contains("AnonymousType", StringComparison.Ordinal);

    public static bool IsFramework(Type type) => $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    public static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    public static bool IsStack(Type type) =>
        WithBases(type).Any(one => Stacks.Contains(one.IsGenericType ? one.GetGenericTypeDefinition() : one));

    public static bool HasStringComparer(object collection) =>
        collection.GetType().GetProperty("Comparer")?.GetValue(collection) is StringComparer;

    /// <summary>Null unless the collection has a <see cref="StringComparer"/>, and a constructor that takes only that.</summary>
    public static IEnumerable? EmptyWithComparerOf(object collection) =>
        collection.GetType().GetProperty("Comparer") is { } property && property.GetValue(collection) is StringComparer comparer
            ? collection.GetType().GetConstructor([property.PropertyType])?.Invoke([comparer]) as IEnumerable
            : null;

    public static IEnumerable<object?> StaticValuesOf(Type type) => WithBases(type)
        .SelectMany(one => one.GetFields((Declared & ~BindingFlags.Instance) | BindingFlags.Static)).Select(field => field.GetValue(null));

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The type has an instance already, and no constructor is called.")]
    public static bool IsDefault(object value) =>
        value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType()));

    /// <summary>The name in the source code.</summary>
    public static string NameOf(FieldInfo field) => field.Name.StartsWith('<') ? field.Name[1..].Split('>')[0] : field.Name;

    public static string NameOf(JsonPropertyInfo member) => (member.AttributeProvider as MemberInfo)?.Name ?? member.Name;

    public static string NameOf(Type type) => IsAnonymous(type) ? "payload" : type.Name.Split('`')[0];

    /// <summary>The same for <c>OrderId</c>, <c>order_id</c>, <c>order-id</c>, <c>_orderId</c> and <c>m_orderId</c>.</summary>
    public static string Normalize(string name) =>
        string.Concat(name.Skip(name is ['m', '_', ..] ? 2 : 0).Where(letter => letter is not ('_' or '-'))).ToUpperInvariant();

    /// <summary>Replaces the content of a list, dictionary or set. False if it cannot be changed.</summary>
    public static bool TryFill(object target, IEnumerable items)
    {
        if (target is IDictionary { IsReadOnly: false } dictionary && items is IDictionary entries)
        {
            dictionary.Clear();
            foreach (DictionaryEntry entry in entries) dictionary[entry.Key] = entry.Value;
        }
        else if (target is IList { IsReadOnly: false, IsFixedSize: false } list)
        {
            list.Clear();
            foreach (var item in items) list.Add(item);
        }
        else if (target.GetType().GetMethod("UnionWith") is { } union && target.GetType().GetMethod("Clear") is { } clear)
        {
            clear.Invoke(target, null);
            union.Invoke(target, [items]);
        }
        else return false;
        return true;
    }

    /// <summary>The field of a getter that is only <c>return field;</c>, in a release or a debug build.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A getter that the trimmer has changed counts as computed.")]
    static FieldInfo? ReturnedBy(MethodInfo getter)
    {
        const byte Nop = 0x00, LoadThis = 0x02, LoadField = 0x7B, StoreLocal = 0x0A, Jump = 0x2B, LoadLocal = 0x06, Return = 0x2A;
        ReadOnlySpan<byte> body = SeesAllFields ? getter.GetMethodBody()?.GetILAsByteArray() : null;
        var code = body.TrimStart(Nop);
        return code is [LoadThis, LoadField, _, _, _, _, .. [Return] or [StoreLocal, Jump, 0, LoadLocal, Return]]
            ? getter.Module.ResolveField(
                BinaryPrimitives.ReadInt32LittleEndian(code[2..]), getter.DeclaringType!.GenericTypeArguments, null)
            : null;
    }

    static bool IsGenerated(MemberInfo member) => member.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    static IEnumerable<Type> WithBases(Type type)
    {
        for (var one = type; one is not null && one != typeof(object); one = one.BaseType) yield return one;
    }
}
