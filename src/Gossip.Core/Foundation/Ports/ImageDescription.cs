using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>An image's name, as a pod of that namespace would have it.</summary>
sealed record ImageQuery(string Namespace, string Image, PullPolicy Policy)
{
    public ImmutableArray<RegistryCredential> Credentials { get; init; } = [];
}

/// <summary>A runtime whose engine has images of its own.</summary>
interface IEngineImages
{
    /// <summary>Null unless the engine has the image, and the pod may use it. Nothing is pulled.</summary>
    Task<ImageDescription?> DescribeAsync(ImageQuery query, CancellationToken cancel);
}

/// <summary>A Dockerfile's <c>HEALTHCHECK</c>. What it does not set is zero.</summary>
/// <param name="Test"><c>NONE</c>, or <c>CMD</c> or <c>CMD-SHELL</c> and a command.</param>
sealed record ImageHealthCheck(
    ImmutableArray<string> Test, TimeSpan Interval, TimeSpan Timeout, TimeSpan StartPeriod, TimeSpan StartInterval, long Retries)
{
    /// <summary>From Docker's form, which has times in nanoseconds. Null for anything but an object.</summary>
    public static ImageHealthCheck? Read(JsonElement json)
    {
        long Number(string name) => JsonTexts.Member(json, name, JsonValueKind.Number) is { } value && value.TryGetInt64(out var n) ? n : 0;
        TimeSpan Time(string name) => TimeSpan.FromTicks(Math.Max(0, Number(name)) / TimeSpan.NanosecondsPerTick);
        return json.ValueKind != JsonValueKind.Object ? null : new(
            JsonTexts.Texts(json, "Test"), Time("Interval"), Time("Timeout"), Time("StartPeriod"), Time("StartInterval"),
            Number("Retries"));
    }

    public JsonObject ToJson() => new()
    {
        ["Test"] = ImageDescription.List(Test),
        ["Interval"] = Interval.Ticks * TimeSpan.NanosecondsPerTick,
        ["Timeout"] = Timeout.Ticks * TimeSpan.NanosecondsPerTick,
        ["StartPeriod"] = StartPeriod.Ticks * TimeSpan.NanosecondsPerTick,
        ["StartInterval"] = StartInterval.Ticks * TimeSpan.NanosecondsPerTick,
        ["Retries"] = Retries,
    };
}

/// <summary>Where an image was found. The names are stored.</summary>
enum ImageOrigin
{
    Registry,
    Pushed,

    /// <summary>It may have been built or loaded there, so no other node can pull it by a digest.</summary>
    Engine,
}

/// <summary>What an image's name leads to, and the settings that must be known before its pods are placed.</summary>
/// <param name="Digest">Of its index or manifest. From an engine, the image's id.</param>
/// <param name="Ports">As <c>EXPOSE</c> has them: <c>80/tcp</c>.</param>
sealed record ImageDescription(
    ImageOrigin Origin, string Digest, ImmutableArray<string> Volumes, ImmutableArray<string> Ports, ImageHealthCheck? HealthCheck)
{
    /// <summary>Null unless it is what <see cref="ToJson"/> writes.</summary>
    public static ImageDescription? Read(ReadOnlyMemory<byte> text) =>
        JsonTexts.TryParse(text) is { ValueKind: JsonValueKind.Object } json
        && Enum.TryParse<ImageOrigin>(JsonTexts.Text(json, "origin"), out var origin)
        && JsonTexts.Text(json, "digest") is { } digest && ImageName.TryRead($"image@{digest}", out _)
            ? new(origin, digest, JsonTexts.Texts(json, "volumes"), JsonTexts.Texts(json, "ports"),
                ImageHealthCheck.Read(JsonTexts.Member(json, "healthcheck", JsonValueKind.Object) ?? default))
            : null;

    public JsonObject ToJson() => new()
    {
        ["origin"] = Origin.ToString(),
        ["digest"] = Digest,
        ["volumes"] = List(Volumes.Order(StringComparer.Ordinal)),
        ["ports"] = List(Ports.Order(StringComparer.Ordinal)),
        ["healthcheck"] = HealthCheck?.ToJson(),
    };

    internal static JsonArray List(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
