using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>EndpointSlices: those of a Service's pods, those that mirror an Endpoints object, and those that users wrote.</summary>
[method: SetsRequiredMembers]
sealed class EndpointSliceKind() : StoredKind(typeof(V1EndpointSlice))
{
    /// <summary>The default of Kubernetes' controller.</summary>
    const int MaxEndpoints = 100;

    public static readonly EndpointSliceKind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new EndpointAddressesRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("AddressType", "addressType"),
        new("Ports", (slice, _) =>
            Cells.OrNone(string.Join(",", (slice["ports"] as JsonArray ?? []).Select(port => Cells.Number(port.Below("port")))))),
        new("Endpoints", (slice, _) => Cells.OrNone(string.Join(",", (slice["endpoints"] as JsonArray ?? [])
            .SelectMany(one => one.Below("addresses") as JsonArray ?? []).Select(address => address.AsText())))),
        Column.OfAge,
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster)
        ?? new[] { DerivedName.OwnerOf(name), name.Name }
            .SelectMany(owner => SlicesOf(ServiceKind.Instance.Name(name.Namespace, owner), cluster))
            .Where(entry => entry.Name == name).Cast<Entry?>().FirstOrDefault();

    public override IEnumerable<ObjectName>? Changed(ClusterChange change)
    {
        if (!ZonesOf(change.Before).SequenceEqual(ZonesOf(change.After))) return null;
        var services = change.Services.Union(SystemService.Changed(change))
            .Union(change.Names(EndpointsKind.Instance.Kind).Select(name => ServiceKind.Instance.Name(name.Namespace, name.Name)));
        return change.Names(Kind).Concat(
            services.SelectMany(service => SlicesOf(service, change.Before).Concat(SlicesOf(service, change.After)))
                .Select(entry => entry.Name));

        static IEnumerable<(string, string?)> ZonesOf(ClusterIndex cluster) =>
            from node in cluster.View.Nodes
            where node.Labels[BalancerPlanner.ZoneLabel] is not null
            select (node.Member.Name, node.Labels[BalancerPlanner.ZoneLabel]);
    }

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored.Concat(
        cluster.ObjectsOf(ServiceKind.Instance.Kind).Select(service => service.Name).Union([SystemService.Api, SystemService.Dns])
            .SelectMany(service => SlicesOf(service, cluster))).OrderBy(entry => entry.Name);

    /// <summary>Clients find a Service's slices by this label.</summary>
    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice)
    {
        if (choice.Namespace.Length == 0 || Labels.Of(choice.Labels.RequiredLabels())[GivenEndpoints.OfService] is not { } service)
            return base.Candidates(cluster, choice);
        var derived = SlicesOf(ServiceKind.Instance.Name(choice.Namespace, service), cluster);
        return Unshadowed(Labelled(cluster, choice).Concat(derived).OrderBy(entry => entry.Name), cluster, choice);
    }

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"endpointslice {name} is computed from its service: change the service's selector, or its Endpoints if it has none";

    IEnumerable<Entry> SlicesOf(ObjectName name, ClusterIndex cluster)
    {
        if (SystemService.Find(name, cluster) is { } system)
            return Slices(name, [.. system.Groups().DefaultIfEmpty(new([], []))], isFirstPlain: name == SystemService.Api, slice =>
                system.Head(this, slice.Name, cluster));
        if (cluster.Find(name) is not { } service) return [];
        if (cluster.View.EndpointIndex.Find(name) is not null)
        {
            // A Service without pods has one empty slice.
            EndpointGroup[] groups = [.. EndpointGroup.OfPods(service, cluster).DefaultIfEmpty(new([], []))];
            return Slices(name, groups, isFirstPlain: false, slice => Head(slice, service, GivenEndpoints.SliceController));
        }
        if (cluster.Find(EndpointsKind.Instance.Name(name.Namespace, name.Name)) is not { } written || written["subsets"] is not { } subsets
            || !GivenEndpoints.IsMirrored(written)) return [];
        return Slices(
            name, [.. EndpointGroup.OfSubsets(JsonNode.Parse(subsets.Span)).Where(group => group.Endpoints.Count > 0)], isFirstPlain: false,
            slice => Head(slice, written, GivenEndpoints.MirrorController));
    }

    /// <param name="isFirstPlain">The first slice has the Service's own name.</param>
    IEnumerable<Entry> Slices(ObjectName service, EndpointGroup[] groups, bool isFirstPlain, Func<ObjectName, JsonObject> head)
    {
        var parts =
            from alike in groups
            from family in alike.Endpoints.GroupBy(one => one["addresses"]![0].AsText().Contains(':') ? "IPv6" : "IPv4").DefaultIfEmpty()
            from endpoints in family?.Chunk(MaxEndpoints) ?? [[]]
            select (Family: family?.Key ?? "IPv4", alike.Ports, Endpoints: endpoints);
        return parts.Select((part, number) =>
        {
            var name = Name(service.Namespace, isFirstPlain && number == 0 ? service.Name : $"{service.Name}-{SuffixOf(service, number)}");
            return new Entry(name, () =>
            {
                var root = head(name);
                root["metadata"]!["labels"]![GivenEndpoints.OfService] = service.Name;
                root["addressType"] = part.Family;
                root["endpoints"] = new JsonArray([.. part.Endpoints.Select(one => one.DeepClone())]);
                root["ports"] = part.Ports.DeepClone();
                return root;
            });
        });
    }

    /// <summary>Five characters, like a generated name's, so that it is unlike the names that users give to their own slices.</summary>
    static string SuffixOf(ObjectName service, int number) =>
        FormattableString.Invariant($"{(StableHash.Of(service.ToString()) + (ulong)number) & 0xF_FFFF:x5}");

    /// <param name="owner">The Service, or the Endpoints that are mirrored.</param>
    JsonObject Head(ObjectName name, ObjectView owner, string manager)
    {
        var uid = StableHash.GuidText(StableHash.Mix(owner.Uid.Birth.Writer.Value, owner.Uid.Birth.Seq), StableHash.Of(name.ToString()));
        var root = ShownObject.Of(this, name, uid, owner.Version);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["generateName"] = $"{owner.Name.Name}-";
        metadata["creationTimestamp"] = ShownTime.Of(owner.CreatedAt.UnixMilliseconds);
        var labels = metadata["labels"] = EndpointsKind.LabelsFrom(owner);
        labels[GivenEndpoints.ManagedBy] = manager;
        metadata["ownerReferences"] =
            new JsonArray(ShownObject.OwnerReference("v1", owner.Name.Kind, owner.Name.Name, owner.ShownUid));
        return root;
    }
}
