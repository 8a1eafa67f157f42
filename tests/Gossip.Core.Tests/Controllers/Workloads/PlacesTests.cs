using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.Tests.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Workloads;

/// <summary>Workloads whose pods have places: a node each, or a number that stays.</summary>
public class PlacesTests
{
    readonly TestCluster cluster = new();

    string Nodes => string.Join(' ', cluster.Wanted.Select(slot => cluster.Members.Find(slot.Home!.Value)!.Name).OrderBy(name => name));

    [Fact]
    public void A_daemon_has_a_pod_on_each_node_that_its_rules_admit_also_on_one_that_comes_later()
    {
        cluster.Member("n1", MemberState.Alive, Labels.Of(("disk", "ssd")));
        var agent = new ObjectName(DaemonSetKind.Kind, "default", "agent");
        cluster.Create(agent, Field("spec.template", Template));
        Assert.Equal("n0 n1 n2", Nodes);
        Assert.Equal(3, cluster.Wanted.Select(slot => slot.Name).Distinct().Count());
        Assert.All(cluster.Wanted, slot => Assert.Same(slot, cluster.Slots.Find("default", slot.Name)));
        cluster.Member("n3", MemberState.Alive, Labels.Of(("disk", "ssd")));
        cluster.Member("n4", MemberState.Alive, null, new Taint("dedicated", "", TaintEffect.NoSchedule));
        cluster.Member("n0", MemberState.Away);
        Assert.Equal("n0 n1 n2 n3", Nodes); // it starts again, and its pod has run all the time
        cluster.Member("n0", MemberState.Dead);
        Assert.Equal("n1 n2 n3", Nodes);
        cluster.Do(new Core.Requests.DeleteObject(agent, null));
        cluster.Create(agent, Field("spec.template", Template.Replace("\"spec\":{", "\"spec\":{\"nodeSelector\":{\"disk\":\"ssd\"},")));
        Assert.Equal("n1 n3", Nodes);
    }

    [Fact]
    public void Pods_of_a_stateful_set_keep_their_names()
    {
        var db = new ObjectName(StatefulSetKind.Kind, "default", "db");
        cluster.Create(db, Fields(3));
        Assert.Equal(["db-0", "db-1", "db-2"], cluster.Wanted.Select(slot => slot.Name));
        Assert.Equal("db-1", cluster.Slots.Find("default", "db-1")!.Name);
        cluster.Do(new Core.Requests.ReplaceObject(db, 0, [.. Fields(1)]));
        Assert.Equal(["db-0"], cluster.Wanted.Select(slot => slot.Name));
    }
}
