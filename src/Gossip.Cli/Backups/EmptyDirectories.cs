using System.Text.Json.Nodes;
using Gossip.Backups;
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
        var gone = new HashSet<string>(StringComparer.Ordinal);
        foreach (var claim in documents.Where(ClaimDocuments.IsClaim).ExceptBy(saved, ClaimDocuments.NameOf))
        {
            // The images of an unbound claim are still in the backup.
            var records = RecordsOf(claim);
            if (records.Count == 0 || ClaimDocuments.NodeOf(claim).Length == 0) continue;
            var kept = RecordsOf(present.GetValueOrDefault(ClaimDocuments.NameOf(claim)));
            gone.UnionWith(records.Values.Except(kept.Values).Select(record => record.Image));

            // The next apply then deploys the local files as an edit.
            foreach (var path in records.Keys.ToArray()) records[path] = new CopyRecord(Fingerprint.Empty, "");
            claim.WithAnnotation(CopyRecord.Annotation, CopyRecord.Write(records));
        }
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
