using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.Node.Payloads;

namespace Gossip.Node.Queues;

/// <summary>
/// Serializes the app's values: with its metadata, or else by reflection, or else with metadata for simple types.
/// A value arrives whole, or the call fails with the member's name. Thread-safe.
/// </summary>
sealed class QueueJson
{
    readonly JsonSerializerOptions options;
    readonly ConcurrentDictionary<Type, Shape?> shapes = new();

    public QueueJson(JsonSerializerOptions? ofApp)
    {
        // The JSON never goes into a page, so text needs no escapes.
        options = ofApp is null
            ? new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
            : new JsonSerializerOptions(ofApp);
        options.TypeInfoResolver = JsonTypeInfoResolver.Combine(ofApp?.TypeInfoResolver, ByReflection(), SimpleTypes.Default);
        options.IncludeFields = true; // Otherwise a tuple would silently become {}.
        var stock = new JsonSerializerOptions(options);
        stock.MakeReadOnly();
        options.TypeInfoResolver = options.TypeInfoResolver.WithAddedModifier(new ContractRepair(stock).Apply);
        options.MakeReadOnly();
    }

    /// <exception cref="NotSupportedException">A part of the value would not arrive.</exception>
    public byte[] Write<T>(T value)
    {
        var info = InfoOf<T>();
        if (value is null) return JsonSerializer.SerializeToUtf8Bytes(value, info);
        var shape = ShapeOf(typeof(T))!;
        // The compiler infers the derived type for a call, but a reader of the base type needs the discriminator.
        var declared = (value.GetType() == typeof(T) ? shape.PolymorphicBase : null) ?? info;
        var json = JsonSerializer.SerializeToUtf8Bytes(value, declared);
        return new WriteCheck(Copy).FindLoss(value, shape) is { } loss
            ? throw new NotSupportedException(Members.NameOf(shape.Info.Type) + loss)
            : json;
    }

    /// <summary>Writes a value, and checks that it can be read back.</summary>
    /// <param name="reader">The type that it will be read as. Null if that is unknown: a type may be meant only for writing.</param>
    /// <exception cref="NotSupportedException">The value, or a part of it, would not arrive.</exception>
    public byte[] Write<T>(T value, Type? reader)
    {
        var json = Write(value);
        if (value is null || reader is null || ShapeOf(reader) is not { } shape) return json;
        if (shape.Info.Kind == JsonTypeInfoKind.None && Members.IsFramework(shape.Info.Converter.GetType())) return json;
        // JSON that merely does not fit another type may fit the next version of the app.
        if (!reader.IsInstanceOfType(value) && !shape.HasUnreadablePart) return json;
        return ReadErrorOf(json, shape) is not { } error ? json : throw new NotSupportedException(
            $"{Members.NameOf(reader)} could not be read back: {error.Message} Use a type that System.Text.Json can create, "
            + "such as a record or a HashSet, or give it a [JsonConstructor] or a JsonConverter.", error);
    }

    /// <inheritdoc cref="Shape.HasUnreadablePart"/>
    public bool HasUnreadablePart(Type type) => ShapeOf(type) is { HasUnreadablePart: true };

    /// <exception cref="JsonException">The JSON does not fit the type, or a part of it would be dropped.</exception>
    public T Read<T>(ReadOnlyMemory<byte> json)
    {
        var info = InfoOf<T>();
        if (info.Kind == JsonTypeInfoKind.None || json.Span.SequenceEqual("null"u8))
            return JsonSerializer.Deserialize(json.Span, info)!;
        return (T)Read(json, ShapeOf(typeof(T))!)!;
    }

    /// <summary>Why values of the type cannot be serialized, or null.</summary>
    public string? ErrorOf(Type type) => options.TryGetTypeInfo(type, out _) ? null
        : $"there is no JSON metadata for {type}, and reflection is off. Add [JsonSerializable(typeof({type.Name}))] to a "
            + $"JsonSerializerContext, and pass its Options to {nameof(GossipQueueExtensions.UseQueueJson)}";

    static Exception? ReadErrorOf(byte[] json, Shape shape)
    {
        // The plain read is the cheap one. The handler's full read accepts other spellings, and has the better errors.
        return Attempt(() => JsonSerializer.Deserialize(json, shape.Info)) is null ? null : Attempt(() => Read(json, shape));

        static Exception? Attempt(Action read)
        {
            try
            {
                read();
                return null;
            }
            catch (Exception error) when (error is not OutOfMemoryException) // The app's constructors and converters can throw anything.
            {
                return error;
            }
        }
    }

    static object? Read(ReadOnlyMemory<byte> json, Shape declared)
    {
        var (fitted, shape) = new ReadCheck(json).Fit(declared);
        return Deserialize(fitted.Span, shape);
    }

    static object? Copy(object value, Shape shape) => Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, shape.Info), shape);

    /// <summary>The serializer turns each stack upside down. A second pass turns it back, and needs no code for its item type.</summary>
    static object? Deserialize(ReadOnlySpan<byte> json, Shape shape)
    {
        var info = shape.Info;
        var value = JsonSerializer.Deserialize(json, info);
        return shape.HasStack ? JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, info), info) : value;
    }

    Shape? ShapeOf(Type type)
    {
        if (shapes.TryGetValue(type, out var known)) return known;
        return shapes[type] = !options.TryGetTypeInfo(type, out var info) ? null
            : info.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } underlying ? ShapeOf(underlying)
            : new Shape(info, ShapeOf);
    }

    JsonTypeInfo<T> InfoOf<T>() =>
        options.TryGetTypeInfo(typeof(T), out var info) ? (JsonTypeInfo<T>)info : throw new NotSupportedException(ErrorOf(typeof(T)));

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The feature switch is off in trimmed apps.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The feature switch is off in AOT apps.")]
    static DefaultJsonTypeInfoResolver? ByReflection() => JsonSerializer.IsReflectionEnabledByDefault ? new() : null;
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(double))]
[JsonSerializable(typeof(decimal))]
[JsonSerializable(typeof(Guid))]
[JsonSerializable(typeof(DateTimeOffset))]
[JsonSerializable(typeof(byte[]))]
sealed partial class SimpleTypes : JsonSerializerContext;
