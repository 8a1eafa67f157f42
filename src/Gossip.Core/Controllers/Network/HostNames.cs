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

    /// <summary>
    /// Who answers at a name: the ready pods of a service, at the port that its own leads to; or, where no service has the name, the ready
    /// copies of the workload that has, at that same port. None: nobody is ready. Null: it is no name of the cluster's.
    /// </summary>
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
        var copies = view.PodIndex.InNamespace(@namespace).Where(pod => pod.Owner.Name == host).ToArray();
        if (copies.Length == 0) return null;
        return
        [
            .. copies.Where(pod => pod.Ready).Select(pod => Ipv4.TryParse(pod.Ip)).OfType<Ipv4>().Distinct().OrderBy(address => address)
                .Select(address => new Backend(address, port)),
        ];
    }
}
