using System.Text.Json.Nodes;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Embedding;

/// <summary>
/// Lets a host's server-side apply continue from its default merge. Otherwise what that wrote would count as another client's, and would
/// never be removed. The annotation of <see cref="AppliedKeys"/> is adopted too, so the apply removes it before it is out of date.
/// </summary>
static class HostOwnership
{
    static readonly FieldManager Applier = new(AppliedKeys.HostManager, Applies: true, "");

    /// <summary>A copy in which the host's applier owns what the default merge wrote; the object itself if that wrote nothing.</summary>
    public static JsonObject Adopt(JsonObject live, ServedKind kind)
    {
        if (AppliedKeys.HashOf(live).Length == 0) return live;
        var entries = ManagedFields.AllOf(live);
        var annotation = FieldsAt([["metadata", "annotations", AppliedKeys.Annotation]]);
        // A forced apply keeps fields without an owner. An owner of a container's defaults would stop it from removing the container.
        var others = entries.Where(entry => entry.Manager.Name is not (AppliedKeys.HostManager or Ownership.BeforeFirstApply)).ToArray();
        if (others.Any(entry => !entry.Fields.And(annotation).IsEmpty)) return live; // gossip apply wrote it

        var written = entries.Where(entry => entry.Manager.Name == AppliedKeys.HostManager)
            .Aggregate(FieldsAt(AppliedKeys.ListedKeys(live)).Or(annotation), (all, entry) => all.Or(entry.Fields));
        // The manifest has no value for a generated password, so owning one would remove it.
        var generated = FieldsAt(ObjectUpdate.GeneratedKeys(live).Select(key => (string[])["data", key]));
        var own = new ManagedFields(Applier, kind.ApiVersion, Time: "", written.Without(generated));
        var adopted = live.DeepClone().AsObject();
        adopted["metadata"]!["managedFields"] = ManagedFields.ToJson([.. others, own]);
        return adopted;
    }

    static FieldSet FieldsAt(IEnumerable<string[]> paths)
    {
        var fields = new FieldSet();
        foreach (var path in paths) path.Aggregate(fields, (parent, step) => parent.At(FieldSet.StepTo(step))).IsIn = true;
        return fields;
    }
}
