using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Events: those that this node saw itself, and those that somebody posted.</summary>
sealed class EventKind : ServedKind
{
    public static readonly EventKind Instance = new()
    {
        Kind = "Event",
        Plural = "events",
        Singular = "event",
        ShortName = "ev",
        Model = typeof(Corev1Event),
    };

    static readonly DerivedIndex<ObjectView, ObjectView> ByAge = new(
        held => held.Name.Kind == Instance.Kind && !held.Deleting && !held.NameConflict ? [held] : [],
        (one, other) => one.CreatedAt.CompareTo(other.CreatedAt) is not 0 and var order ? order : ObjectIndex.ByName(one, other));

    /// <summary>Events are named after their objects, and a role's name may have colons.</summary>
    public override string? NameProblem(string name) => RoleKind.Instance.NameProblem(name);

    /// <summary>Kubernetes keeps an event for an hour. Two go for each that comes, so that a backlog shrinks.</summary>
    public override IEnumerable<ObjectView> Expired(ClusterIndex cluster, DateTimeOffset now) => cluster.View.ObjectIndex.Get(ByAge)
        .TakeWhile(held => held.CreatedAt.UnixMilliseconds < now.AddHours(-1).ToUnixTimeMilliseconds()).Take(2);

    public override IReadOnlyList<SelectableField> SelectableFields { get; } =
    [
        "involvedObject.kind", "involvedObject.namespace", "involvedObject.name", "involvedObject.uid", "involvedObject.apiVersion",
        "involvedObject.resourceVersion", "involvedObject.fieldPath", "reason", "reportingComponent",
        new("source", At: "source.component") { Otherwise = "reportingComponent" }, "type",
    ];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        new("Last Seen", (shown, now) => Since(shown, "lastTimestamp", now)),
        new("Type", (shown, _) => shown["type"].AsText()),
        new("Reason", (shown, _) => shown["reason"].AsText()),
        new("Object", (shown, _) => $"{About(shown, "kind").ToLowerInvariant()}/{About(shown, "name")}"),
        new("Subobject", (shown, _) => About(shown, "fieldPath"), Wide: true),
        new("Source", (shown, _) => shown.Below("source", "component").AsText(), Wide: true),
        new("Message", (shown, _) => shown["message"].AsText().Trim()),
        new("First Seen", (shown, now) => Since(shown, "firstTimestamp", now), Wide: true),
        new("Count", (shown, _) => Math.Max(1, Cells.Number(shown["count"])), Wide: true, Type: "integer"),
        Column.OfName with { Wide = true },
    ];

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        cluster.View.Events.Select(seen => new Entry(NameOf(seen), () => Show(seen, cluster))).Concat(stored);

    /// <summary>Events are read for one object, by <c>kubectl describe</c>, more often than all of them.</summary>
    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice) => cluster.View.Events
        .Where(seen => choice.Fields.Allows("involvedObject.name", seen.About.Name))
        .Select(seen => new Entry(NameOf(seen), () => Show(seen, cluster))).Concat(Labelled(cluster, choice))
        .DistinctBy(entry => entry.Name);

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        ulong.TryParse(name.Name.AsSpan(name.Name.LastIndexOf('.') + 1), NumberStyles.AllowHexSpecifier, null, out var number)
        && Numbered(number, cluster.View.Events.AsSpan()) is { } seen && NameOf(seen) == name
            ? new Entry(name, () => Show(seen, cluster))
            : base.Find(name, cluster);

    /// <summary>An event about a pod shows the pod's present uid, and why it waits now.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change)
    {
        // Names alone hash faster, and a namesake's event is only compared in vain.
        var pods = PodKind.Instance.Changed(change)!.Select(pod => pod.Name).ToHashSet(StringComparer.Ordinal);
        var ofPods = pods.Count == 0 ? [] : change.After.View.Events.Where(seen => pods.Contains(seen.About.Name));
        return Differing(change.Before.View.Events.AsSpan(), change.After.View.Events.AsSpan()).Concat(ofPods).Select(NameOf)
            .Concat(change.Names(Kind));
    }

    /// <summary>Events are only ever removed, or added at the end.</summary>
    static List<EventView> Differing(ReadOnlySpan<EventView> before, ReadOnlySpan<EventView> after)
    {
        List<EventView> gone = [];
        foreach (var seen in before)
        {
            if (!after.IsEmpty && ReferenceEquals(seen, after[0])) after = after[1..];
            else gone.Add(seen);
        }
        return [.. gone, .. after];
    }

    static EventView? Numbered(ulong number, ReadOnlySpan<EventView> rising)
    {
        while (!rising.IsEmpty)
        {
            var middle = rising.Length / 2;
            if (rising[middle].Number == number) return rising[middle];
            rising = rising[middle].Number < number ? rising[(middle + 1)..] : rising[..middle];
        }
        return null;
    }

    /// <summary>Events of what belongs to no namespace lie in the default one, as Kubernetes has it.</summary>
    ObjectName NameOf(EventView seen) => Name(
        seen.About.Namespace.Length == 0 ? NamespaceKind.Default : seen.About.Namespace,
        Core.Templates.NameGrammar.WithSuffix(seen.About.Name, $".{seen.Number:x}"));

    /// <summary>Clients compare a posted event with what they read back, and Kubernetes gives it no generation.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        root["metadata"]!.AsObject().Remove("generation");
        return root;
    }

    JsonObject Show(EventView seen, ClusterIndex cluster)
    {
        var root = ShownObject.Of(this, NameOf(seen), StableHash.GuidText(StableHash.Of(Kind), seen.Number), seen.Number);
        root["metadata"]!["creationTimestamp"] = ShownTime.Of(seen.First.UnixMilliseconds);
        root["involvedObject"] = new JsonObject
        {
            ["apiVersion"] = ServedKinds.Of(seen.About.Kind)?.ApiVersion ?? "v1",
            ["kind"] = seen.About.Kind,
            ["namespace"] = seen.About.Namespace,
            ["name"] = seen.About.Name,
            ["uid"] = UidNow(seen, cluster),
        };
        root["reason"] = seen.Reason;
        // As long as the pod waits it is told of the whole cluster as it is, as the pod's condition does; later, of the round that it was.
        root["message"] = seen.Reason == EventRules.FailedScheduling && cluster.Pod(seen.About) is { PendingBecause.Length: > 0 } pod
            && pod.Uid == seen.AboutUid
            ? cluster.WhyPending(pod)
            : seen.Message;
        root["type"] = seen.Warning ? "Warning" : "Normal";
        root["count"] = seen.Count;
        root["firstTimestamp"] = ShownTime.Of(seen.First.UnixMilliseconds);
        root["lastTimestamp"] = ShownTime.Of(seen.Last.UnixMilliseconds);
        AddSource(root, seen, cluster);
        return root;
    }

    /// <summary>Tools tell events apart by the component of Kubernetes that would have reported them.</summary>
    static void AddSource(JsonObject root, EventView seen, ClusterIndex cluster)
    {
        var component = seen.Reason is "Scheduled" or EventRules.FailedScheduling or PodReasons.Preempted ? "default-scheduler"
            : seen.Node is null ? "gossip" : "kubelet";
        root["source"] = new JsonObject { ["component"] = component };
        root["reportingComponent"] = component;
        if (component != "kubelet") return;
        root["source"]!["host"] = seen.Node;
        root["reportingInstance"] = seen.Node;
        if (seen.Container.Length == 0) return;
        var list = cluster.Pod(seen.About)?.Template.Find(seen.Container)?.Role switch
        {
            ContainerRole.Init or ContainerRole.Sidecar => "initContainers",
            ContainerRole.Ephemeral => "ephemeralContainers",
            _ => "containers",
        };
        root["involvedObject"]!["fieldPath"] = $"spec.{list}{{{seen.Container}}}";
    }

    /// <summary>
    /// Runs that share a name differ in their uid, and <c>kubectl describe</c> asks by the present one. It shall find what ended the
    /// earlier ones, but not what becomes of one on a machine that returns later.
    /// </summary>
    static string UidNow(EventView seen, ClusterIndex cluster) =>
        cluster.Pod(seen.About) is { } pod && cluster.Object(pod.OwnerUid)?.CreatedAt.UnixMilliseconds <= seen.First.UnixMilliseconds
        && !(pod.Standing?.Status.StartedAt.UnixMilliseconds is > 0 and var started && started < seen.First.UnixMilliseconds)
            ? pod.Uid
            : seen.AboutUid;

    static string Since(JsonObject shown, string field, DateTimeOffset now) =>
        Ages.Since(shown[field] ?? shown["eventTime"] ?? shown.Below("metadata", "creationTimestamp"), now);

    static string About(JsonObject shown, string field) => shown.Below("involvedObject", field).AsText();
}
