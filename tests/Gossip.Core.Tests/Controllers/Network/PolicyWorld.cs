using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Network;

/// <summary>Pods on one machine, NetworkPolicies as they are written, and who reaches whom by what the planner makes of them.</summary>
sealed class PolicyWorld
{
    static readonly NodeView Node = new(
        new Member(
            new NodeCard("n0", NodeAddress.V4(0xC000_0201, 7373), Labels.Empty, [], Resources.Zero, [], ""), default, MemberState.Alive,
            default, Capacity.Unknown),
        Labels.Empty, [], false, null, 1);

    readonly List<ObjectView> objects = [];
    readonly List<PodView> pods = [];
    readonly PolicyPlanner planner = new();

    public PolicyWorld Namespace(string name, string labels) => Put("Namespace", "", name, ("metadata.labels", labels));

    /// <param name="spec">In JSON.</param>
    public PolicyWorld Policy(string @namespace, string name, string spec, string annotations = "{}") => Put(
        "NetworkPolicy", @namespace, name,
        [
            ("metadata.annotations", annotations),
            .. JsonNode.Parse(spec)!.AsObject().Select(field => ($"spec.{field.Key}", field.Value?.ToJsonString() ?? "null")),
        ]);

    PolicyWorld Put(string kind, string @namespace, string name, params (string Path, string Json)[] fields)
    {
        objects.Add(new ObjectView(
            new Uid(1, (ulong)objects.Count + 1), new ObjectName(kind, @namespace, name), "v1", default, 1, 1, null, false,
            [.. fields.Select(field => new ObjectField(field.Path, Encoding.UTF8.GetBytes(field.Json)))]));
        return this;
    }

    /// <param name="labels">In JSON.</param>
    /// <param name="web">The number of its port <c>web</c>.</param>
    public PolicyWorld Pod(string @namespace, string name, string ip, string labels, int web = 80, string more = "")
    {
        var json = $$"""
            {"metadata": {"labels": {{labels}}},
             "spec": {{{more}} "runtimeClassName": "process",
                      "containers": [{"name": "a", "ports": [{"name": "web", "containerPort": {{web}} }] }] } }
            """;
        var template = PodTemplateReader.TryRead(Encoding.UTF8.GetBytes(json), out var problem);
        Assert.True(template is not null, problem.ToString());
        var owner = new Uid(2, (ulong)pods.Count + 1);
        var id = new PodId(owner, 0, template.Hash);
        var status = AdmissionStatus.Admitted with { Phase = PodPhase.Running, Ready = true, Ip = ip };
        var admission = new Admission(
            new Uid(3, (ulong)pods.Count + 1), new AdmissionBirth(Node.Member.Id, new PodRun(id, Epoch.First), default, ""), status);
        pods.Add(new PodView(
            id, name, @namespace, name, new ObjectName("Pod", @namespace, name), owner, template, default, 1, false, admission, "n0",
            PodPhase.Running, "", null, [admission]));
        return this;
    }

    public ImmutableArray<IsolatedPods> Plan() =>
        planner.Plan(new ClusterView(1, default, Node.Member.Id, [Node], [.. objects], [.. pods], [], []));

    /// <summary>Whether a connection passes what is planned for its two ends.</summary>
    public static bool Passes(ImmutableArray<IsolatedPods> plan, Ipv4 from, Ipv4 to, PortProtocol protocol, ushort port)
    {
        bool PassesAt(Traffic way, Ipv4 end, Ipv4 peer) => plan.Where(one => one.Way == way && one.Pods.Contains(end)).All(one =>
            one.Passages.Any(passage => passage.Peers.Any(peers => peers.Contains(peer.Value))
                && (passage.Protocol is null || passage.Protocol == protocol) && passage.Ports.Any(ports => ports.Contains(port))));
        return PassesAt(Traffic.Egress, from, to) && PassesAt(Traffic.Ingress, to, from);
    }

    /// <param name="ends">Names of pods, or addresses: <c>web &gt; db</c>.</param>
    /// <param name="port"><c>tcp/80</c></param>
    public bool Passes(string ends, string port)
    {
        Ipv4 AddressOf(string end) => Ipv4.TryParse(end) ?? Ipv4.TryParse(pods.Single(pod => pod.Name == end).Ip)!.Value;
        var (from, to) = ends.Split(" > ") is [var first, var second] ? (first, second) : throw new ArgumentException(ends);
        var protocol = port.StartsWith("udp", StringComparison.Ordinal) ? PortProtocol.Udp : PortProtocol.Tcp;
        return Passes(Plan(), AddressOf(from), AddressOf(to), protocol, ushort.Parse(port[4..]));
    }
}
