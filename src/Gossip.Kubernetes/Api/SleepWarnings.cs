using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Api;

/// <summary>Names the ways to reach a workload that do not wake it: when it gets an idle timeout, and when it gets a Service.</summary>
static class SleepWarnings
{
    /// <summary>Each warning begins with this.</summary>
    public const string Prefix = IdleTimeout.Annotation + ": ";

    public static IEnumerable<string> Of(Submission write, ClusterView view)
    {
        if (write.Name.Kind == ServiceKind.Kind)
            return view.Sleepers.All.Where(sleeper => sleeper.Name.Namespace == write.Name.Namespace)
                .SelectMany(sleeper => OfService(write.Name, Written, sleeper.Name, sleeper.Template));
        if (!IdleTimeout.AppliesTo(write.Name.Kind) || write.Manifest.Template?.Template is not { } template) return [];
        if (IdleTimeout.In(Written(Fields.Annotations)) is not { } timeout || timeout == view.ObjectIndex.Find(write.Name)?.IdleTimeout)
            return [];
        return view.ObjectIndex.OfKind(ServiceKind.Kind, write.Name.Namespace)
            .SelectMany(service => OfService(service.Name, path => service[path] ?? default, write.Name, template))
            .Append($"{Prefix}{write.Name.Name} has no pod while it sleeps. It does not wake for kubectl exec or port-forward, "
                + "nor for clients of pod addresses, such as Prometheus or a third-party ingress controller");

        ReadOnlyMemory<byte> Written(string path) => ObjectRules.Json(write.Manifest.Fields, path);
    }

    static IEnumerable<string> OfService(ObjectName service, Func<string, ReadOnlyMemory<byte>> json, ObjectName workload, PodTemplate pod)
    {
        if (json(Fields.Selector) is not { IsEmpty: false } text || Selector.TryRead(text, out _) is not { IsEmpty: false } selector
            || !selector.Matches(pod.Labels)) yield break;
        var spec = ServiceSpec.Read(json);
        if (spec is { IsHeadless: true, HasStableAddress: false })
            yield return $"{Prefix}the headless Service {service.Name} and its pod names do not wake {workload.Name}: "
                + "have clients call a Service with a cluster IP";
        if (spec.IsLocalInside || spec.IsLocalOutside)
            yield return $"{Prefix}{workload.Name} stays awake while the Service {service.Name} has the traffic policy Local";
        if (spec.Ports.Where(port => port.Protocol != PortProtocol.Tcp).Select(port => port.Number).ToArray() is [_, ..] others)
            yield return $"{Prefix}only TCP wakes {workload.Name}, so UDP or SCTP to port {string.Join(", ", others)} "
                + $"of the Service {service.Name} is lost while it sleeps";
    }
}
