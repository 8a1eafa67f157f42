using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Network;

/// <summary>
/// The services as they count now, and which address and node ports each has. Both are fields of the service itself
/// (<c>spec.clusterIP</c>, <c>spec.ports[].nodePort</c>), as users of Kubernetes know them. Where a service names none, it gets the one
/// that the hash of its name leads to, or the next that is free: so a service that is made anew has its old address again.
/// </summary>
/// <param name="ranges">It must see each change first. Null for the default range.</param>
sealed class ServiceBook(RangeBook? ranges = null) : ITableObserver
{
    readonly SortedDictionary<ObjectName, ServiceSpec> services = [];
    readonly ClaimBook<Ipv4> addresses = new();
    readonly ClaimBook<ushort> ports = new();

    ClusterRanges Ranges => ranges?.Cluster ?? ClusterRanges.Default;

    /// <summary>In order of namespace and name.</summary>
    public IReadOnlyDictionary<ObjectName, ServiceSpec> All => services;

    public ServiceSelectors Selectors { get; } = new();

    /// <summary>Services that may lack something, or have lost it to an older one; whoever mends them takes them out.</summary>
    public SortedSet<ObjectName> Unsettled { get; } = [];

    public void OnObject(in ObjectChange change)
    {
        if (change.Role == KindRole.ClusterRanges) Unsettled.UnionWith(services.Keys);
        if (change.Role != KindRole.Service) return;
        var name = change.Object.Name;
        Selectors.Put(name, change.Counting);
        if (change.Counting is { } counting)
        {
            var spec = services[name] = ServiceSpec.Read(counting.Json);
            addresses.Put(name, counting.CreatedAt, AddressOf(spec) is { } address ? [address] : [], Unsettled);
            ports.Put(name, counting.CreatedAt, spec.HasNodePorts ? [.. NodePortsOf(spec)] : [], Unsettled);
            Unsettled.Add(name);
        }
        else
        {
            services.Remove(name);
            addresses.Put(name, default, [], Unsettled);
            ports.Put(name, default, [], Unsettled);
        }
    }

    /// <summary>Adds to a service that somebody writes what it does not name: its address and node ports.</summary>
    /// <param name="held">The same service as it is now; it keeps what it has. Null for a new one.</param>
    /// <param name="completed">The fields to write; of objects of other kinds the same.</param>
    /// <returns>Why it cannot have what it names; null when it can.</returns>
    public Refused? Complete(
        ObjectName name, ImmutableArray<ObjectField> fields, CatalogObject? held, out ImmutableArray<ObjectField> completed)
    {
        completed = fields;
        if (ObjectKinds.RoleOf(name) != KindRole.Service) return null;
        var spec = ServiceSpec.Read(path => ObjectRules.Json(fields, path));
        if (Objection(name, spec) is { } objection) return objection;
        var before = held is null ? null : ServiceSpec.Read(held.Json);
        var missing = Missing(name, spec, path => ObjectRules.Json(fields, path), before);
        if (missing.IsEmpty) return null;
        bool IsReplaced(ObjectField field) => missing.Any(added => string.Equals(added.Path, field.Path, StringComparison.Ordinal));
        completed = [.. fields.Where(field => !IsReplaced(field)), .. missing];
        return null;
    }

    /// <summary>
    /// What a service still needs, as fields that replace its own: none when it has all that it asks for, and keeps it.
    /// </summary>
    /// <param name="json">The value of one of its fields.</param>
    /// <param name="before">What it was, where it is being replaced.</param>
    public ImmutableArray<ObjectField> Missing(
        ObjectName name, ServiceSpec spec, Func<string, ReadOnlyMemory<byte>> json, ServiceSpec? before = null)
    {
        var missing = ImmutableArray.CreateBuilder<ObjectField>();
        if ((spec.HasAddress || spec.HasStableAddress) && !(AddressOf(spec) is { } has && MayKeep(has, name))
            && AddressFor(name, before) is { } address)
            missing.Add(spec.HasAddress
                ? new ObjectField(ServiceSpec.AddressField, Encoding.UTF8.GetBytes($"\"{address}\""))
                : new ObjectField(Fields.Annotations, WithAssigned(json(Fields.Annotations), address)));
        var lacksNodePort = spec.HasNodePorts
            && spec.Ports.Any(port => port.NodePort == 0 ? !spec.DeclinesNodePorts : !ports.IsFreeFor(port.NodePort, name));
        if (lacksNodePort && WithNodePorts(name, spec, json(ServiceSpec.PortsField), before) is { } completed)
            missing.Add(new ObjectField(ServiceSpec.PortsField, completed));
        return missing.DrainToImmutable();
    }

    Refused? Objection(ObjectName name, ServiceSpec spec)
    {
        if (spec is { HasAddress: true, Address: { } address })
        {
            if (!Ranges.Services.Contains(address))
                return Invalid(ServiceSpec.AddressField, $"{address} is not in {Ranges.Services}, the range for services");
            if (!IsForServices(address, Ranges))
                return Invalid(ServiceSpec.AddressField, $"{address} is reserved for the cluster");
            if (!addresses.IsFreeFor(address, name))
                return Invalid(ServiceSpec.AddressField, $"{address} belongs to {addresses.HolderOf(address)}: leave the field out");
        }
        if (!spec.HasNodePorts) return null;
        foreach (var port in NodePortsOf(spec))
        {
            if (port - AddressPlan.FirstNodePort is < 0 or >= AddressPlan.NodePorts)
                return Invalid(ServiceSpec.PortsField, string.Create(CultureInfo.InvariantCulture,
                    $"nodePort {port} is not in {AddressPlan.FirstNodePort}-{AddressPlan.FirstNodePort + AddressPlan.NodePorts - 1}"));
            if (!ports.IsFreeFor(port, name))
                return Invalid(ServiceSpec.PortsField, string.Create(CultureInfo.InvariantCulture,
                    $"nodePort {port} belongs to {ports.HolderOf(port)}: leave it out"));
        }
        return null;
    }

    static IEnumerable<ushort> NodePortsOf(ServiceSpec spec) =>
        spec.Ports.Select(port => port.NodePort).Where(port => port != 0).Distinct();

    /// <summary>It is in the range of Services, and not one of the cluster's own.</summary>
    public static bool IsForServices(Ipv4 address, ClusterRanges ranges) =>
        ranges.Services.Contains(address) && address != ranges.Resolver && address != ranges.Api && address != ranges.Services.First;

    static Ipv4? AddressOf(ServiceSpec spec) => spec.HasAddress ? spec.Address : spec.StableAddress;

    bool MayKeep(Ipv4 address, ObjectName name) => IsForServices(address, Ranges) && addresses.IsFreeFor(address, name);

    static ReadOnlyMemory<byte> WithAssigned(ReadOnlyMemory<byte> annotations, Ipv4 address)
    {
        var others = JsonTexts.TryParse(annotations)!.Value.EnumerateObject().Where(one => !one.NameEquals(ServiceSpec.AssignedAnnotation));
        var buffer = new ArrayBufferWriter<byte>(annotations.Length + 64);
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString(ServiceSpec.AssignedAnnotation, address.ToString());
            foreach (var annotation in others) annotation.WriteTo(writer);
            writer.WriteEndObject();
        }
        return buffer.WrittenMemory;
    }

    Ipv4? AddressFor(ObjectName name, ServiceSpec? before)
    {
        if (before is not null && AddressOf(before) is { } had && MayKeep(had, name)) return had;
        var room = Ranges.Services.Size - Ranges.NamedServices - 1; // the last one is a broadcast address to some
        var first = (long)(StableHash.Of(name.ToString()) % (ulong)room);
        for (var i = 0L; i < room; i++)
        {
            var address = Ranges.Services[Ranges.NamedServices + (first + i) % room];
            if (addresses.IsFreeFor(address, name)) return address;
        }
        return null;
    }

    /// <summary>The ports as they were written, each with a node port; null when nothing is to be added.</summary>
    ReadOnlyMemory<byte>? WithNodePorts(ObjectName name, ServiceSpec spec, ReadOnlyMemory<byte> json, ServiceSpec? before)
    {
        var taken = new HashSet<ushort>(NodePortsOf(spec).Where(port => ports.IsFreeFor(port, name)));
        var items = JsonNode.Parse(json.Span)!.AsArray();
        var isChanged = false;
        foreach (var item in items)
        {
            if (item is not JsonObject port) continue;
            var has = (port["nodePort"] as JsonValue)?.TryGetValue<ushort>(out var named) == true ? named : default;
            if (has == 0 ? spec.DeclinesNodePorts : taken.Contains(has)) continue;
            if (NodePortFor(name, port, before, taken) is not { } free) continue;
            taken.Add(free);
            port["nodePort"] = JsonValue.Create((int)free);
            isChanged = true;
        }
        if (!isChanged) return null;
        var buffer = new ArrayBufferWriter<byte>(json.Length + 64);
        using (var writer = new Utf8JsonWriter(buffer)) items.WriteTo(writer);
        return buffer.WrittenMemory;
    }

    ushort? NodePortFor(ObjectName name, JsonObject port, ServiceSpec? before, HashSet<ushort> taken)
    {
        var number = port["port"]?.ToJsonString() ?? "";
        foreach (var had in before?.Ports ?? [])
            if (had.NodePort != 0 && had.Number.ToString(CultureInfo.InvariantCulture) == number && !taken.Contains(had.NodePort))
                return had.NodePort;
        var first = (int)(StableHash.Mix(StableHash.Of(name.ToString()), StableHash.Of(number)) % AddressPlan.NodePorts);
        for (var i = 0; i < AddressPlan.NodePorts; i++)
        {
            var free = (ushort)(AddressPlan.FirstNodePort + (first + i) % AddressPlan.NodePorts);
            if (!taken.Contains(free) && ports.IsFreeFor(free, name)) return free;
        }
        return null;
    }

    static Refused Invalid(string field, string message) => new(RefusedBecause.Invalid, $"{field}: {message}", field);
}
