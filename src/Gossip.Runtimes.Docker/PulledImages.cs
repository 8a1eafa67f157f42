using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <param name="Names">The tags and digests that our pulls gave it.</param>
/// <param name="PulledAt">When our last pull of it ended.</param>
sealed record PulledImage(string Id, ImmutableArray<string> Names, DateTimeOffset PulledAt, DateTimeOffset UsedAt);

/// <summary>
/// The images that this node pulled, kept in a file. Only these may be removed, so every doubt is resolved by leaving an image out.
/// </summary>
/// <remarks>Thread-safe.</remarks>
sealed class PulledImages(string root, RuntimeNews reports)
{
    public const string FileName = "pulled-images.json";

    readonly string path = Path.Combine(root, FileName);
    readonly Lock gate = new();
    readonly Dictionary<string, PulledImage> images = new(StringComparer.Ordinal);
    bool isUnsaved;

    /// <summary>Least recently used first.</summary>
    public List<PulledImage> All()
    {
        lock (gate) return [.. images.Values.OrderBy(image => image.UsedAt)];
    }

    public PulledImage? Find(string id)
    {
        lock (gate) return images.GetValueOrDefault(id);
    }

    public void Load()
    {
        try
        {
            if (!File.Exists(path)) return;
            var stored = JsonSerializer.Deserialize(File.ReadAllBytes(path), PulledImagesJson.Default.PulledImageArray) ?? [];
            lock (gate)
                foreach (var image in stored.OfType<PulledImage>()) images[image.Id] = image;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            reports.Note(
                NoteLevel.Warning, "PulledImagesUnreadable", path, $"{error.Message} Images pulled so far must be removed by hand.");
        }
    }

    /// <param name="newNames">The names that the image did not have before the pull.</param>
    /// <param name="wasPresent">The engine had the image before the pull. Then it is someone else's, unless we pulled it earlier.</param>
    public void Add(string id, IEnumerable<string> newNames, bool wasPresent)
    {
        lock (gate)
        {
            var earlier = images.GetValueOrDefault(id);
            if (earlier is null && wasPresent) return;
            var now = DateTimeOffset.UtcNow;
            images[id] = new PulledImage(id, [.. newNames.Union(earlier?.Names ?? [], StringComparer.Ordinal)], now, now);
            isUnsaved = true;
        }
        Save();
    }

    /// <summary>Saved with the next other change: the time only decides the order of removal.</summary>
    public void MarkUsed(string id)
    {
        lock (gate)
            if (images.TryGetValue(id, out var image)) images[id] = image with { UsedAt = DateTimeOffset.UtcNow };
    }

    public void Remove(string id)
    {
        lock (gate) isUnsaved |= images.Remove(id);
        Save();
    }

    /// <summary>Writes the file if it is out of date.</summary>
    public void Save()
    {
        lock (gate)
        {
            if (!isUnsaved) return;
            try
            {
                var json = JsonSerializer.SerializeToUtf8Bytes([.. images.Values], PulledImagesJson.Default.PulledImageArray);
                OwnerOnly.Write(path + ".new", json);
                File.Move(path + ".new", path, overwrite: true);
                isUnsaved = false;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Most likely the disk is full. The collector frees space from the list in memory, and saves again.
            }
        }
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(PulledImage[]))]
sealed partial class PulledImagesJson : JsonSerializerContext;
