using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>
/// Lets the directories of a Compose project start empty if the backup lacks their volumes. The images that first filled them are gone,
/// and their pods would wait for those.
/// </summary>
static class EmptyDirectories
{
    /// <param name="saved">The claims whose files the backup has.</param>
    /// <param name="present">The cluster's claims.</param>
    public static void Prepare(
        IReadOnlyList<JsonObject> documents, IEnumerable<string> saved, IReadOnlyDictionary<string, JsonObject> present)
    {
        // The images of an unbound claim are still in the backup.
        var bound = documents.Where(one => HasDirectories(one) && ClaimDocuments.NodeOf(one).Length > 0);
        HashSet<string> gone = [];
        foreach (var claim in bound.ExceptBy(saved, ClaimDocuments.NameOf))
            gone.UnionWith(Reset(claim, present.GetValueOrDefault(ClaimDocuments.NameOf(claim))));
        RemoveSeeds(documents, gone);
    }

    /// <summary>For a backup file, which has neither volumes nor images.</summary>
    /// <returns>A note for each claim that needs another apply.</returns>
    public static async Task<List<string>> PrepareFileAsync(IReadOnlyList<JsonObject> documents, NodeClient node, CancellationToken cancel)
    {
        List<string> notes = [];
        HashSet<string> gone = [];
        foreach (var claim in documents.Where(HasDirectories))
        {
            var name = ClaimDocuments.NameOf(claim);
            var present = await node.FindAsync(ClaimDocuments.PathOf(name), cancel) as JsonObject;
            gone.UnionWith(Reset(claim, present));
            if (present is null) notes.Add($"claim {name} had directories of a Compose project: apply that again to send their files");
            // The claim is replaced, but its files stay, and so must their record.
            else if (RecordsOf(present) is { Count: > 0 } kept) claim.WithAnnotation(CopyRecord.Annotation, CopyRecord.Write(kept));
        }
        RemoveSeeds(documents, gone);
        return notes;
    }

    static bool HasDirectories(JsonObject document) => ClaimDocuments.IsClaim(document) && RecordsOf(document).Count > 0;

    /// <summary>Records the directories as empty, so that the next apply deploys the local files as an edit.</summary>
    /// <returns>The images that are gone.</returns>
    static string[] Reset(JsonObject claim, JsonObject? present)
    {
        var records = RecordsOf(claim);
        string[] gone = [.. records.Values.Except(RecordsOf(present).Values).Select(record => record.Image)];
        foreach (var path in records.Keys.ToArray()) records[path] = new CopyRecord(Fingerprint.Empty, "");
        claim.WithAnnotation(CopyRecord.Annotation, CopyRecord.Write(records));
        return gone;
    }

    static void RemoveSeeds(IReadOnlyList<JsonObject> documents, HashSet<string> gone)
    {
        foreach (var template in documents.Select(ClaimDocuments.TemplateOf).OfType<JsonObject>())
        {
            var seeds = template.Annotation(ContainerAnnotations.SeedsKey).Split('\n').ToList();
            if (seeds.RemoveAll(seed => seed.Split(' ') is [_, var image, ..] && gone.Contains(image)) == 0) continue;
            if (seeds.Count > 0) template.WithAnnotation(ContainerAnnotations.SeedsKey, string.Join('\n', seeds));
            else template.Below("metadata", "annotations")!.AsObject().Remove(ContainerAnnotations.SeedsKey);
        }
    }

    static SortedDictionary<string, CopyRecord> RecordsOf(JsonObject? claim) =>
        CopyRecord.Read(claim?.Annotation(CopyRecord.Annotation) ?? "");
}
