using Gossip.Core.Network;
using Gossip.Core.Ports;

namespace Gossip.Core.Tests.Network;

/// <summary>What Kubernetes' page "Network Policies" says of its examples, and what users write besides.</summary>
public class PolicyPlannerTests
{
    /// <summary>The first example of that page.</summary>
    const string Example = """
        {"podSelector": {"matchLabels": {"role": "db"}}, "policyTypes": ["Ingress", "Egress"],
         "ingress": [{"from": [{"ipBlock": {"cidr": "172.17.0.0/16", "except": ["172.17.1.0/24"]}},
                               {"namespaceSelector": {"matchLabels": {"project": "myproject"}}},
                               {"podSelector": {"matchLabels": {"role": "frontend"}}}],
                      "ports": [{"protocol": "TCP", "port": 6379}]}],
         "egress": [{"to": [{"ipBlock": {"cidr": "10.0.0.0/24"}}], "ports": [{"protocol": "TCP", "port": 5978}]}]}
        """;

    const string DenyIngress = """{"podSelector": {}, "policyTypes": ["Ingress"]}""";
    const string AllowIngress = """{"podSelector": {}, "ingress": [{}], "policyTypes": ["Ingress"]}""";
    const string DenyEgress = """{"podSelector": {}, "policyTypes": ["Egress"]}""";
    const string AllowEgress = """{"podSelector": {}, "egress": [{}], "policyTypes": ["Egress"]}""";
    const string DenyBoth = """{"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}""";
    const string Range = """
        {"podSelector": {"matchLabels": {"role": "db"}}, "policyTypes": ["Egress"],
         "egress": [{"to": [{"ipBlock": {"cidr": "10.0.0.0/24"}}], "ports": [{"protocol": "TCP", "port": 32000, "endPort": 32768}]}]}
        """;
    const string BothSelectors = """
        {"podSelector": {}, "ingress": [{"from": [{"namespaceSelector": {"matchLabels": {"project": "myproject"}},
                                                   "podSelector": {"matchLabels": {"role": "client"}}}]}]}
        """;
    const string TwoPeers = """
        {"podSelector": {}, "ingress": [{"from": [{"namespaceSelector": {"matchLabels": {"project": "myproject"}}},
                                                  {"podSelector": {"matchLabels": {"role": "client"}}}]}]}
        """;
    const string ByName = """
        {"podSelector": {}, "ingress": [{"from": [{"namespaceSelector": {"matchExpressions":
            [{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["mine", "yours"]}]}}]}]}
        """;
    const string NamedPort = """{"podSelector": {}, "ingress": [{"ports": [{"port": "web"}]}]}""";
    const string NamedPortOut = """{"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"ports": [{"port": "web"}]}]}""";
    const string Names = """
        {"podSelector": {}, "policyTypes": ["Egress"],
         "egress": [{"to": [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}},
                             "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}], "ports": [{"protocol": "UDP", "port": 53}]}]}
        """;
    const string Unreadable = """
        {"podSelector": {}, "ingress": [{"from": [{"ipBlock": {"cidr": "everybody"}}]}, {"ports": [{"port": -1}]}]}
        """;

    static PolicyWorld World() => new PolicyWorld()
        .Namespace("mine", """{"project": "myproject"}""")
        .Pod("default", "db", "100.64.0.2", """{"role": "db"}""", web: 8080)
        .Pod("default", "frontend", "100.64.0.3", """{"role": "frontend"}""")
        .Pod("default", "client", "100.64.0.4", """{"role": "client"}""")
        .Pod("mine", "mine", "100.64.0.5", """{"role": "any"}""")
        .Pod("mine", "my-client", "100.64.0.6", """{"role": "client"}""")
        .Pod("other", "stranger", "100.64.0.7", """{"role": "frontend"}""");

    [Theory]
    [InlineData(Example, "tcp/6379", "frontend > db; mine > db; 172.17.0.255 > db; 172.17.2.0 > db; client > frontend",
        "client > db; stranger > db; 172.17.1.7 > db; 172.18.0.0 > db")]
    [InlineData(Example, "tcp/5978", "db > 10.0.0.9", "db > 10.0.1.0; db > frontend; frontend > db")]
    [InlineData(Example, "udp/6379", "", "frontend > db")]
    [InlineData(DenyIngress, "tcp/80", "client > 1.1.1.1; client > stranger", "client > db; stranger > db; 1.1.1.1 > db")]
    [InlineData(AllowIngress, "tcp/80", "client > db; 1.1.1.1 > db", "")]
    [InlineData(DenyEgress, "tcp/80", "1.1.1.1 > db; stranger > db", "db > client; db > 1.1.1.1; db > 10.96.0.10")]
    [InlineData(AllowEgress, "tcp/80", "db > client; db > 1.1.1.1", "")]
    [InlineData(DenyBoth, "tcp/80", "mine > stranger", "stranger > db; db > stranger; db > client")]
    [InlineData(Range, "tcp/32000", "db > 10.0.0.1", "db > 10.0.1.1")]
    [InlineData(Range, "tcp/32768", "db > 10.0.0.1", "")]
    [InlineData(Range, "tcp/32769", "client > 10.0.0.1", "db > 10.0.0.1")]
    [InlineData(BothSelectors, "tcp/80", "my-client > db", "mine > db; client > db; stranger > db")]
    [InlineData(TwoPeers, "tcp/80", "my-client > db; mine > db; client > db", "stranger > db; frontend > db")]
    [InlineData(ByName, "tcp/80", "mine > db", "client > db; stranger > db")]
    [InlineData(NamedPort, "tcp/8080", "mine > db", "mine > client")]
    [InlineData(NamedPort, "tcp/80", "mine > client", "mine > db")]
    [InlineData(NamedPortOut, "tcp/8080", "client > db", "client > mine; db > 10.0.0.1")]
    [InlineData(Names, "udp/53", "db > 10.96.0.10", "db > client")]
    [InlineData(Names, "tcp/53", "", "db > 10.96.0.10")]
    [InlineData(Unreadable, "tcp/80", "", "client > db; 1.1.1.1 > db")]
    public void A_policy_of_the_default_namespace_lets_through(string spec, string port, string allowed, string refused)
    {
        var world = World().Policy("default", "one", spec);
        foreach (var ends in allowed.Split("; ", StringSplitOptions.RemoveEmptyEntries)) Assert.True(world.Passes(ends, port), ends);
        foreach (var ends in refused.Split("; ", StringSplitOptions.RemoveEmptyEntries)) Assert.False(world.Passes(ends, port), ends);
    }

    [Theory]
    [InlineData("""{"podSelector": {}}""", "Ingress")]
    [InlineData("""{"podSelector": {}, "egress": []}""", "Ingress")]
    [InlineData("""{"podSelector": {}, "egress": [{}]}""", "Ingress Egress")]
    [InlineData("""{"podSelector": {}, "egress": [{}], "policyTypes": ["Ingress"]}""", "Ingress")]
    [InlineData("""{"podSelector": {}, "ingress": [{}], "policyTypes": ["Egress"]}""", "Egress")]
    public void Without_types_ingress_is_meant_and_egress_where_it_has_a_rule(string spec, string ways) =>
        Assert.Equal(ways, string.Join(' ', World().Policy("default", "one", spec).Plan().Select(one => one.Way)));

    [Theory, InlineData("{}", false), InlineData("""{"gossip.dev/offline": "true"}""", true)]
    public void Only_an_offline_policy_keeps_a_pod_from_its_machine(string annotations, bool isOffline)
    {
        var plan = new PolicyWorld().Pod("default", "a", "100.64.0.2", "{}").Policy("default", "none", DenyBoth, annotations).Plan();

        Assert.Equal([(Traffic.Ingress, false), (Traffic.Egress, isOffline)], plan.Select(pods => (pods.Way, pods.IsOffline)));
    }

    [Fact]
    public void What_one_policy_allows_no_other_forbids()
    {
        var world = World().Policy("default", "deny", DenyIngress).Policy("default", "example", Example);
        Assert.True(world.Passes("frontend > db", "tcp/6379"));
        Assert.False(world.Passes("db > frontend", "tcp/80"));
        Assert.Equal(
            ["Ingress default/deny", "Ingress default/deny, default/example", "Egress default/example"],
            world.Plan().Select(one => $"{one.Way} {one.Policies}"));
    }

    [Fact]
    public void Who_comes_later_is_isolated_and_let_through_as_well()
    {
        var world = World().Policy("default", "example", Example);
        Assert.False(world.Passes("100.64.0.9 > db", "tcp/6379"));
        world.Pod("default", "later", "100.64.0.9", """{"role": "frontend"}""");
        Assert.True(world.Passes("later > db", "tcp/6379"));
        world.Policy("default", "deny", DenyEgress);
        Assert.False(world.Passes("later > db", "tcp/6379"));
        world.Namespace("other", """{"project": "myproject"}""");
        Assert.True(world.Passes("stranger > db", "tcp/6379"));
    }

    [Fact]
    public void A_pod_with_the_network_of_its_machine_is_the_machine_which_no_selector_means()
    {
        var world = World().Pod("default", "agent", "100.64.9.9", """{"role": "frontend"}""", more: "\"hostNetwork\": true, ")
            .Policy("default", "example", Example).Policy("default", "deny", DenyIngress);
        Assert.True(world.Passes("stranger > agent", "tcp/80"));
        Assert.False(world.Passes("agent > db", "tcp/6379"));
    }

    [Fact]
    public void Of_many_alike_there_is_one_set_of_passages_with_neighbours_in_one_interval()
    {
        var isolated = Assert.Single(World().Policy("default", "deny", DenyIngress)
            .Policy("default", "within", """{"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]}""").Plan());
        Assert.Equal(3, isolated.Pods.Length);
        Assert.Equal(isolated.Pods[0].Value, Assert.Single(Assert.Single(isolated.Passages).Peers).First);
    }
}
