using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The labels that Kubernetes adds to a Job's template. They are only shown: storing them would change its hash.</summary>
static class JobLabels
{
    const string UidLabel = Core.Kinds.JobKind.UidLabel;

    static readonly string[] UidKeys = Core.Kinds.JobKind.UidLabels, NameKeys = Core.Kinds.JobKind.NameLabels;

    /// <summary>A template that has one of them is left as it is. A Job without labels shows its template's.</summary>
    public static void Add(JsonObject job)
    {
        if (job.Below("spec", "template") is not JsonObject template) return;
        if (job.Below("spec", "manualSelector")?.ToJsonString() == "true") return;
        if (UidKeys.Concat(NameKeys).Any(key => template.Below("metadata", "labels", key) is not null)) return;
        var (metadata, labels) = (job["metadata"]!, (template["metadata"] ??= new JsonObject())["labels"] ??= new JsonObject());
        foreach (var key in UidKeys) labels[key] = metadata["uid"]!.DeepClone();
        foreach (var key in NameKeys) labels[key] = metadata["name"]!.DeepClone();
        if (metadata["labels"] is not JsonObject { Count: > 0 }) metadata["labels"] = labels.DeepClone();
    }

    /// <summary>Only a document that was read from this server has its own uid in its template.</summary>
    public static bool AreIn(JsonObject job) => job.Below("metadata", "uid").AsText() is { Length: > 0 } uid
        && job.Below("spec", "template", "metadata", "labels", UidLabel).AsText() == uid;

    /// <summary>Takes out what <see cref="Add"/> put in, and returns the document.</summary>
    public static JsonObject Remove(JsonObject job)
    {
        if (!AreIn(job)) return job;
        var template = (JsonObject)job.Below("spec", "template")!;
        var metadata = (JsonObject)template["metadata"]!;
        var labels = (JsonObject)metadata["labels"]!;
        if (JsonNode.DeepEquals(labels, job.Below("metadata", "labels"))) ((JsonObject)job["metadata"]!).Remove("labels");
        foreach (var key in UidKeys.Concat(NameKeys)) labels.Remove(key);
        if (labels.Count == 0) metadata.Remove("labels");
        if (metadata.Count == 0) template.Remove("metadata");
        return job;
    }
}
