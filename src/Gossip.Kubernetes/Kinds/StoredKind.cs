using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// A kind that is kept and shown as it was sent. Its names are those of its model; what derives from this adds its columns, and says in
/// <see cref="ServedKind.Caveat"/> what nobody does with it yet.
/// </summary>
abstract class StoredKind : ServedKind
{
    [SetsRequiredMembers]
    protected StoredKind(Type model, string shortName = "", bool namespaced = true)
    {
        var names = model.GetCustomAttribute<KubernetesEntityAttribute>()!;
        (Kind, Plural, Singular) = (names.Kind, names.PluralName, names.Kind.ToLowerInvariant());
        (Group, Version, ShortName, Namespaced, Model) = (names.Group, names.ApiVersion, shortName, namespaced, model);
    }

    public override StatusRole StatusIs => ModelFields.HasStatus(Model) ? StatusRole.WrittenApart : StatusRole.Computed;

    public override IReadOnlyList<Subresource> Subresources => StatusIs == StatusRole.WrittenApart ? [StatusWrites.Of(this)] : [];
}
