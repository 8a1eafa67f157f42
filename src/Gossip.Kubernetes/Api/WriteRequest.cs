using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Applying;

namespace Gossip.Kubernetes.Api;

/// <summary>What a write is for and how it is made, whether it came over HTTP or from this process.</summary>
/// <param name="Path">Without a name for a create.</param>
/// <param name="DryRun">The option <c>dryRun</c>: empty, or <c>All</c>.</param>
/// <param name="FieldValidation">The option of that name.</param>
sealed record WriteRequest(ResourcePath Path, FieldManager Manager, string DryRun = "", string FieldValidation = "")
{
    /// <summary>The object's resourceVersion and uid need only be checked on this side of a partition, as a patch's are.</summary>
    public bool MayMerge { get; init; }

    /// <summary>Null unless this is the dry run of a create in a plan.</summary>
    public PlannedCreate? Planned { get => DryRun == "All" ? field : null; init; }
}
