using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>
/// The end of a host app's replica that runs once and threw. It is stored as the fact <see cref="Fields.Succeeded"/> with another
/// value, so that no node of any release runs the replica again, even after its host has left.
/// </summary>
static class FailedOnce
{
    const int MaxErrorBytes = 256;

    /// <summary>The fact's value; null unless the pod is such a replica.</summary>
    public static byte[]? ValueOf(Slot slot, AdmissionStatus status)
    {
        if (slot.Template is not { RuntimeClass: RuntimeNames.InProcess, RestartPolicy: PodRestartPolicy.Never }
            || ObjectKinds.WorkloadOf(slot.Workload) is not DeploymentKind) return null;
        foreach (var container in status.Containers)
            if (container is { Stage: ContainerStage.Terminated, ExitCode: 1 })
                return [(byte)'0', .. Encoding.UTF8.GetBytes(Codec.Cut(container.Message, MaxErrorBytes))];
        return null;
    }

    /// <summary>The exception's type and message; null if the replica has not failed.</summary>
    public static string? ErrorOf(Slot slot) =>
        slot.Succeeded && slot.Facts?.Greatest(Fields.Succeeded) is { Value.Span: [(byte)'0', .. var error] }
            ? Encoding.UTF8.GetString(error)
            : null;
}
