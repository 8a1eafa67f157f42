namespace Gossip.Core.Templates;

/// <summary>A pod's quality of service, by the names of Kubernetes.</summary>
enum QosClass
{
    BestEffort,
    Burstable,
    Guaranteed,
}

/// <summary>What follows from a pod's requests and limits.</summary>
static class Qos
{
    const int Protected = -997, Unprotected = 1000;

    public static QosClass ClassOf(PodTemplate template)
    {
        var (all, none) = (true, true);
        foreach (var container in template.InitContainers.Concat(template.Containers))
        {
            var (asked, most) = (container.Requests, container.Limits);
            none &= asked.Cpu.Value == 0 && asked.Memory.Value == 0 && most.Cpu.Value == 0 && most.Memory.Value == 0;
            all &= most.Cpu.Value > 0 && most.Memory.Value > 0 && asked.Cpu == most.Cpu && asked.Memory == most.Memory;
        }
        return none ? QosClass.BestEffort : all ? QosClass.Guaranteed : QosClass.Burstable;
    }

    /// <summary>The <c>oom_score_adj</c> that the kubelet gives a container.</summary>
    /// <param name="machineMemory">Bytes.</param>
    public static int OomScoreOf(PodTemplate template, ContainerSpec container, long machineMemory)
    {
        var qos = ClassOf(template);
        if (qos == QosClass.Guaranteed || template.PriorityClassName == PriorityClass.NodeCritical.Name) return Protected;
        if (qos == QosClass.BestEffort) return Unprotected;
        var request = container.Requests.Memory.Value;
        // A sidecar must not be killed before the containers that it serves.
        if (container.Role == ContainerRole.Sidecar) request = Math.Max(request, template.Containers.Min(one => one.Requests.Memory.Value));
        var share = (int)(Unprotected * (Int128)Math.Min(request, machineMemory) / machineMemory);
        return Math.Clamp(Unprotected - share, Unprotected + Protected, Unprotected - 1);
    }
}
