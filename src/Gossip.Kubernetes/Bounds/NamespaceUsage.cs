using System.Runtime.CompilerServices;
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
    /// <summary>Stands for the default StorageClass in the sums, which must not depend on other objects.</summary>
    const string AnyClass = "*";

    /// <summary>Replicas share their template.</summary>
    static readonly ConditionalWeakTable<PodTemplate, Amount[]> ByTemplate = [];

    /// <summary>By namespace and kind. A count lacks its resource, which for a custom kind is in another object.</summary>
    static readonly DerivedSums<ObjectView> ObjectSums = new(held => held.NameConflict || held.Name.Kind == PodKind.Instance.Kind
        ? []
        : AmountsOf(held.Name.Namespace, held.Name.Kind, Usage.Of(held.Name.Kind, "", Fields(held), AnyClass)));

    /// <summary>By namespace and <see cref="PodScopes.Key"/>.</summary>
    static readonly DerivedSums<PodView> PodSums = new(pod => pod.HasEnded || pod.IsForbidden
        ? []
        : ByTemplate.GetValue(pod.Template, one => [.. AmountsOf("", PodScopes.Of(one).Key, Usage.Of(one))])
            .Select(amount => amount with { Scope = pod.Namespace }));

    static readonly DerivedIndex<PodView, PodView> WithOtherRuns = PodIndex.Subset(pod => !pod.Others.IsEmpty);

    /// <summary>The namespace shows the ConfigMap <c>kube-root-ca.crt</c>, which counts although it need not be stored.</summary>
    public bool HasRootCertificates { get; init; }

    /// <summary>Of objects other than pods. One that is being deleted counts until it is gone.</summary>
    public ResourceList Objects => field ??= view.ObjectIndex.Get(ObjectSums).In(@namespace)
        .Aggregate(BuiltIn(), (sum, amount) => Add(sum, NameOf(amount), amount));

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

    public ResourceList Of(Quota quota)
    {
        var used = new ResourceList().Add(Objects, quota.Scopes.IsEmpty ? 1 : 0);
        foreach (var amount in view.PodIndex.Get(PodSums).In(@namespace))
            if (quota.Selects(PodScopes.OfKey(amount.Group))) Add(used, amount.Name, amount);
        foreach (var pod in OtherRuns().Concat(Sleeping()).Where(quota.Selects)) used.Add(Usage.Of(pod));
        return used;
    }

    static IEnumerable<Amount> AmountsOf(string scope, string group, ResourceList list)
    {
        foreach (var (name, amount) in list) yield return new Amount(scope, group, name, amount);
    }

    static ResourceList Add(ResourceList sum, string name, Amount amount) =>
        sum.Add(new ResourceList { [name] = long.CreateSaturating(amount.Value) });

    string NameOf(Amount amount) => amount.Name == "count/" ? amount.Name + ResourceOf(amount.Group, view)
        : amount.Name.Replace(AnyClass, defaultClass ?? Core.Kinds.StorageClassKind.Local, StringComparison.Ordinal);

    ResourceList BuiltIn() =>
        HasRootCertificates && view.ObjectIndex.Find(ConfigMapKind.Instance.Name(@namespace, ApiAccess.AuthorityMap)) is null
            ? Of(ConfigMapKind.Instance.Kind, ConfigMapKind.Instance.Resource, _ => default)
            : new ResourceList();

    IEnumerable<PodTemplate> OtherRuns() =>
        from pod in view.PodIndex.Get(WithOtherRuns).Range(@namespace, PodIndex.CompareNamespace)
        from run in pod.Others
        select pod.Template;

    IEnumerable<PodTemplate> Sleeping() =>
        from sleeper in view.Sleepers.All
        where sleeper.Name.Namespace == @namespace
        from pod in SleepingPods.Of(sleeper.Uid, view)
        let kept = sleeper.State.PlacementOf(pod.Id)
        where kept is not null && view.PodIndex.Find(pod.Id) is null
        select ContainerDefaults.Apply(pod.Template, kept.Defaults);

    /// <summary>A custom kind is stored as <c>Kind.group</c>, and its definition is named <c>plural.group</c>.</summary>
    static string ResourceOf(string tableKind, ClusterView view) => tableKind.Split('.', 2) is [var kind, var group]
        ? view.ObjectIndex.OfKind(CustomResourceDefinitionKind.Instance.Kind).FirstOrDefault(definition =>
            definition.Name.Name.Split('.', 2)[^1] == group && definition["spec.names"] is { } names
            && JsonTexts.Text(JsonTexts.TryParse(names) ?? default, "kind") == kind)?.Name.Name ?? ""
        : ServedKinds.Of(tableKind)?.Resource ?? "";
}
