using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Kinds;

public class NetworkPolicyKindTests
{
    [Fact]
    public void Who_makes_a_policy_is_told_where_it_does_not_act()
    {
        var cluster = new FakeCluster().WithNode("n1", "process", labels: Labels.Of(("gossip.dev/network-policies", "true")));
        Assert.Equal("", NetworkPolicyKind.Instance.CaveatIn(cluster.View()));
        foreach (var name in (string[])["n2", "n3", "n4", "n5"])
            cluster.WithNode(name, "process", labels: Labels.Of(("gossip.dev/network-policies", "false")));
        var caveat = NetworkPolicyKind.Instance.CaveatIn(cluster.View());
        Assert.StartsWith("policies are not enforced for pods on n2, n3, n4 and 1 more:", caveat, StringComparison.Ordinal);
    }
}
