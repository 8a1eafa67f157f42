using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Metrics;
using Gossip.Node.Draining;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Nodes: what each says of itself, overlaid with the operator's settings.</summary>
sealed class NodeKind : ServedKind
{
    /// <summary>Each warning is a header of about 200 bytes, and proxies often limit all headers to 8 kB.</summary>
    const int PinnedPodsNamed = 20;

    public static readonly NodeKind Instance = new()
    {
        Kind = "Node",
        Plural = "nodes",
        Singular = "node",
        ShortName = "no",
        Namespaced = false,
        Model = typeof(V1Node),
    };

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = [new("spec.unschedulable", Default: "false")];

    public override IReadOnlyList<Subresource> Subresources { get; } =
        [NodeProxy.Subresource, new Api.NodeStatusWrites().SubresourceOf("Node")];

    public override string? NameProblem(string name) => Names.Label(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new TaintsRule()];

    /// <summary>A member is there without an object; the operator may still say something of it.</summary>
    public override bool TakesSettings => true;

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"node {name} is running, and would rejoin at once: run 'gossip leave' on it, or stop it first. "
        + "A node that has just failed can be deleted in a few seconds";

    public override bool DeletesDerived => true;

    public static bool IsRunning(string name, ClusterIndex cluster) =>
        cluster.View.Nodes.Any(node => node.Member.Name == name && node.Member.IsLive);

    /// <summary>A drain begins with a cordon, so this warning reaches the user before any pod is evicted.</summary>
    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster)
    {
        var name = present.Below("metadata", "name").AsText();
        return wanted.Below("spec", "unschedulable")?.GetValueKind() == System.Text.Json.JsonValueKind.True
            ? cluster.Pods.Where(pod => !pod.HasEnded && pod.NodeName == name && VolumeTies.KeepOnNode(pod, cluster))
                .Take(PinnedPodsNamed).Select(CannotMove)
                .Concat(NodeSleepers.Warnings(name, cluster).Take(PinnedPodsNamed)).Concat(RelayWarnings(name, cluster))
            : [];
    }

    static IEnumerable<string> RelayWarnings(string node, ClusterView cluster)
    {
        if (new Core.Network.RelayMap(cluster).FindPairJoinedOnlyBy(node) is var (one, other))
            yield return $"nodes {one} and {other} reach each other only through node {node}, and are cut apart while it is off";
    }

    public static string CannotMove(PodView pod) =>
        $"pod {pod.Namespace}/{pod.Name} has a volume on node {pod.NodeName} and cannot move: "
        + "if it is evicted, it stays down until the node is uncordoned, or the volume is moved (see 'gossip volume --help')";

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Status", (node, _) => StatusOf(node)),
        new("Roles", (node, _) => RolesOf(node)),
        Column.OfAge,
        new("Version", (node, _) => Info(node, "kubeletVersion")),
        new("Internal-IP", (node, _) => Cells.OrNone(Address(node, "InternalIP")), Wide: true),
        new("External-IP", (node, _) => Cells.OrNone(Address(node, "ExternalIP")), Wide: true),
        new("OS-Image", (node, _) => Info(node, "osImage"), Wide: true),
        new("Kernel-Version", (node, _) => Info(node, "kernelVersion"), Wide: true),
        new("Container-Runtime", (node, _) => Info(node, "containerRuntimeVersion"), Wide: true),
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        cluster.View.Nodes.FirstOrDefault(node => node.Member.Name == name.Name) is { } member
            ? new Entry(name, () => Show(member, cluster))
            : base.Find(name, cluster);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => null;

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored)
    {
        var members = cluster.View.Nodes.Select(node => node.Member.Name).ToHashSet(StringComparer.Ordinal);
        return cluster.View.Nodes.Select(node => new Entry(Name("", node.Member.Name), () => Show(node, cluster)))
            .Concat(stored.Where(entry => !members.Contains(entry.Name.Name)));
    }

    public static string IpOf(NodeView node)
    {
        var text = node.Member.Address.ToString();
        return text[..text.LastIndexOf(':')].Trim('[', ']');
    }

    /// <summary>The release is build metadata, so clients can parse it.</summary>
    public static string VersionOf(NodeView node) => $"{Api.Discovery.Version}.{node.Member.Release}";

    /// <summary>In milliseconds. A boot is the second it began, unless the clock ran backwards since.</summary>
    public static long? CreatedAt(NodeView node, ClusterIndex cluster) =>
        (long)Math.Min(node.Member.Incarnation.Boot, long.MaxValue / 2000) * 1000 is > 0 and var boot
        && boot <= cluster.View.At.UnixMilliseconds + 86_400_000 ? boot : null;

    /// <summary>Labels and taints that the node gives itself are no settings of the operator's.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        var name = root.Below("metadata", "name").AsText();
        if (cluster.View.Nodes.FirstOrDefault(node => node.Member.Name == name) is not { } node) return false;
        if (root.Below("metadata", "labels") is JsonObject labels)
        {
            var settings = node.Settings?[Fields.Labels] is { } json
                ? JsonNode.Parse(json.Span).AsTexts().Select(pair => pair.Key).ToHashSet(StringComparer.Ordinal)
                : [];
            foreach (var (key, value) in node.Labels)
                if (labels[key].AsText() == value && !settings.Contains(key)) labels.Remove(key);
            if (labels.Count == 0) ((JsonObject)root["metadata"]!).Remove("labels");
        }
        if (root["spec"] is not JsonObject spec) return true;
        if (spec["taints"] is JsonArray taints)
        {
            var own = node.Member.Card.Taints.Select(TaintReader.ToJson).ToArray();
            for (var i = taints.Count - 1; i >= 0; i--)
                if (own.Any(taint => JsonNode.DeepEquals(taint, taints[i]))) taints.RemoveAt(i);
            if (taints.Count == 0) spec.Remove("taints");
        }
        if (spec.Count == 0) root.Remove("spec");
        return true;
    }

    /// <summary>Settings for a node that nobody has heard of yet.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        root["status"] = new JsonObject
        {
            ["conditions"] = new JsonArray(
                NodeConditions.ToJson(NodeConditions.Ready("Unknown", "NodeStatusNeverUpdated", "no node with this name has joined"))),
        };
        return root;
    }

    JsonObject Show(NodeView node, ClusterIndex cluster)
    {
        var card = node.Member.Card;
        var root = node.Settings is { } held ? ManifestMapper.ToJson(held) : ManifestMapper.ToJson(Name("", card.Name), ApiVersion, []);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["uid"] = StableHash.GuidText(0, card.Id.Value);
        metadata["resourceVersion"] = ShownObject.Text(node.Version);
        if (CreatedAt(node, cluster) is { } boot) metadata["creationTimestamp"] = ShownTime.Of(boot);
        metadata["labels"] = new JsonObject(node.Labels.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        if (root["spec"] is not JsonObject spec) root["spec"] = spec = [];
        if (node.Taints.Length > 0) spec["taints"] = new JsonArray([.. node.Taints.Select(TaintReader.ToJson)]);
        var machine = ReportedConditions.MachineOf(card.Name, cluster.View);
        root["status"] = new JsonObject
        {
            ["capacity"] = AmountsOf(node.Allocatable),
            ["allocatable"] = AmountsOf(node.Allocatable),
            ["conditions"] = NodeConditions.Of(node, cluster),
            ["addresses"] = new JsonArray(
                new JsonObject { ["type"] = "InternalIP", ["address"] = IpOf(node) },
                new JsonObject { ["type"] = "Hostname", ["address"] = card.Name }),
            ["nodeInfo"] = new JsonObject
            {
                ["machineID"] = "",
                ["systemUUID"] = "",
                ["bootID"] = node.Member.Incarnation.ToString(),
                ["kernelVersion"] = machine?.Kernel ?? "",
                ["osImage"] = machine?.OsImage ?? "",
                ["containerRuntimeVersion"] = string.Join(",", card.Runtimes),
                ["kubeletVersion"] = VersionOf(node),
                ["kubeProxyVersion"] = "",
                ["operatingSystem"] = node.Labels[NodeBook.OsLabel] ?? "",
                ["architecture"] = node.Labels[NodeBook.ArchLabel] ?? "",
            },
        };
        // Prometheus scrapes a node at its address and this port. An API that listens elsewhere, as on loopback, is not there.
        if (Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var api) && api.IdnHost == IpOf(node))
            root["status"]!["daemonEndpoints"] = new JsonObject { ["kubeletEndpoint"] = new JsonObject { ["Port"] = api.Port } };
        return root;
    }

    public static JsonObject AmountsOf(in Resources resources)
    {
        var amounts = new JsonObject
        {
            ["cpu"] = resources.Cpu.Value % 1000 == 0 ? Number(resources.Cpu.Value / 1000) : $"{Number(resources.Cpu.Value)}m",
            ["memory"] = Amounts.OfBytes(resources.Memory.Value),
            ["ephemeral-storage"] = Amounts.OfBytes(resources.Disk.Value),
            ["pods"] = Number(resources.Pods),
        };
        if (!resources.Extended.IsDefault)
            foreach (var extended in resources.Extended) amounts[extended.Name] = Number(extended.Count);
        foreach (var group in resources.Devices.Groups) amounts[$"gossip.dev/{group.Kind}"] = Number(resources.Devices.CountOf(group.Kind));
        return amounts;
    }

    static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    static string StatusOf(JsonObject node)
    {
        var ready = (node.Below("status", "conditions") as JsonArray)?.FirstOrDefault(one => one.Below("type").AsText() == "Ready");
        var status = ready.Below("status").AsText() == "True" ? "Ready" : "NotReady";
        var isCordoned = node.Below("spec", "unschedulable") is JsonValue cordoned && cordoned.TryGetValue<bool>(out var yes) && yes;

        // A node's own cordon is not in its spec, because 'kubectl cordon' would then write nothing.
        var hasCordonedItself = node.Below("metadata", "labels", Core.Membership.CardEdits.CordonLabel) is not null;
        return isCordoned || hasCordonedItself ? $"{status},SchedulingDisabled" : status;
    }

    static string RolesOf(JsonObject node)
    {
        const string prefix = "node-role.kubernetes.io/";
        return Cells.OrNone(string.Join(",", node.Below("metadata", "labels").AsTexts().Select(pair => pair.Key)
            .Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Select(key => key[prefix.Length..])));
    }

    static string Info(JsonObject node, string field) =>
        node.Below("status", "nodeInfo", field).AsText() is { Length: > 0 } text ? text : "<unknown>";

    static string Address(JsonObject node, string type)
    {
        var addresses = node.Below("status", "addresses") as JsonArray;
        return addresses?.FirstOrDefault(one => one.Below("type").AsText() == type).Below("address").AsText() ?? "";
    }
}
