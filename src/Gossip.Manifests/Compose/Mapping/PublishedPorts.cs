using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A port of a service's container.</summary>
/// <param name="IsPublic">It may be called from anywhere, whatever networks the service is on.</param>
sealed record PodPort(int Number, string Protocol, bool IsPublic = false, int? HostPort = null, string? HostIp = null)
{
    /// <summary>The end of the range that starts here; null for a single port.</summary>
    public int? Last { get; init; }

    /// <summary>An Ingress of the project leads to it.</summary>
    public bool IsOfSite { get; init; }

    public string? NamedProtocol => Protocol == "tcp" ? null : Protocol.ToUpperInvariant();

    public JsonObject? ToContainerPort() =>
        Map(("containerPort", Number), ("protocol", NamedProtocol), ("hostPort", HostPort), ("hostIP", HostIp));

    public JsonObject ToServicePort(int port) =>
        Map(("name", $"{Protocol}-{port}"), ("port", port), ("targetPort", port == Number ? null : Number), ("protocol", NamedProtocol))!;
}

/// <summary>Opens each of <c>ports</c> on every node where that is possible and meant, and otherwise on the pod's node.</summary>
sealed class PublishedPorts(Target target)
{
    /// <summary>No LoadBalancer gets these.</summary>
    static readonly int[] Reserved = [22, 4789, 7371, 7373, 51820];

    readonly Dictionary<(int Port, string Protocol), Service> owners = [];
    readonly Diagnostics diagnostics = target.Diagnostics;

    /// <summary>The Service that a port is in.</summary>
    sealed record Front(string Suffix, string? Type, string? Address = null);

    static readonly Front Balanced = new("published", "LoadBalancer"), NodePort = new("nodeport", "NodePort");
    static readonly Front Loopback = new("loopback", null);

    /// <returns>The container's ports.</returns>
    public IReadOnlyList<PodPort> Publish(Service service, bool isInternal, IEnumerable<int> sitePorts)
    {
        var written = service["ports"].Items;
        if (written.Count > 0 && (service.UsesHostNetwork || isInternal))
        {
            diagnostics.Warn(service["ports"], isInternal
                ? "has no effect: the service is on no network that reaches the outside"
                : "has no effect with network_mode: host");
            written = [];
        }
        // Ports are listed one by one where they fit. Another form would change the objects of applied projects.
        if (written.Sum(entry => RangeOf(entry)?.Count ?? 1) <= ComposeLimits.PortsPerService) written = [.. written.SelectMany(OneByOne)];
        if (written.Count > ComposeLimits.PortsPerService)
            diagnostics.Error(service["ports"], $"has more than {ComposeLimits.PortsPerService} ports: use network_mode: host");
        List<(Front Front, JsonObject Port)> fronts = [];
        List<PodPort> ports = [];
        foreach (var entry in written.Take(ComposeLimits.PortsPerService))
            if (RangeOf(entry) is { } range)
                ports.AddRange(OpenRange(entry, range.First, range.First + range.Count - 1, service, fronts));
            else if (Open(entry, service, fronts) is { } port) ports.Add(port);
        foreach (var front in fronts.GroupBy(each => each.Front, each => each.Port))
        {
            var spec = Map(
                ("type", front.Key.Type), ("externalIPs", List(front.Key.Address)), ("selector", TextMap(service.Labels)),
                ("ports", List(front.DistinctBy(port => port["name"]!.ToString()))));
            var root = ObjectMeta.New("v1", "Service", $"{service.Name}-{front.Key.Suffix}").Set("spec", spec)
                .WithAnnotation(ServiceSpec.PublishedAnnotation, front.Key == Loopback ? ServiceSpec.Loopback : "true");
            var ranges = ports.Where(port => port.Last is not null).Select(port => $"{port.Number}-{port.Last}/{port.Protocol}");
            if (front.Key == Balanced && ranges.Any()) root.WithAnnotation(ServiceSpec.PortRangesAnnotation, string.Join(',', ranges));
            target.Add(root, service["ports"]);
        }
        var ofSites = service.UsesHostNetwork ? [] : sitePorts.Select(number => new PodPort(number, "tcp") { IsOfSite = true });
        var exposed = ofSites.Concat(Exposed(service))
            .ExceptBy(ports.Select(port => (port.Number, port.Protocol)), port => (port.Number, port.Protocol));
        return [.. ports.Distinct().Concat(exposed).Take(ComposeLimits.PortsPerService)];
    }

    static (int First, int Count)? RangeOf(Entry entry) =>
        Scalars.PortRange(entry["target"].Text ?? "") is { First: > 0, Count: > 1 } range ? range : null;

    static IEnumerable<Entry> OneByOne(Entry entry) =>
        RangeOf(entry) is { } range && Scalars.PortRange(entry["published"].Text ?? "")?.First == range.First
            ? Enumerable.Range(range.First, range.Count).Select(port => entry.AsText(Scalars.Format(port)))
                .Select(port => entry.With("target", port).With("published", port))
            : [entry];

    /// <summary>Opens the parts of a long range between the ports that no LoadBalancer gets.</summary>
    IEnumerable<PodPort> OpenRange(Entry entry, int first, int last, Service service, List<(Front, JsonObject)> fronts)
    {
        var protocol = entry["protocol"].Text!;
        if (Scalars.PortRange(entry["published"].Text ?? "")?.First != first || entry["mode"].Text == "host"
            || entry["host_ip"].Text is not (null or "0.0.0.0") || protocol == "sctp")
        {
            Fail(entry, "has a range as its target: write it as \"10000-20000:10000-20000/udp\"");
            yield break;
        }
        var all = Enumerable.Range(first, last - first + 1).ToArray();
        var free = Array.FindAll(all, port => !Reserved.Contains(port) && !LoadBalancers.IsNodePort(port));
        if (!free.All(port => TryOwn(entry, port, service))) yield break;
        // Node ports have no ranges, and are listed one by one.
        var nodePorts = Array.FindAll(all, LoadBalancers.IsNodePort) is { Length: <= ComposeLimits.PortsPerService } few ? few : [];
        foreach (var port in nodePorts.Select(number => new PodPort(number, protocol, IsPublic: true)))
        {
            fronts.Add((NodePort, port.ToServicePort(port.Number).Set("nodePort", port.Number)));
            yield return port;
        }
        if (all.Except(free).Except(nodePorts).ToArray() is [var lowest, ..] left)
            diagnostics.Warn(entry, $"leaves out {left.Length} of its ports, from {lowest}, which the nodes need: choose another range");
        foreach (var part in free.Index().GroupBy(each => each.Item - each.Index, each => each.Item))
        {
            var port = new PodPort(part.First(), protocol, IsPublic: true) { Last = part.Count() > 1 ? part.Last() : null };
            fronts.Add((Balanced, port.ToServicePort(port.Number)));
            yield return port;
        }
    }

    bool TryOwn(Entry entry, int port, Service service)
    {
        var key = (port, entry["protocol"].Text!);
        if (owners.TryAdd(key, service) || owners[key].Key == service.Key) return true;
        Fail(entry, $"publishes port {port}, and so does the service '{owners[key].Key}': change one");
        return false;
    }

    PodPort? Open(Entry entry, Service service, List<(Front, JsonObject)> fronts)
    {
        var range = entry["published"].Text is { Length: > 0 } text ? Scalars.PortRange(text) : (0, 1);
        var address = IPAddress.Any;
        if (Scalars.PortRange(entry["target"].Text ?? "") is not { First: > 0 } inner || range is null)
            return Fail(entry, "needs ports from 1 to 65535");
        if (entry["host_ip"].Text is { Length: > 0 } ip && !IPAddress.TryParse(ip, out address))
            return Fail(entry["host_ip"], $"has '{ip}' where an IP address belongs");
        var (port, published) = (new PodPort(inner.First, entry["protocol"].Text!, IsPublic: true), range.Value.First);
        var isAnywhere = address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
        var isLocal = IPAddress.IsLoopback(address);
        var hostPort = published == 0 ? port.Number : published;
        var maySleep = new IdleLabel(service, target).Timeout is not null;
        // A host port could not wake the service, so the nodes listen in its place.
        if (maySleep && address.Equals(IPAddress.Loopback) && port.Protocol == "tcp" && entry["mode"].Text != "host"
            && !Reserved.Contains(hostPort) && !LoadBalancers.IsNodePort(hostPort))
        {
            if (!TryOwn(entry, hostPort, service)) return null;
            fronts.Add((Loopback, port.ToServicePort(hostPort)));
            return port with { IsPublic = false };
        }
        if (entry["mode"].Text == "host" || isLocal || Reserved.Contains(published)
            || !isAnywhere && address.AddressFamily != AddressFamily.InterNetwork)
        {
            if (maySleep)
                diagnostics.Warn(entry, "keeps the service awake, because a port of the pod's node could not wake it: "
                    + "use the form \"8000:80\" or \"127.0.0.1:8000:80\", with a port that the nodes do not need");
            else if (entry["mode"].Text != "host")
                diagnostics.Warn(entry, isAnywhere
                    ? $"answers only on the pod's node, since machines may need port {published}: publish another to have it on all"
                    : !isLocal && address.AddressFamily == AddressFamily.InterNetwork
                    ? $"answers only if {address} is the pod's node's own: for port {published} of a floating address, "
                        + "write a LoadBalancer Service with loadBalancerIP"
                    : $"answers only at {address} of the pod's node: use kubectl port-forward from elsewhere");
            return port with { IsPublic = !isLocal, HostPort = hostPort, HostIp = isAnywhere ? null : $"{address}" };
        }
        if (isAnywhere && published != 0 && !TryOwn(entry, published, service)) return null;
        var isNodePort = LoadBalancers.IsNodePort(published);
        var front = !isAnywhere ? new Front($"at-{ObjectMeta.HashOf($"{address}")[..6]}", null, $"{address}")
            : published == 0 || isNodePort ? NodePort
            : Balanced;
        fronts.Add((front, port.ToServicePort(published == 0 ? port.Number : published)
            .Set("nodePort", isAnywhere && isNodePort ? published : null).Set("appProtocol", entry["app_protocol"].Text)));
        return port;
    }

    /// <summary>These only document the service: others can call any port.</summary>
    IEnumerable<PodPort> Exposed(Service service)
    {
        foreach (var item in service["expose"].Items)
        {
            var parts = item.Text!.ToLowerInvariant().Split('/', 2);
            if (Scalars.PortRange(parts[0]) is not { First: > 0 } range || parts is [_, not ("tcp" or "udp" or "sctp")])
                Fail(item, "is not a port: write 80, 8000-8009 or 53/udp");
            else if (range.Count == 1 && !service.UsesHostNetwork)
                yield return new PodPort(range.First, parts.ElementAtOrDefault(1) ?? "tcp");
        }
    }

    PodPort? Fail(Entry at, string message)
    {
        diagnostics.Error(at, message);
        return null;
    }
}
