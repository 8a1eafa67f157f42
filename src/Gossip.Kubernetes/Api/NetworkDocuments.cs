using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Api;

/// <summary>What the <c>gossip</c> tool shows of the network.</summary>
static class NetworkDocuments
{
    /// <summary><c>GET /gossip/v1/network</c>: who gives which addresses to pods, and who is behind each service and why.</summary>
    public static JsonObject Network(ClusterView view)
    {
        var report = NetworkReport.Of(view);
        var ranges = RangesRecord.Of(view)?.Ranges;
        var own = view.Nodes.Where(node => node.Member.Id == view.Self).Select(node => NetworkStatusJson.Of(node, view)).FirstOrDefault();
        return new JsonObject
        {
            ["tunnelPort"] = (int)(own?.Port ?? NetworkStatus.DefaultPort),
            ["podRange"] = ranges?.Pods.ToString(),
            ["serviceRange"] = ranges?.Services.ToString(),
            ["ranges"] = new JsonArray([.. report.Ranges.Select(range => (JsonNode)new JsonObject
            {
                ["node"] = range.Node, ["range"] = range.Range, ["address"] = range.Via, ["encrypted"] = range.IsEncrypted,
                ["state"] = range.State,
                ["path"] = range.Path is not { } path ? null : new JsonObject
                {
                    ["kind"] = NetworkStatusJson.NameOf(path.Kind),
                    ["endpoint"] = path.Endpoint,
                    ["relay"] = path.Relay,
                    ["mtu"] = path.Mtu,
                    ["down"] = path.IsDown,
                },
            })]),
            ["problems"] = new JsonArray([.. NetworkReport.PathProblems(view).Select(one => (JsonNode)new JsonObject
            {
                ["node"] = one.Node,
                ["peer"] = one.Path.Peer,
                ["down"] = one.Path.IsDown,
                ["problem"] = one.Path.Problem,
                ["remedy"] = one.Path.Remedy,
            })]),
            ["services"] = new JsonArray([.. report.Services.Select(service => (JsonNode)new JsonObject
            {
                ["namespace"] = service.Namespace,
                ["name"] = service.Name,
                ["type"] = service.Type,
                ["address"] = service.Address,
                ["asleep"] = SleepStatus.IsServiceAsleep(Kinds.ServiceKind.Instance.Name(service.Namespace, service.Name), view),
                ["ports"] = new JsonArray([.. service.Ports.Select(port => (JsonNode)port)]),
                ["endpoints"] = new JsonArray([.. service.Endpoints.Select(one => (JsonNode)new JsonObject
                {
                    ["pod"] = one.Pod, ["node"] = one.Node, ["address"] = one.Address, ["takesCalls"] = one.TakesCalls, ["why"] = one.Why,
                })]),
            })]),
        };
    }

    /// <summary><c>GET /gossip/v1/network/check</c>: what each node finds when it tries the network.</summary>
    public static JsonObject Check(ImmutableArray<(string Node, ImmutableArray<NetworkFinding> Findings)> found) => new()
    {
        ["findings"] = new JsonArray([.. found.SelectMany(node => node.Findings.Select(one => (JsonNode)new JsonObject
        {
            ["node"] = node.Node,
            ["about"] = one.About,
            ["milliseconds"] = Math.Round(one.Took.TotalMilliseconds, 2),
            ["problem"] = one.Problem,
        }))]),
    };

    /// <summary>
    /// <c>GET /gossip/v1/names/NAMESPACE/NAME</c>: what a pod of that namespace finds under a name, short or whole; null when nothing.
    /// </summary>
    public static JsonObject? Find(ClusterView view, string @namespace, string name)
    {
        var plan = new NetworkPlanner().Plan(view);
        var names = new NameTable(plan.Names, plan.Ranges.Services);
        foreach (var full in NameTable.Completed(name.TrimEnd('.'), @namespace))
            if (names.Find(full) is { } answer)
                return new JsonObject
                {
                    ["name"] = full,
                    ["addresses"] = new JsonArray([.. answer.Addresses.Select(address => (JsonNode)address.ToString())]),
                    ["targets"] = new JsonArray([
                        .. answer.Targets.Where(_ => answer.Addresses.IsEmpty).Select(target => (JsonNode)$"{target.Host}:{target.Port}"),
                    ]),
                    ["pointer"] = answer.Pointers.FirstOrDefault(""),
                    ["alias"] = answer.Alias,
                };
        return null;
    }
}
