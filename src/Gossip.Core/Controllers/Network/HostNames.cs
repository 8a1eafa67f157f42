using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Where a host app finds what it calls by a name of the cluster: at the pods themselves, for it may have no way to a service's address.
/// Pure.
/// </summary>
/// <param name="plan">Of the same view.</param>
sealed class HostNames(ClusterView view, NetworkPlan plan, string @namespace)
{
    readonly NameTable names = new(plan.Names, plan.Ranges.Services);

    /// <summary>The version of the view.</summary>
    public ulong Version => view.Version;

    /// <summary>The number of a Service's named TCP port, or null.</summary>
    public int? PortOf(string host, string portName) => NameTable.Completed($"_{portName}._tcp.{host.TrimEnd('.')}", @namespace)
        .SelectMany(full => names.Find(full)?.Targets ?? []).Select(target => (int?)target.Port).FirstOrDefault();

    /// <summary>The ready pods of a Service, at their target port. Null if no Service has this name.</summary>
    public ImmutableArray<Backend>? Find(string host, ushort port)
    {
        foreach (var full in NameTable.Completed(host.TrimEnd('.'), @namespace))
            if (names.Find(full) is { Alias.Length: 0 } answer && !ReferenceEquals(answer, NameAnswer.Nothing))
            {
                if (answer.Addresses is not [var only] || !plan.Ranges.Services.Contains(only))
                    return [.. answer.Addresses.Select(address => new Backend(address, port))];
                return plan.Balancers.FirstOrDefault(one => one.At.Contains(new Frontend(only, one.IsForAllPorts ? default : port)))
                    ?.TargetsOf(port) ?? [];
            }
        return null;
    }

    /// <summary>The Services with this name or alias.</summary>
    public IEnumerable<ObjectName?> ServicesOf(string host) =>
        NameTable.Completed(host.TrimEnd('.'), @namespace).SelectMany(full => Services[full]);

    ILookup<string, ObjectName?> Services => field ??= (
        from name in plan.Names
        let service = new ObjectName(Kinds.ServiceKind.Kind, name.Namespace, name.Name)
        from label in name.DnsAliases.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Prepend(name.Name)
        select (Host: NameTable.Completed(label, name.Namespace).First(), Service: (ObjectName?)service))
        .ToLookup(one => one.Host, one => one.Service, StringComparer.OrdinalIgnoreCase);

    /// <summary>The ready pods of the workload with this name. Null if it has no pods at all.</summary>
    public PodView[]? ReadyPodsOf(string workload)
    {
        var pods = view.PodIndex.InNamespace(@namespace).Where(pod => pod.Owner.Name == workload).ToArray();
        return pods.Length == 0 ? null : Array.FindAll(pods, pod => pod.Ready);
    }
}
