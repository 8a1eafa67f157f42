using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Derives a policy for each backend of a namespace's Ingresses, which admits the Ingress to that port of the Service's pods. It counts
/// only for pods whose own policy asks for it, as those of a Compose project do. Thread-safe.
/// </summary>
sealed class IngressPolicies(ObjectIndex objects)
{
    static readonly DerivedIndex<ObjectView, Reference> References = new(
        ReferencesOf, (one, other) => ObjectIndex.ByName(one.Ingress, other.Ingress) is not 0 and var order
            ? order : one.Index - other.Index);

    static readonly Selector Every = new(Labels.Empty, []);

    static readonly PolicyPeer Ingress = new(new PodSet(Every, [Party.IngressNamespace], AllNamespaces: false), []);

    readonly SortedChunks<Reference> references = objects.Get(References);

    ImmutableSortedDictionary<string, ImmutableArray<Policy>> byNamespace =
        ImmutableSortedDictionary.Create<string, ImmutableArray<Policy>>(StringComparer.Ordinal);

    /// <param name="Index">Its position among the Ingress's backends.</param>
    /// <param name="PortName">Empty if the port is given by its number.</param>
    sealed record Reference(ObjectView Ingress, int Index, ObjectName Service, string PortName, ushort Port);

    public bool IsSameAs(IngressPolicies other) =>
        references == other.references && Services().SequenceEqual(other.Services(), ReferenceEqualityComparer.Instance);

    public IEnumerable<Policy> Selecting(Party pod) =>
        PoliciesOf(pod.Namespace).Where(policy => policy.Says.Pods.Matches(pod.Labels));

    /// <summary>Two threads may both compute an entry, and get equal ones.</summary>
    ImmutableArray<Policy> PoliciesOf(string @namespace)
    {
        if (byNamespace.TryGetValue(@namespace, out var known)) return known;
        var policies = PoliciesIn(@namespace);
        byNamespace = byNamespace.SetItem(@namespace, policies);
        return policies;
    }

    IEnumerable<object?> Services() => references.Select(reference => objects.Find(reference.Service));

    ImmutableArray<Policy> PoliciesIn(string @namespace) =>
    [
        .. references.Range(@namespace, static (one, key) => string.CompareOrdinal(one.Service.Namespace, key))
            .Select(PolicyOf).OfType<Policy>().DistinctBy(policy => policy.Name),
    ];

    Policy? PolicyOf(Reference backend)
    {
        if (objects.Find(backend.Service) is not { } service) return null;
        if (Selector.TryRead(service["spec.selector"] ?? default, out _) is not { IsEmpty: false } pods) return null;
        var spec = ServiceSpec.Of(service);
        var listed = spec.Ports.FirstOrDefault(port => port.Protocol == PortProtocol.Tcp
            && (backend.PortName.Length > 0 ? port.Name == backend.PortName : port.Number == backend.Port));
        // A headless Service need not list its ports.
        var number = listed.Number != 0 ? listed.Number : spec.IsHeadless ? backend.Port : (ushort)0;
        if (number == 0) return null;
        var target = listed.Target is { Length: > 0 } written ? written : number.ToString(CultureInfo.InvariantCulture);
        var port = ushort.TryParse(target, CultureInfo.InvariantCulture, out var inner)
            ? new PolicyPort(PortProtocol.Tcp, "", Interval.Of(inner))
            : new PolicyPort(PortProtocol.Tcp, target, null);
        var name = backend.Service with { Name = $"{backend.Service.Name}:{target}" };
        return new Policy(name, new PolicySpec(pods, [new PolicyRule([Ingress], [port])], Egress: null));
    }

    static IEnumerable<Reference> ReferencesOf(ObjectView stored)
    {
        if (ObjectKinds.RoleOf(stored.Name) != KindRole.Ingress || stored.NameConflict || stored.Deleting) return [];
        return IngressKind.BackendsOf(stored.Fields).Select((backend, index) => new Reference(
            stored, index, new ObjectName(ServiceKind.Kind, stored.Name.Namespace, backend.Service), backend.PortName, backend.Port));
    }
}
