using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Images;

/// <summary>
/// The digest that an image name has for all pods of one template. The first pod to resolve the name creates it, and writes to one name
/// are ordered, so the others find it. A tag that moves later reaches the workload with its next template.
/// </summary>
/// <param name="Access">Which credential the registry accepted, as the image store writes it; empty if that is not known.</param>
sealed record ImagePin(string Digest, string Access)
{
    const string DigestField = "digest", AccessField = "access", PlatformField = "platform", GenerationField = "generation";

    /// <summary>Set if the digest may be that of one entry of an index. It then binds only nodes of this platform.</summary>
    public string Platform { get; init; } = "";

    public static ObjectName NameOf(PodId pod, string image) => new(ImageKinds.Pin, "", string.Create(
        CultureInfo.InvariantCulture, $"{pod.Workload}.{pod.Template}.{StableHash.Of(image):x16}"));

    /// <summary>A bare Pod has no replicas to agree with.</summary>
    public static bool AppliesTo(ClusterView view, PodId pod) =>
        view.ObjectIndex.Find(pod.Workload) is { } workload && !PodKind.IsOf(workload.Name);

    /// <summary>
    /// The only pod of its template resolves the name anew, as in Kubernetes, and leaves the pin for later replicas. One that wakes does
    /// not: it would start an image that no rollout has checked.
    /// </summary>
    public static bool IsAlone(ClusterView view, PodId pod) =>
        (view.ObjectIndex.Find(pod.Workload) is not { IdleTimeout: not null, Rollout: { IsWhole: true } last }
            || last.Target != pod.Template)
        && !view.PodIndex.OfOwner(pod.Workload).Any(other => other.Id.IsLike(pod) && other.Id != pod);

    /// <summary>Until a pod of the template has started, a pin that cannot be pulled may be dropped: a corrected tag then helps.</summary>
    public static bool HasStarted(ClusterView view, PodId pod) =>
        view.PodIndex.OfOwner(pod.Workload).Any(other => other.Id.IsLike(pod) && other.Phase != PodPhase.Pending);

    public static ImagePin? Read(ObjectView? stored) => stored is { Deleting: false } && Text(stored, DigestField) is { Length: > 0 } digest
        ? new(digest, Text(stored, AccessField)) { Platform = Text(stored, PlatformField) }
        : null;

    /// <summary>
    /// Whether no pod has the template any more. A view that is older than the one which the pin was made from may not have it yet.
    /// The pins of a workload that is gone are collected as its dependents.
    /// </summary>
    public static bool IsUnused(ClusterView view, ObjectView stored) =>
        stored.Name.Name.Split('.') is [var owner, var templateText, _] && Uid.TryParse(owner) is { } uid
        && view.ObjectIndex.Find(uid) is { } workload
        && ulong.TryParse(templateText, CultureInfo.InvariantCulture, out var template)
        && ulong.TryParse(Text(stored, GenerationField), CultureInfo.InvariantCulture, out var generation)
        && workload.SleepingSpec?.Template?.Hash != template
        && workload.Generation > generation && !view.PodIndex.OfOwner(uid).Any(pod => pod.Id.Template == template);

    /// <summary>Of the sleepers that have a placement on the node, or on none. The view need not have pods.</summary>
    public static ImmutableArray<SleepingImage> OfSleepers(ClusterView view, string node) =>
    [
        .. from sleeper in view.Sleepers.All
           where sleeper.HasPlacementOn(node) || !sleeper.Nodes.Any()
           from container in sleeper.Template.AllContainers
           let pin = Read(view.ObjectIndex.Find(NameOf(new PodId(sleeper.Uid, 0, sleeper.Template.Hash), container.Image)))
           select new SleepingImage(container.Image, pin?.Digest),
    ];

    public ImmutableArray<ObjectField> ToFields(ObjectView workload) =>
    [
        Field(DigestField, Digest), Field(AccessField, Access), Field(PlatformField, Platform),
        Field(GenerationField, workload.Generation.ToString(CultureInfo.InvariantCulture)),
        new(Fields.OwnerReferences, Encoding.UTF8.GetBytes($$"""[{"uid":"{{workload.Uid}}"}]""")),
    ];

    static ObjectField Field(string path, string text) => new(path, Encoding.UTF8.GetBytes($"\"{JsonEncodedText.Encode(text)}\""));

    static string Text(ObjectView stored, string path) =>
        JsonTexts.TryParse(stored[path] ?? default) is { } value ? JsonTexts.Scalar(value) : "";
}
