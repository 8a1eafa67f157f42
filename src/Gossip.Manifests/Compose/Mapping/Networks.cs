using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>How services find each other, and who may call whom. A network is a pod label and a policy for its members.</summary>
/// <param name="admitsIngress">Whether the namespace's Ingresses reach their backends.</param>
sealed class Networks(Target target, bool admitsIngress)
{
    public const string LabelPrefix = "network.gossip.dev/";

    readonly Entry declared = target.Project.Root["networks"];
    readonly Diagnostics diagnostics = target.Diagnostics;
    readonly bool hasStackNames = SwarmTemplates.NamesStack(target.Project);

    public static IEnumerable<(string, string?)> LabelsOf(Service service) => service["networks"].Fields.Keys
        .Select(key => (LabelOf(service.Project.Root["networks"][key]), (string?)"true"));

    /// <summary>The networks on which the service's name resolves for other projects, and theirs for it.</summary>
    public static IEnumerable<string> SharedOf(Service service) => service["networks"].Fields.Keys
        .Where(key => IsShared(service.Project, key))
        .Select(key => Target.LabelOf(service.Project.Root["networks"][key]["name"].Text ?? ""));

    /// <summary>A network with a name of its own is shared with the projects that use that name.</summary>
    static bool IsShared(Project project, string key) => project.Root["networks"][key]["name"].Text != $"{project.Name}_{key}";

    static string LabelOf(Entry network) => LabelPrefix + Target.LabelOf(network["name"].Text ?? "");

    public bool IsInternal(Service service) => service["network_mode"].Text == "none"
        || service["networks"].Fields.Count > 0 && service["networks"].Fields.Keys.All(key => declared[key]["internal"].IsTrue);

    public void AddPolicies()
    {
        foreach (var (key, network) in declared.Fields)
        {
            if (network["driver"].Text is not (null or "bridge" or "overlay"))
                diagnostics.Error(network["driver"], "is not supported: remove it, or use network_mode: host for the machine's network");
            var members = Map(("matchLabels", Map((LabelOf(network), "true"), ("app.kubernetes.io/part-of", target.Application.Name))));
            AddPolicy($"network-{Target.LabelOf(key)}", network, members, Map(("from", List(Peer(key)))));
        }
    }

    /// <summary>Adds the Service through which every port can be reached, and the service's own policy.</summary>
    public void AddName(Service service, IReadOnlyList<PodPort> ports)
    {
        var owner = SharedPods.OwnerOf(service, target);
        var distinct = ports.DistinctBy(port => (port.Number, port.Protocol));
        var root = ObjectMeta.New("v1", "Service", service.Name).Set("spec", Map(
            ("clusterIP", "None"), ("selector", TextMap(owner.Labels)), ("publishNotReadyAddresses", true),
            ("ports", List(distinct.Select(port => port.ToServicePort(port.Number))))));
        if (string.Join(',', Aliases(service)) is { Length: > 0 } aliases) root.WithAnnotation(ServiceSpec.AliasesAnnotation, aliases);
        if (!owner.UsesHostNetwork && service.Deploy["endpoint_mode"].Text != "dnsrr")
            root.WithAnnotation(ServiceSpec.StableAnnotation, "true");
        target.Add(root, service.Entry);

        var mode = service["network_mode"];
        if (owner == service && mode.Text is not (null or "" or "host" or "none" or "bridge" or "default"))
            diagnostics.Error(mode, "must be host, none, bridge, or service:NAME with another service of this project");
        var open = List(ports.Where(port => port.IsPublic).DistinctBy(port => (port.Number, port.Last, port.Protocol))
            .Select(port => Map(("port", port.Number), ("endPort", port.Last), ("protocol", port.NamedProtocol))));
        if (IsInternal(service))
            AddPolicy($"service-{service.Name}", service.Entry, service.Selector(), null, Egress(service), isOffline: mode.Text == "none");
        else if (open is not null || mode.Text is "bridge" or "default")
            AddPolicy($"service-{service.Name}", service.Entry, service.Selector(), Map(("ports", open)));
    }

    JsonArray Egress(Service service)
    {
        if (service["networks"].Fields.Count == 0) return [];
        var dns = Map(
            ("namespaceSelector", Map(("matchLabels", Map(("kubernetes.io/metadata.name", "kube-system"))))),
            ("podSelector", Map(("matchLabels", Map(("k8s-app", "kube-dns"))))));
        return List(Map(("to", List(service["networks"].Fields.Keys.Select(Peer).Append(dns)))))!;
    }

    JsonObject? Peer(string key) => Map(
        ("podSelector", Map(("matchLabels", Map((LabelOf(declared[key]), "true"))))),
        ("namespaceSelector", IsShared(target.Project, key) ? new JsonObject() : null));

    /// <param name="egress">Null if calls to others are not restricted.</param>
    void AddPolicy(string name, Entry source, JsonObject? pods, JsonObject? ingress, JsonArray? egress = null, bool isOffline = false)
    {
        var spec = Map(
            ("podSelector", pods), ("policyTypes", TextList(egress is null ? ["Ingress"] : ["Ingress", "Egress"])),
            ("ingress", List(ingress)), ("egress", egress is [] ? null : egress));
        var policy = ObjectMeta.New("networking.k8s.io/v1", "NetworkPolicy", $"{target.Application.Name}-{name}").Set("spec", spec);
        if (isOffline) policy.WithAnnotation(Policy.OfflineKey, "true");
        else if (admitsIngress) policy.WithAnnotation(Policy.AdmitsIngressKey, "true");
        target.Add(policy, source);
    }

    IEnumerable<string> Aliases(Service service)
    {
        var links = from other in target.Services
                    from link in other["links"].Items
                    where link.Text!.StartsWith(service.Key, StringComparison.Ordinal)
                    let parts = link.Text!.Split(':', 2)
                    where parts[0] == service.Key
                    select link.AsText(parts[^1]);
        Entry[] names =
        [
            service.Entry.AsText(service.Key), service["container_name"].Or(service.Entry.AsText($"{target.Project.Name}-{service.Key}-1")),
            SwarmTemplates.IsTemplate(service["hostname"]) ? service.Entry.AsText(null) : service["hostname"],
            service.Entry.AsText(hasStackNames ? $"{target.Project.Name}_{service.Key}" : null),
            .. service["networks"].Fields.Values.SelectMany(network => network["aliases"].Items), .. links,
        ];
        var others = target.Services.Where(other => other.Key != service.Key).Select(other => other.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var name in names.Where(name => name.Text is { Length: > 0 }))
        {
            if (!name.Text!.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
                diagnostics.Error(name, "is not a host name: use letters, digits, '.', '_' and '-'");
            else if (others.Contains(name.Text!.ToLowerInvariant()))
                diagnostics.Warn(name, "does not lead here: another service has that name");
        }
        return names.Select(name => name.Text?.ToLowerInvariant() ?? "").Except(["", service.Name]);
    }
}
