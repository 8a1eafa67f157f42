using System.Text.Json.Nodes;
using FsCheck.Xunit;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Network;

/// <summary>The plan says of every connection what one finds who reads the policies one by one.</summary>
public class PolicyPropertyTests
{
    sealed record Pod(string Namespace, string App, Ipv4 Address, int Web);

    /// <param name="App">Null for every one.</param>
    /// <param name="Team">A label of namespaces; null for the policy's own, empty for all.</param>
    /// <param name="Block">How many bits of 100.64.0.0 its addresses share; the upper half is excepted. 0 for a peer that is pods.</param>
    sealed record Peer(string? App, string? Team, int Block);

    /// <param name="Last">0 for the port <c>web</c>.</param>
    sealed record Ports(PortProtocol Protocol, int First, int Last);

    sealed record Rule(Peer[] Peers, Ports[] Ports);

    sealed record Policy(string Namespace, string? App, Rule[]? Ingress, Rule[]? Egress);

    static readonly string[] Namespaces = ["a", "b"], Apps = ["x", "y", "z"];

    [Property(MaxTest = 300)]
    public void The_plan_is_what_the_policies_say(int seed)
    {
        var random = new Random(seed);
        T? Maybe<T>(Func<T> make) => random.Next(3) == 0 ? default : make();
        T[] Some<T>(int most, Func<T> make) => [.. Enumerable.Range(0, random.Next(most + 1)).Select(_ => make())];
        string One(string[] of) => of[random.Next(of.Length)];
        Rule MakeRule() => new(
            Some(2, () => new Peer(
                Maybe(() => One(Apps)), Maybe(() => One(["", .. Namespaces])), random.Next(3) == 0 ? random.Next(26, 31) : 0)),
            Some(2, () => new Ports(
                random.Next(2) == 0 ? PortProtocol.Tcp : PortProtocol.Udp, random.Next(79, 82),
                random.Next(3) == 0 ? 0 : random.Next(82, 84))));

        Pod[] pods =
        [
            .. Enumerable.Range(2, 9).Select(i => new Pod(
                One(Namespaces), One(Apps), new Ipv4(0x6440_0000 + (uint)i * 3), random.Next(80, 83))),
        ];
        var policies = Some(4, () => new Policy(
            One(Namespaces), Maybe(() => One(Apps)), Maybe(() => Some(2, MakeRule)), Maybe(() => Some(2, MakeRule))))
            .Where(policy => policy.Ingress is not null || policy.Egress is not null).ToArray();

        var world = new PolicyWorld();
        foreach (var name in Namespaces) world.Namespace(name, $$"""{"team": "{{name}}"}""");
        foreach (var pod in pods)
            world.Pod(pod.Namespace, pod.Address.ToString(), pod.Address.ToString(), $$"""{"app": "{{pod.App}}"}""", pod.Web);
        for (var i = 0; i < policies.Length; i++) world.Policy(policies[i].Namespace, $"p{i}", Write(policies[i]).ToJsonString());

        var plan = world.Plan();
        foreach (var from in pods)
            foreach (var to in pods)
                foreach (var protocol in (PortProtocol[])[PortProtocol.Tcp, PortProtocol.Udp])
                    for (var port = 79; port < 85; port++)
                        Assert.Equal(
                            IsAllowed(policies, from, to, protocol, port),
                            PolicyWorld.Passes(plan, from.Address, to.Address, protocol, (ushort)port));
    }

    static bool IsAllowed(Policy[] policies, Pod from, Pod to, PortProtocol protocol, int port)
    {
        bool Allows(Pod isolated, Pod peer, Func<Policy, Rule[]?> rulesOf)
        {
            var by = policies.Where(one => rulesOf(one) is not null && one.Namespace == isolated.Namespace
                && (one.App is null || one.App == isolated.App)).ToArray();
            return by.Length == 0 || by.Any(one => rulesOf(one)!.Any(rule =>
                (rule.Peers.Length == 0 || rule.Peers.Any(said => IsMeant(said, one.Namespace, peer)))
                && (rule.Ports.Length == 0 || rule.Ports.Any(said => IsOpen(said)))));
        }
        bool IsOpen(Ports said) => said.Protocol == protocol && (said.Last == 0
            ? protocol == PortProtocol.Tcp && port == to.Web // pods name only ports of TCP here
            : port >= said.First && port <= said.Last);
        return Allows(from, to, policy => policy.Egress) && Allows(to, from, policy => policy.Ingress);
    }

    static bool IsMeant(Peer said, string own, Pod pod)
    {
        if (said.Block > 0) return pod.Address.Value - 0x6440_0000 < (1u << (32 - said.Block)) / 2;
        return (said.App is null || said.App == pod.App)
            && (said.Team is null ? pod.Namespace == own : said.Team is "" || said.Team == pod.Namespace);
    }

    static JsonObject Write(Policy policy)
    {
        var types = new JsonArray();
        if (policy.Ingress is not null) types.Add("Ingress");
        if (policy.Egress is not null) types.Add("Egress");
        var spec = new JsonObject { ["podSelector"] = Labels("app", policy.App), ["policyTypes"] = types };
        if (policy.Ingress is not null) spec["ingress"] = new JsonArray([.. policy.Ingress.Select(rule => Write(rule, "from"))]);
        if (policy.Egress is not null) spec["egress"] = new JsonArray([.. policy.Egress.Select(rule => Write(rule, "to"))]);
        return spec;
    }

    static JsonNode Write(Rule rule, string peers) => new JsonObject
    {
        [peers] = new JsonArray([.. rule.Peers.Select(Write)]), ["ports"] = new JsonArray([.. rule.Ports.Select(Write)]),
    };

    static JsonNode Write(Peer peer)
    {
        if (peer.Block > 0)
        {
            var upper = new Ipv4(0x6440_0000 + (1u << (32 - peer.Block)) / 2);
            return JsonNode.Parse(
                $$$"""{"ipBlock": {"cidr": "100.64.0.0/{{{peer.Block}}}", "except": ["{{{upper}}}/{{{peer.Block + 1}}}"]}}""")!;
        }
        var json = new JsonObject { ["podSelector"] = Labels("app", peer.App) };
        if (peer.Team is not null) json["namespaceSelector"] = Labels("team", peer.Team is "" ? null : peer.Team);
        return json;
    }

    static JsonNode Write(Ports ports)
    {
        var json = new JsonObject { ["protocol"] = ports.Protocol.ToString().ToUpperInvariant() };
        json["port"] = ports.Last == 0 ? "web" : ports.First;
        if (ports.Last > 0) json["endPort"] = ports.Last;
        return json;
    }

    static JsonObject Labels(string key, string? value) =>
        value is null ? [] : new JsonObject { ["matchLabels"] = new JsonObject { [key] = value } };
}
