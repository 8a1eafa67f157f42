using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>A LoadBalancer's floating address, or why it has none.</summary>
readonly record struct FloatingVerdict(Ipv4? Address, string Reason = "", string Message = "");

/// <summary>
/// Which LoadBalancer has which address of the pool: the same on every node that has the same objects. Services share an address as long as
/// their ports differ, so one address serves a whole application. A Service keeps the address that was recorded for it.
/// </summary>
sealed class FloatingAssignment
{
    const string RequestField = "spec.loadBalancerIP", External = "the externalIPs of a Service";

    static readonly FloatingAssignment Empty = new([]);

    readonly Dictionary<(Ipv4 Address, int Port, PortProtocol Protocol), string> taken = []; // looked up only
    readonly Dictionary<Ipv4, string> localSelectors = []; // looked up only
    readonly HashSet<Ipv4> used = []; // looked up only

    sealed record Applicant(ObjectView Service, ServiceSpec Spec, string Requested)
    {
        public IEnumerable<(int Number, PortProtocol Protocol)> Ports =>
            Spec.Ports.SelectMany(port => port.Numbers, (port, number) => (number, port.Protocol));

        public string Selector =>
            $"{Service.Name.Namespace}/{System.Text.Encoding.UTF8.GetString((Service[Fields.Selector] ?? default).Span)}";
    }

    FloatingAssignment(ImmutableArray<Ipv4> pool) => Pool = pool;

    public ImmutableArray<Ipv4> Pool { get; }

    /// <summary>Empty without a pool.</summary>
    public SortedDictionary<ObjectName, FloatingVerdict> Services { get; } = [];

    /// <summary>The addresses that need a holder, in the pool's order.</summary>
    public IEnumerable<Ipv4> Used => Pool.Where(used.Contains);

    public static FloatingAssignment Of(ClusterView view)
    {
        if (FloatingPool.Of(view) is not [var first, ..] pool) return Empty;
        var assignment = new FloatingAssignment(pool);
        assignment.used.Add(first);
        foreach (var ((port, protocol), owner) in LoadBalancers.ReservedBy(view.Nodes.Select(node => node.Member.Card), view))
            assignment.taken[(first, port, protocol)] = owner;
        ObjectView[] services = [.. view.ObjectIndex.Get(LoadBalancers.Exposed).OrderBy(one => one.CreatedAt).ThenBy(one => one.Name)];
        List<Applicant> waiting = [];
        // In one pass, so that no edit of a younger Service takes a port from an older one.
        foreach (var service in services)
        {
            if (LoadBalancers.IsOne(service) && new Applicant(service, ServiceSpec.Of(service), RequestOf(service)) is var applicant
                && !assignment.TryKeep(applicant)) waiting.Add(applicant);
            if (!service.NameConflict && LoadBalancers.HasExternalIps(service)) assignment.AddExternal(ServiceSpec.Of(service));
        }
        foreach (var one in waiting.OrderBy(one => one.Requested.Length == 0)) assignment.Assign(one);
        return assignment;
    }

    /// <summary>Its <c>loadBalancerIP</c>; empty for none.</summary>
    public static string RequestOf(ObjectView service) =>
        JsonTexts.TryParse(service[RequestField] ?? default) is { } text ? JsonTexts.Scalar(text) : "";

    /// <summary>Whether <c>externalIPs</c> would take this port from the nodes or from a LoadBalancer.</summary>
    public bool IsReserved(Ipv4 address, ServicePort port) => Pool.Contains(address)
        && (taken.GetValueOrDefault((address, port.Number, port.Protocol), External) != External
            || LoadBalancers.IsNodePort(port.Number) && port.NodePort != port.Number);

    void AddExternal(ServiceSpec spec)
    {
        foreach (var address in spec.ExternalIps.Where(Pool.Contains))
        {
            used.Add(address);
            foreach (var port in spec.Ports) taken.TryAdd((address, port.Number, port.Protocol), External);
        }
    }

    bool TryKeep(Applicant one)
    {
        if (one.Service.FloatingAddress is not { } had || !Pool.Contains(had) || Conflict(one, had) is not null
            || one.Requested.Length > 0 && Ipv4.TryParse(one.Requested) != had) return false;
        Give(one, had);
        return true;
    }

    void Assign(Applicant one)
    {
        if (one.Requested.Length > 0)
        {
            if (Ipv4.TryParse(one.Requested) is not { } address || !Pool.Contains(address))
                Reject(one, "NotInPool", $"loadBalancerIP {one.Requested} is not in the pool: run 'gossip address add ADDRESS'");
            else if (Conflict(one, address) is { } conflict) Reject(one, "PortTaken", $"{conflict}: use another port or loadBalancerIP");
            else Give(one, address);
            return;
        }
        // The address of a Service with local traffic follows its pods, so others had better not depend on it.
        foreach (var address in Pool.OrderBy(at => one.Spec.IsLocalOutside ? used.Contains(at) : localSelectors.ContainsKey(at)))
        {
            if (Conflict(one, address) is not null) continue;
            Give(one, address);
            return;
        }
        var why = Conflict(one, Pool[0]);
        if (one.Ports.Any(port => LoadBalancers.IsNodePort(port.Number))) Reject(one, "PortTaken", $"{why}: use another");
        else Reject(one, "PoolExhausted", $"the pool of floating addresses is exhausted ({why}): run 'gossip address add ADDRESS'");
    }

    string? Conflict(Applicant one, Ipv4 address)
    {
        foreach (var (number, protocol) in one.Ports)
            if ((LoadBalancers.IsNodePort(number) ? "the node ports" : taken.GetValueOrDefault((address, number, protocol))) is { } owner)
                return FormattableString.Invariant($"port {number} of {address} belongs to {owner}");
        return one.Spec.IsLocalOutside && localSelectors.TryGetValue(address, out var other) && other != one.Selector
            ? $"{address} follows the pods of another Service with externalTrafficPolicy Local"
            : null;
    }

    void Give(Applicant one, Ipv4 address)
    {
        Services[one.Service.Name] = new FloatingVerdict(address);
        used.Add(address);
        foreach (var (number, protocol) in one.Ports) taken[(address, number, protocol)] = "another Service";
        if (one.Spec.IsLocalOutside) localSelectors[address] = one.Selector;
    }

    void Reject(Applicant one, string reason, string message) => Services[one.Service.Name] = new FloatingVerdict(null, reason, message);
}
