using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Formats;
using Gossip.Ingress.Status;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>A port at which clients outside the cluster reach a service.</summary>
/// <param name="Addresses">Empty while no node has opened it.</param>
/// <param name="TargetPort">The container's port, as a number or a name.</param>
sealed record PublishedPort(string[] Addresses, int Port, string TargetPort, string Protocol);

/// <summary>Finds the load balancers, node ports, external addresses, host ports and Ingresses that lead to a workload.</summary>
/// <param name="sites">What the node says about the Ingresses that Gossip serves.</param>
sealed class PublishedAddresses(JsonObject[] services, JsonObject[] ingresses, SiteStatus[] sites)
{
    readonly ILookup<string, JsonObject> servicesIn = services.ToLookup(NamespaceOf), ingressesIn = ingresses.ToLookup(NamespaceOf);
    readonly ILookup<(string, string), SiteStatus> sitesOf = sites.ToLookup(site => (site.Namespace, site.Service));

    public PublishedPort[] PortsOf(Workload workload, Replica[] pods)
    {
        string[] nodes = [.. pods.Where(pod => !pod.HasEnded).Select(pod => pod.Pod.Below("status", "hostIP").AsText())
            .Where(address => address.Length > 0).Distinct().Order(StringComparer.Ordinal)];
        // A node port is open on every node, also while there is no pod.
        string[] open = workload.IsAsleep ? ["0.0.0.0"] : nodes;
        return [.. ServicesOf(workload).SelectMany(service => PortsOf(service, open)).Concat(HostPortsOf(workload, nodes))
            .DistinctBy(port => $"{port.Port}/{port.Protocol} {string.Join(' ', port.Addresses)}").OrderBy(port => port.Port)];
    }

    public string[] UrlsOf(Workload workload)
    {
        var names = ServicesOf(workload).Select(Workload.NameOf).ToHashSet();
        var urls = from ingress in ingressesIn[workload.Namespace]
                   from rule in Replica.Objects(ingress.Below("spec", "rules"))
                   from path in Replica.Objects(rule.Below("http", "paths"))
                   where names.Contains(path.Below("backend", "service", "name").AsText())
                   let host = rule["host"].AsText() is { Length: > 0 } named ? named : BalancersOf(ingress).FirstOrDefault("*")
                   let isSecure = Replica.Objects(ingress.Below("spec", "tls")).Any(tls => Texts(tls["hosts"]).Contains(host))
                       && !SitesOf(workload).Any(site => site.Url.StartsWith($"http://{host}/", StringComparison.Ordinal))
                   select $"{(isSecure ? "https" : "http")}://{host}{path["path"].AsText()}";
        return [.. urls.Distinct()];
    }

    public IEnumerable<SiteStatus> SitesOf(Workload workload) => sites.Length == 0
        ? []
        : ServicesOf(workload).SelectMany(service => sitesOf[(workload.Namespace, Workload.NameOf(service))]);

    IEnumerable<JsonObject> ServicesOf(Workload workload) => servicesIn[workload.Namespace].Where(service =>
        service.Below("spec", "selector") is JsonObject { Count: > 0 } selector
        && selector.All(pair => workload.Template.Below("metadata", "labels", pair.Key)?.ToString() == pair.Value.AsText()));

    /// <param name="nodes">Those of the pods. A node port is open on the other nodes too.</param>
    static IEnumerable<PublishedPort> PortsOf(JsonObject service, string[] nodes)
    {
        var type = service.Below("spec", "type").AsText();
        string[] addresses = [.. Texts(service.Below("spec", "externalIPs")).Concat(BalancersOf(service)).Distinct()];
        if (service.Annotation(ServiceSpec.PublishedAnnotation) == ServiceSpec.Loopback) addresses = ["127.0.0.1", .. addresses];
        foreach (var port in Replica.Objects(service.Below("spec", "ports")))
        {
            var target = (port["targetPort"] ?? port["port"])?.ToString() ?? "";
            if (type == "LoadBalancer" || addresses.Length > 0)
                yield return new(addresses, Replica.Number(port["port"], 0), target, ProtocolOf(port));
            if (type == "NodePort") yield return new(nodes, Replica.Number(port["nodePort"], 0), target, ProtocolOf(port));
        }
    }

    static IEnumerable<PublishedPort> HostPortsOf(Workload workload, string[] nodes) =>
        from container in Replica.Objects(workload.Template.Below("spec", "containers"))
        from port in Replica.Objects(container["ports"])
        let isOnHost = workload.Template.Below("spec", "hostNetwork")?.ToString() == "true"
        let number = Replica.Number(port[isOnHost ? "containerPort" : "hostPort"], 0)
        where number > 0
        let addresses = port["hostIP"].AsText() is not ("" or "0.0.0.0") and var only ? [only] : nodes
        select new PublishedPort(addresses, number, $"{port["containerPort"]}", ProtocolOf(port));

    static IEnumerable<string> BalancersOf(JsonObject root) =>
        Replica.Objects(root.Below("status", "loadBalancer", "ingress")).Select(entry => (entry["ip"] ?? entry["hostname"]).AsText());

    static IEnumerable<string> Texts(JsonNode? list) => (list as JsonArray ?? []).Select(item => item.AsText());

    static string ProtocolOf(JsonObject port) => port["protocol"].AsText() is { Length: > 0 } protocol ? protocol : "TCP";

    static string NamespaceOf(JsonObject root) => root.Below("metadata", "namespace").AsText();
}
