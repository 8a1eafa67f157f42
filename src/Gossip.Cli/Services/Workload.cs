using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>What a user calls a service: a workload, a pod without an owner, or the pods behind a Service.</summary>
sealed record Workload(string Kind, JsonObject Root)
{
    public string Name => NameOf(Root);

    public string Namespace => Root.Below("metadata", "namespace").AsText();

    public JsonNode? Template => Kind switch
    {
        "Pod" => Root,
        "CronJob" => Root.Below("spec", "jobTemplate", "spec", "template"),
        _ => Root.Below("spec", "template"),
    };

    /// <summary>Labels that all its pods have, as a label selector.</summary>
    public string Selector => string.Join(',',
        (Kind is "Service" or "ReplicationController" ? Root.Below("spec", "selector") : Root.Below("spec", "selector", "matchLabels"))
        .AsTexts().Select(pair => $"{pair.Key}={pair.Value}"));

    /// <summary>Of a Job: it starts no more pods.</summary>
    public bool IsFinished => Root.Below("status", "conditions") is JsonArray conditions
        && conditions.Any(each => each.Below("type").AsText() is "Complete" or "Failed" && each.Below("status").AsText() == "True");

    public bool IsAsleep => SleepCondition.IsAsleep(Root);

    /// <summary>Null without an idle timeout.</summary>
    public SleepStatus? Sleep =>
        SleepCondition.In(Root) is { } condition ? new(condition.Below("reason").AsText(), condition.Below("message").AsText()) : null;

    /// <summary>For a command that needs a pod, and has found none.</summary>
    public CliFailure NoPod(string problem) => new(IsAsleep
        ? $"{this} is asleep, so it has no pod. Connect to its Service to wake it: 'gossip net' shows the address"
        : $"{problem}. 'gossip ps -n {Namespace}' shows its state");

    public override string ToString() => $"{Kind.ToLowerInvariant()}/{Name}";

    public static string NameOf(JsonNode? root) => root.Below("metadata", "name").AsText();

    /// <summary>What controls an object, as <c>NAMESPACE/kind/NAME</c>. A Deployment stands in for its ReplicaSets.</summary>
    public static string? OwnerKeyOf(JsonObject root)
    {
        if ((root.Below("metadata", "ownerReferences") as JsonArray)?.FirstOrDefault() is not { } owner) return null;
        var (kind, name) = (owner.Below("kind").AsText(), owner.Below("name").AsText());
        var isRevision = kind == "ReplicaSet" && name.EndsWith($"-{root.Label("pod-template-hash")}", StringComparison.Ordinal);
        return isRevision ? KeyOf(root, "Deployment", name[..name.LastIndexOf('-')]) : KeyOf(root, kind, name);
    }

    /// <summary>The keys by which <see cref="OwnerKeyOf"/> names it, or for a CronJob its Jobs.</summary>
    public IEnumerable<string> PodOwnerKeys(IEnumerable<JsonObject> jobs) => Kind == "CronJob"
        ? jobs.Where(job => OwnerKeyOf(job) == KeyOf(Root, Kind, Name)).Select(job => KeyOf(job, "Job", NameOf(job)))
        : [KeyOf(Root, Kind, Name)];

    static string KeyOf(JsonObject inNamespaceOf, string kind, string name) =>
        $"{inNamespaceOf.Below("metadata", "namespace").AsText()}/{kind}/{name}";
}
