using System.Text;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Every write here is planned first. The plan must say what the cluster then does.</summary>
public sealed class PlanTests
{
    internal const string Claim = """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """;

    readonly Cluster cluster = Cluster.Of(3).Singletons(0).For(20.Seconds());

    ClusterView View => cluster.World.Nodes[0].Machine!.View(cluster.World.Nodes[0].Now);

    [Fact]
    public void A_daemon_has_a_pod_for_each_node_that_admits_it()
    {
        cluster.Taint(2).For(5.Seconds());
        Assert.Equal(2, Apply("DaemonSet", Template()).Placed.Length);
        Assert.Equal(2, Apply("DaemonSet", Template()).Stay.Length);
        Assert.Equal(2, Apply("DaemonSet", Template(milliCpu: 2)).Leave.Length);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void Room_on_other_nodes_does_not_help_a_daemon(int full)
    {
        Fill(View.Nodes[full].Member.Name);
        var misfit = Assert.Single(Apply("DaemonSet", Template()).Misfits);
        Assert.Matches("^0 of 3 nodes: 1 lacks cpu .*; 2 are not this DaemonSet pod's node$", misfit.Because);
    }

    [Fact]
    public void Room_on_other_nodes_does_not_help_a_pod_with_a_claim()
    {
        var claims = Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]""");
        Apply("StatefulSet", Template(more: Claim), claims);
        Fill(View.Pods.Single().NodeName);
        var misfit = Assert.Single(Apply("StatefulSet", Template(milliCpu: 2, more: Claim), claims).Misfits);
        Assert.EndsWith("2 do not have its volumes", misfit.Because, StringComparison.Ordinal);
    }

    [Fact]
    public void A_Job_needs_room_only_for_the_pods_that_run_at_a_time()
    {
        ObjectField[] job = [Template(), Field("spec.completions", "1000"), Field("spec.parallelism", "2")];
        Assert.Equal(2, Apply("Job", job).Placed.Length);
        Assert.Equal(2, Apply("Job", [.. job, Field("spec.suspend", "true")]).Leave.Length);
    }

    [Fact]
    public void A_StatefulSet_counts_from_its_first_ordinal() =>
        Assert.Equal("app-5", Apply("StatefulSet", Template(), Field(StatefulSetKind.OrdinalsField, """{"start":5}""")).Placed[0].Pod);

    [Theory, InlineData("Deployment", "", 1), InlineData("StatefulSet", "", 0)]
    [InlineData("Deployment", """ "gossip.dev/singleton":"true" """, 0)]
    public void Scaling_down_keeps_the_oldest_pod_unless_ordinals_matter(string kind, string annotations, int kept)
    {
        var first = Apply(kind, Template(annotations: annotations), Field(Fields.Replicas, "2")).Placed[0].Pod;
        Ask(new DeleteObject(new ObjectName("Pod", "default", first), null)); // it comes back as the youngest
        Apply(kind, Template(annotations: annotations), Field(Fields.Replicas, "1"));
        Assert.Equal(kept, View.Pods.Single().Id.Ordinal);
    }

    /// <summary>Plans a write, makes it, and compares.</summary>
    PlannedWorkload Apply(string kind, params ObjectField[] fields)
    {
        var intent = new Intent(new(kind, "default", "app"), [Field(Fields.Selector, """{"matchLabels":{"app":"app"}}"""), .. fields]);
        var plan = Placing.Of(View, [intent]).Workloads.Single();
        Ask(View.Objects.Any(held => held.Name == intent.Name)
            ? new ReplaceObject(intent.Name, 0, intent.Fields)
            : new CreateObject(intent.Name, "apps/v1", intent.Fields));

        var pods = View.Pods.Where(pod => pod.Owner == intent.Name).ToLookup(pod => pod.Standing is not null);
        Assert.Equal(pods[true].Select(pod => pod.Name).Order(), plan.Stay.Concat(plan.Placed).Select(pod => pod.Pod).Order());
        Assert.Equal(
            pods[false].Select(pod => (pod.Name, Why.Explain(pod, View).Headline)),
            plan.Misfits.Select(misfit => (misfit.First, $"pending: {misfit.Because}")));
        return plan;
    }

    void Fill(string node)
    {
        var free = View.Nodes.Single(one => one.Member.Name == node).Member.Capacity.Free.Cpu.Value;
        Apply("Deployment", Template(free, $""" "nodeName":"{node}", """));
    }

    void Ask(Request request)
    {
        cluster.World.Nodes[0].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(30.Seconds());
    }

    internal static ObjectField Template(long milliCpu = 1, string more = "", string annotations = "") => Field(Fields.Template, $$"""
        {"metadata":{"labels":{"app":"app"},"annotations":{ {{annotations}} } },"spec":{ {{more}} "runtimeClassName":"process",
        "containers":[{"name":"main","command":["server"],"resources":{"requests":{"cpu":"{{milliCpu}}m"} } }]} }
        """);

    internal static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
