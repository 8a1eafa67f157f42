using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Security.Access;

public class AccessTableTests
{
    [Fact]
    public async Task A_decision_allocates_nothing()
    {
        await using var served = await ServedCluster.StartAsync();
        await served.PostAsync("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", """
            {"metadata": {"name": "dev"}, "subjects": [{"kind": "Group", "name": "dev"}],
             "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}}
            """);
        var (table, ann) = (new AccessTable(new ClusterIndex(served.Cluster.View())), Caller.Known("ann", ["dev"]));
        bool May(string resource) => table.Allows(ann, new AccessRequest { Verb = "get", Resource = resource, Namespace = "default" });
        var isRight = May("pods") && !May("secrets");
        Assert.Equal((0, true), (Allocations.Of(100, () => isRight &= May("pods") && !May("secrets")), isRight));
    }
}
