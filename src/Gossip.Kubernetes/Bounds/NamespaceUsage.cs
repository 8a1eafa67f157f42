using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Bounds;

/// <summary>What a namespace holds, as its quotas count it.</summary>
sealed class NamespaceUsage(ClusterView view, string @namespace)
{
    readonly (PodTemplate Template, int Runs)[] pods =
    [
        .. view.PodIndex.InNamespace(@namespace).GroupBy(pod => pod.Template, ReferenceEqualityComparer.Instance)
            .Select(alike => (alike.First().Template, alike.Sum(pod => RunsOf(pod, view)))),
        .. from sleeper in view.Sleepers.All
           where sleeper.Name.Namespace == @namespace
           from pod in SleepingPods.Of(sleeper.Uid, view)
           let kept = sleeper.State.PlacementOf(pod.Id)
           where kept is not null && view.PodIndex.Find(pod.Id) is null
           select (ContainerDefaults.Apply(pod.Template, kept.Defaults), 1),
    ];

    /// <summary>The namespace shows the ConfigMap <c>kube-root-ca.crt</c>, which counts although it need not be stored.</summary>
    public bool HasRootCertificates { get; init; }

    /// <summary>Of objects other than pods. One that is being deleted counts until it is gone.</summary>
    public ResourceList Objects => field ??= view.ObjectIndex.InNamespace(@namespace)
        .Where(held => !held.NameConflict && held.Name.Kind != PodKind.Instance.Kind)
        .Aggregate(BuiltIn(), (sum, held) => sum.Add(Of(held.Name.Kind, ResourceOf(held, view), Fields(held))));

    readonly string? defaultClass = view.ObjectIndex.OfKind(StorageClassKind.Instance.Kind)
        .Where(held => Core.Kinds.StorageClassKind.IsDefault(Fields(held))).MaxBy(held => held.CreatedAt)?.Name.Name;

    public ResourceList Of(string kind, string resource, Func<string, ReadOnlyMemory<byte>> json) =>
        Usage.Of(kind, resource, json, defaultClass);

    public static Func<string, ReadOnlyMemory<byte>> Fields(ObjectView held) => path => held[path] ?? default;

    public static NamespaceLimits LimitsOf(ClusterView view, string @namespace)
    {
        IEnumerable<ObjectView> Of(ServedKind kind) =>
            view.ObjectIndex.OfKind(kind.Kind, @namespace).Where(held => held is { Deleting: false, NameConflict: false });
        return new NamespaceLimits(
            [.. Of(ResourceQuotaKind.Instance).Select(held => Quota.Read(held.Name.Name, Fields(held)))],
            [.. Of(LimitRangeKind.Instance).SelectMany(held => LimitRange.Read(Fields(held)))]);
    }

    public ResourceList Of(Quota quota) => pods.Where(alike => quota.Selects(alike.Template)).Aggregate(
        new ResourceList().Add(Objects, quota.Scopes.IsEmpty ? 1 : 0), (sum, alike) => sum.Add(Usage.Of(alike.Template), alike.Runs));

    ResourceList BuiltIn() =>
        HasRootCertificates && view.ObjectIndex.Find(ConfigMapKind.Instance.Name(@namespace, ApiAccess.AuthorityMap)) is null
            ? Of(ConfigMapKind.Instance.Kind, ConfigMapKind.Instance.Resource, _ => default)
            : new ResourceList();

    /// <summary>The pod itself, and its earlier runs that are still terminating.</summary>
    static int RunsOf(PodView pod, ClusterView view)
    {
        var terminating = pod.Deleting ? 0 : pod.Admissions.Count(run => !(run.Run.Epoch >= pod.Standing?.Run.Epoch)
            && !run.Status.HasEnded && view.Nodes.Any(node => node.Member.Id == run.Node && node.Member.HasPods));
        return terminating + (pod.HasEnded || pod.IsForbidden ? 0 : 1);
    }

    /// <summary>A custom kind is stored as <c>Kind.group</c>, and its definition is named <c>plural.group</c>.</summary>
    static string ResourceOf(ObjectView held, ClusterView view) => held.Name.Kind.Split('.', 2) is [var kind, var group]
        ? view.ObjectIndex.OfKind(CustomResourceDefinitionKind.Instance.Kind).FirstOrDefault(definition =>
            definition.Name.Name.Split('.', 2)[^1] == group && definition["spec.names"] is { } names
            && JsonTexts.Text(JsonTexts.TryParse(names) ?? default, "kind") == kind)?.Name.Name ?? ""
        : ServedKinds.Of(held.Name.Kind)?.Resource ?? "";
}
