using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Calls;

namespace Gossip.Ingress.Routing;

/// <summary>The servers behind a port of a Service.</summary>
sealed record Backend(ImmutableArray<Destination> Servers, string AppProtocol = "")
{
    /// <summary>Why it has none.</summary>
    public string Problem { get; init; } = "";

    /// <summary>It has no ready pod, which may change soon.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Set if the servers are outside the cluster: their DNS name and port.</summary>
    public DnsEndPoint? External { get; init; }

    /// <summary>The Service that selects the servers, after any ExternalNames.</summary>
    public ObjectName? Service { get; init; }

    /// <summary>Set if the Service may sleep: finds its servers in another view.</summary>
    public Func<Backends, Backend>? FindAgain { get; init; }

    /// <summary>The called port of a Service that may sleep.</summary>
    public ushort Port { get; init; }

    /// <summary>It has servers, or gets some when it is called.</summary>
    public bool CanServe => !Servers.IsEmpty || FindAgain is not null;

    public static Backend None(string problem) => new([]) { Problem = problem };
}

/// <summary>Finds the servers of Services in one view of the cluster, each when it is first needed. Thread-safe.</summary>
sealed class Backends(ClusterView view, TargetGuard guard)
{
    /// <summary>A longer chain of ExternalNames is taken for a loop.</summary>
    const int MaxAliases = 8;

    readonly ConcurrentDictionary<ServiceRef, Backend> found = [];

    public TargetGuard Guard => guard;

    public ValueTask<Backend> OfAsync(ServiceRef service, CancellationToken cancel) => ResolveAsync(Cached(service), cancel);

    Backend Cached(ServiceRef service) =>
        found.GetOrAdd(service, wanted => Checked(Find(wanted, MaxAliases, wanted.Namespace), wanted.Namespace));

    /// <summary>For the host of a URL: a Service's DNS name, or a name outside the cluster.</summary>
    public ValueTask<Backend> OfAsync(string host, int port, CancellationToken cancel) =>
        ResolveAsync(Checked(Named(host, port, MaxAliases, from: ""), from: ""), cancel);

    /// <summary>Only the servers that the node may call for a user.</summary>
    /// <param name="from">The namespace of the Ingress whose backend this is; empty for any other call.</param>
    Backend Checked(Backend backend, string from)
    {
        if (backend.Servers.IsEmpty) return backend;
        return backend.Servers.RemoveAll(server => guard.Objection((IPEndPoint)server.At, from) is not null) is [_, ..] allowed
            ? backend with { Servers = allowed }
            : Backend.None(guard.Objection((IPEndPoint)backend.Servers[0].At, from)!);
    }

    /// <summary>
    /// The node makes these connections. So, as with endpoints that users write, no name may lead to what only the machine itself can
    /// reach: its loopback ports and the link-local metadata services.
    /// </summary>
    async ValueTask<Backend> ResolveAsync(Backend backend, CancellationToken cancel)
    {
        if (backend.External is not { } name) return backend;
        try
        {
            var addresses = IPAddress.TryParse(name.Host, out var literal) ? [literal] : await Dns.GetHostAddressesAsync(name.Host, cancel);
            ImmutableArray<Destination> servers =
            [
                .. addresses.Select(address => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).Where(IsElsewhere)
                    .Select(address => new Destination(new IPEndPoint(address, name.Port)) { Key = StableHash.Of(address.ToString()) }),
            ];
            return servers.IsEmpty
                ? Backend.None($"{name.Host} has only loopback or link-local addresses")
                : Checked(backend with { Servers = servers }, from: "");
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            return Backend.None($"{name.Host} does not resolve");
        }
    }

    static bool IsElsewhere(IPAddress address) => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal
        && !address.Equals(IPAddress.IPv6Any) && address.GetAddressBytes() is not ([0, _, _, _] or [169, 254, _, _]);

    Backend Named(string host, int port, int aliases, string from)
    {
        var name = host.TrimEnd('.').ToLowerInvariant();
        if (name.EndsWith($".svc.{AddressPlan.Domain}", StringComparison.Ordinal)) name = name[..^(AddressPlan.Domain.Length + 1)];
        return name.Split('.') switch
        {
            [var service, var @namespace, "svc"] => Find(new ServiceRef(@namespace, service, Port: port), aliases, from),
            [var pod, var service, var @namespace, "svc"] => Find(new ServiceRef(@namespace, service, Port: port), aliases, from, pod),
            _ => new Backend([]) { External = new DnsEndPoint(name.Length > 0 ? name : ".", port) },
        };
    }

    /// <param name="hostname">Of the one pod that is meant; null for all.</param>
    Backend Find(ServiceRef wanted, int aliases, string from, string? hostname = null)
    {
        if (wanted.Name.Length == 0) return Backend.None("its backend is a resource, and Gossip serves only Services");
        var name = new ObjectName(ServiceKind.Kind, wanted.Namespace, wanted.Name);
        if (view.ObjectIndex.Find(name) is not { } service) return Backend.None($"the service {wanted} does not exist");
        var spec = ServiceSpec.Of(service);
        var port = spec.Ports.FirstOrDefault(one => one.Protocol == PortProtocol.Tcp
            && (wanted.PortName.Length > 0 ? one.Name == wanted.PortName : wanted.Port == 0 || one.Number == wanted.Port));
        // These need not list their ports.
        if (port.Number == 0 && wanted.Port is > 0 and <= ushort.MaxValue && (!spec.HasAddress || hostname is not null))
            port = new ServicePort("", PortProtocol.Tcp, (ushort)wanted.Port, "", 0);
        if (port.Number == 0) return Backend.None($"the service {wanted} has no such TCP port");
        var protocol = AppProtocolOf(service, port);
        if (spec.Type == ServiceType.ExternalName)
        {
            if (aliases == 0) return Backend.None($"the service {wanted} is part of a loop of ExternalNames");
            var target = ushort.TryParse(port.Target, CultureInfo.InvariantCulture, out var number) && number > 0 ? number : port.Number;
            var aliased = Named(spec.Alias, target, aliases - 1, from);
            return protocol.Length > 0 ? aliased with { AppProtocol = protocol } : aliased;
        }
        var endpoints = ServiceEndpoint.Awake(name, view, ServiceEndpoint.Of(name, spec, view, GivenEndpoints.Of(name, view)));
        var backend = OfEndpoints(wanted, spec, port, protocol, endpoints.Where(one => hostname is null || one.Hostname == hostname));
        if (!view.Sleepers.MaySleep(name)) return backend with { Service = name };
        if (backend.Servers.IsEmpty && guard.ObjectionToWaking(name, port.Number, from) is { } objection)
            return Backend.None(objection);
        return backend with
        {
            Service = name,
            Port = port.Number,
            FindAgain = later => hostname is null && from == wanted.Namespace
                ? later.Cached(wanted)
                : later.Checked(later.Find(wanted, aliases, from, hostname), from),
        };
    }

    Backend OfEndpoints(ServiceRef wanted, ServiceSpec spec, ServicePort port, string protocol, IEnumerable<ServiceEndpoint> endpoints)
    {
        ServiceEndpoint[] listening = [.. endpoints.Where(one => one.On(port) != 0)];
        // A Compose service lists its unready pods too, and a visitor must not get one while another is healthy.
        var usable = spec.HasStableAddress ? ServiceEndpoint.Healthiest(listening) : ServiceEndpoint.Usable(listening);
        if (usable.Length == 0)
            return Backend.None($"no pod behind the service {wanted} is ready") with { AppProtocol = protocol, IsStarting = true };
        var servers = Destination.Of(usable, spec, port, view);
        return new Backend(servers.RemoveAll(server => server.IsSuspect) is [_, ..] sure ? sure : servers, protocol);
    }

    static string AppProtocolOf(ObjectView service, ServicePort port) =>
        (service[ServiceSpec.PortsField] is { } json ? JsonNode.Parse(json.Span) as JsonArray ?? [] : [])
        .FirstOrDefault(one => one.Below("name").AsText() == port.Name).Below("appProtocol").AsText();
}
