using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>What all pods of one workload and template have in common. Their slots share one instance. Immutable.</summary>
sealed class SlotShape(PodId any, ObjectName workload, PodTemplate template)
{
    readonly Uid owner = any.Workload;
    readonly ulong hash = any.Template;

    public ObjectName Workload => workload;
    public PodTemplate Template => template;

    /// <summary>Null for a kind that derives no pods.</summary>
    public WorkloadKind? Kind { get; } = ObjectKinds.WorkloadOf(workload);

    /// <inheritdoc cref="ObjectBirth.IsSinceV3"/>
    public bool IsSinceV3 { get; private init; }

    /// <inheritdoc cref="ObjectBirth.IsSinceV6"/>
    public bool IsSinceV6 { get; private init; }

    /// <summary>The template's, with those that the kind adds to all its pods.</summary>
    public Labels Labels { get => field ?? template.Labels; private init; }

    public static SlotShape Of(CatalogObject workload, PodId pod, PodTemplate template)
    {
        if (workload.LastShape is { } last && ReferenceEquals(last.Template, template) && last.hash == pod.Template) return last;
        var added = ObjectKinds.WorkloadOf(workload.Name)?.SharedLabelsOf(workload.Name, workload.Uid.Shown(workload.Birth.IsSinceV6), pod);
        return workload.LastShape = new SlotShape(pod, workload.Name, template)
        {
            IsSinceV3 = workload.Birth.IsSinceV3,
            IsSinceV6 = workload.Birth.IsSinceV6,
            Labels = template.Labels.With(added ?? Labels.Empty),
        };
    }

    public PodId IdOf(SlotKey key) => new(owner, key, hash);
}
