using System.Text;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What keeps a placed pod from starting, and what is decided when it starts.</summary>
public sealed class PodStartTests
{
    static readonly (string, string) Data = ("spec.volumes", """[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]""");

    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());

    PodLaunch[] Launched => [.. cluster.World.Nodes.SelectMany(node => node.Runtime.Pods.Values).Select(pod => pod.Launch)];

    [Theory, InlineData(false), InlineData(true)]
    public void A_ReadWriteOncePod_claim_serves_one_pod_after_the_other(bool isOnNetwork)
    {
        CreateClaim("ReadWriteOncePod", isOnNetwork);
        for (var i = 0; i < 4; i++) CreatePod(i % 3, $"p{i}", Data);

        for (var left = 4; left > 0; left--)
        {
            Assert.False(cluster.World.RunUntil(() => Launched.Length > 1, 20.Seconds(), TimeSpan.FromMilliseconds(5)));
            var user = Assert.Single(Launched).Name;
            Assert.Equal(left - 1, Explanations(0).Count(why => why.Contains($"ReadWriteOncePod, and pod {user} has it")));
            Ask(0, new DeleteObject(new ObjectName(PodKind.Kind, "default", user), null));
        }
    }

    [Fact]
    public void A_ReadWriteOnce_claim_serves_all_pods_of_its_node()
    {
        CreateClaim("ReadWriteOnce", isOnNetwork: false);
        CreatePod(0, "a", Data);
        CreatePod(0, "b", Data);
        cluster.For(20.Seconds());
        Assert.Equal(2, Launched.Length);
    }

    [Fact]
    public void After_a_partition_the_later_user_of_a_network_volume_stops()
    {
        CreateClaim("ReadWriteOncePod", isOnNetwork: true);
        cluster.Partition(2..3).For(60.Seconds());
        CreatePod(0, "first", Data);
        cluster.For(10.Seconds());
        CreatePod(2, "second", Data);
        cluster.For(20.Seconds());
        Assert.Equal(2, Launched.Length);

        cluster.Heal().For(60.Seconds());

        Assert.Equal("first", Assert.Single(Launched).Name);
    }

    [Fact]
    public void Every_node_says_why_a_pod_could_not_be_prepared()
    {
        foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { PrepareFails = 1 };
        CreatePod(0, "p");
        cluster.For(20.Seconds());

        for (var node = 0; node < 3; node++) Assert.Matches(@"run \d+ failed on \S+: PrepareError: \w", Assert.Single(Explanations(node)));
    }

    [Fact]
    public void A_pod_keeps_its_accounts_automount_when_its_node_restarts()
    {
        Create(0, new(ServiceAccountKind.Kind, "default", "a"), ("automountServiceAccountToken", "false"));
        CreatePod(0, "p", ("spec.serviceAccountName", "\"a\""));
        var home = Assert.Single(cluster.For(10.Seconds()).Running("p"));

        Ask(0, new ReplaceObject(new(ServiceAccountKind.Kind, "default", "a"), 0, []));
        cluster.For(2.Seconds()).Kill(home).Restart(home).For(20.Seconds());

        Assert.True(Assert.Single(ViewOf(home).Pods).Standing!.Status.AccountOptedOut);
    }

    [Fact]
    public void The_runtime_learns_that_a_workloads_image_was_not_read()
    {
        Create(0, new(DeploymentKind.Kind, "default", "db"), (Fields.Annotations, """{"gossip.dev/unread-image":"true"}"""),
            (Fields.Selector, """{"matchLabels":{"app":"db"}}"""), (Fields.Template, """
                {"metadata":{"labels":{"app":"db"},"annotations":{"gossip.dev/image-volumes":"pod"}},
                 "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}]}}
                """));
        cluster.For(10.Seconds());

        var pod = Assert.Single(Launched).Template;
        Assert.True(UnreadImage.NeedsClaim(pod, pod.Containers[0], "/data"));
    }

    void CreateClaim(string mode, bool isOnNetwork)
    {
        var modes = ("spec.accessModes", $"[\"{mode}\"]");
        if (isOnNetwork)
            Create(0, new(PersistentVolumeKind.Kind, "", "share"),
                modes, ("spec.capacity", """{"storage":"1Gi"}"""), ("spec.nfs", """{"server":"nas","path":"/share"}"""));
        var storageClass = ("spec.storageClassName", isOnNetwork ? "\"\"" : "\"local\"");
        Create(0, new(PersistentVolumeClaimKind.Kind, "default", "data"), modes, storageClass);
        cluster.For(10.Seconds());
    }

    void CreatePod(int node, string name, params (string, string)[] fields) => Create(node, new(PodKind.Kind, "default", name),
        [("spec.containers", """[{"name":"main","image":"a","command":["a"]}]"""), ("spec.runtimeClassName", "\"process\""), .. fields]);

    void Create(int node, ObjectName name, params (string Path, string Json)[] fields) =>
        Ask(node, new CreateObject(name, "v1", [.. fields.Select(one => new ObjectField(one.Path, Encoding.UTF8.GetBytes(one.Json)))]));

    void Ask(int node, Request request) =>
        cluster.World.Nodes[node].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));

    ClusterView ViewOf(int node)
    {
        ClusterView? view = null;
        cluster.World.Nodes[node].Ask(Look.Around, reply => view = ((Seen)reply).View);
        cluster.For(1.Seconds());
        return view!;
    }

    IEnumerable<string> Explanations(int node)
    {
        var view = ViewOf(node);
        return view.Pods.Select(pod => Why.Explain(pod, view).ToText());
    }
}
