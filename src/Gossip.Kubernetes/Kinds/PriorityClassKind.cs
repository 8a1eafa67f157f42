using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>PriorityClasses, as they were sent, and the two that are there without an object.</summary>
sealed class PriorityClassKind : ServedKind
{
    public const string DefaultPolicy = "PreemptLowerPriority";

    public static readonly PriorityClassKind Instance = new()
    {
        Kind = "PriorityClass",
        Plural = "priorityclasses",
        Singular = "priorityclass",
        ShortName = "pc",
        Group = "scheduling.k8s.io",
        Namespaced = false,
        Model = typeof(V1PriorityClass),
    };

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new PriorityClassRule()];

    /// <summary>An absent value is 0. It is stored, because nodes reject a class without one.</summary>
    public override JsonObject Normalize(JsonObject root)
    {
        var stored = (JsonObject)root.DeepClone();
        stored["value"] ??= 0;
        return stored;
    }

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Value", (one, _) => Cells.Number(one["value"]), Type: "integer"),
        new("Global-Default", (one, _) => one["globalDefault"]?.DeepClone() ?? false, Type: "boolean"),
        Column.OfAge,
        new("PreemptionPolicy", (one, _) => one["preemptionPolicy"].AsText()),
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster) ?? Search(name, cluster);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored
        .Append(BuiltIn(
            PriorityClass.ClusterCritical,
            "Used for system critical pods that must run in the cluster, but can be moved to another node if necessary."))
        .Append(BuiltIn(PriorityClass.NodeCritical, "Used for system critical pods that must not be moved from their current node."));

    public override string? WhyNotDeleted(string name) =>
        name == PriorityClass.ClusterCritical.Name || name == PriorityClass.NodeCritical.Name ? "a system class may not be deleted" : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        root["preemptionPolicy"] ??= DefaultPolicy;
        return root;
    }

    /// <summary>The policy cannot change, so a document that only spells out the default must keep the stored form.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) =>
        root["preemptionPolicy"].AsText() == DefaultPolicy
        && cluster.Find(Name("", root.Below("metadata", "name").AsText())) is { } held && held["preemptionPolicy"] is null
        && root.Remove("preemptionPolicy");

    /// <summary>The core rejects these too, but a dry run does not reach it.</summary>
    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        const string Fixed = "cannot be changed: delete the object and create it again";
        static string PolicyOf(JsonObject one) => one["preemptionPolicy"].AsText() is { Length: > 0 } policy ? policy : DefaultPolicy;
        if (present["value"].AsInteger() != wanted["value"].AsInteger()) yield return new("value", FaultReason.Invalid, Fixed);
        if (PolicyOf(present) != PolicyOf(wanted)) yield return new("preemptionPolicy", FaultReason.Invalid, Fixed);
    }

    /// <summary>Whether one of the name is there.</summary>
    public static bool IsThere(string name, ClusterView view) =>
        PriorityClass.BuiltIn(name) is not null || view.ObjectIndex.Named(Instance.Name("", name)).Any(held => !held.Deleting);

    Entry BuiltIn(PriorityClass one, string description) => new(Name("", one.Name), () =>
    {
        var root = ShownObject.Of(this, Name("", one.Name), StableHash.GuidText((ulong)one.Value, 0), 1);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["generation"] = 1;
        metadata["creationTimestamp"] = ShownTime.Of(0);
        root["value"] = one.Value;
        root["description"] = description;
        root["preemptionPolicy"] = DefaultPolicy;
        return root;
    });
}
