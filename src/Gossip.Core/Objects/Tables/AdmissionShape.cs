using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>What a node's admissions of one template have in common. Those that were made in a row share one instance.</summary>
/// <param name="Template">The template's hash.</param>
sealed record AdmissionShape(Uid Workload, ulong Template, NodeId Node, int Priority, bool HasDevices, bool IsMove, bool KeepsNewest)
{
    /// <param name="likely">It is returned if it fits.</param>
    public static AdmissionShape Of(AdmissionBirth birth, AdmissionShape? likely)
    {
        var pod = birth.Run.Pod;
        var shape = new AdmissionShape(
            pod.Workload, pod.Template, birth.Node, birth.Priority, birth.Devices is not null, birth.IsMove, birth.KeepsNewest);
        return shape == likely ? likely : shape;
    }
}
