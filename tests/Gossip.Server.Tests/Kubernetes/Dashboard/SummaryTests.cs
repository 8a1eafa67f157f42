using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Dashboard;
using Gossip.Kubernetes.Dashboard.Details;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Tests.Fakes;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>Frames of made-up views, at chosen times.</summary>
public sealed class SummaryTests
{
    static readonly long Start = FakeCluster.Start.UnixMilliseconds;

    readonly FakeCluster cluster = new FakeCluster().WithNode("n1", "containers").WithNode("n2", "none").WithNode("n3", "none");
    readonly UsageSampler usage;
    Summary? summary;
    JsonNode? problems;

    public SummaryTests()
    {
        usage = new UsageSampler(new ClusterAccess(cluster.AskAsync, TimeProvider.System, null, null));
        usage.Join();
    }

    [Fact]
    public void Pending_pods_are_one_problem_once_they_have_waited()
    {
        Deploy("web", 3, runtime: "process");
        var view = cluster.View();

        Next(view);
        Assert.Empty(Problems());
        Next(view, after: 5000);

        Assert.StartsWith("pending 3 default/web-abcdef01-0: 0/3 nodes are available", Assert.Single(Problems()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CrashLoopBackOff", "crashloop 2 default/web-abcdef01-0: container main exited with code 137 (OOMKilled)")]
    [InlineData("ImagePullBackOff", "image 2 default/web-abcdef01-0: container main: details")]
    [InlineData("CreateContainerConfigError", "config 2 default/web-abcdef01-0: container main: details")]
    public void Failing_containers_are_a_problem_until_they_are_stable(string reason, string expected)
    {
        Deploy("web", 2);
        var crashed = new ContainerState("main", ContainerStage.Waiting, 3, FakeCluster.Start, 0, reason, "details")
        {
            Last = new ContainerEnd(137, "OOMKilled", FakeCluster.Start),
        };
        cluster.Tells = status => status with { Ready = false, Containers = [crashed] };
        Assert.Equal(
            $"""["default/web-abcdef01-0","Deployment/default/web","n1","failing","{reason}",3]""", Next()["pods"]![0]!.ToJsonString());
        Assert.Equal([expected], Problems());

        foreach (var stage in (ContainerStage[])[ContainerStage.Waiting, ContainerStage.Running])
        {
            cluster.Tells = status => status with { Containers = [crashed with { Stage = stage, Reason = "" }] };
            Next(after: 1000);
            Assert.EndsWith("exited with code 137 (OOMKilled)", Assert.Single(Problems()), StringComparison.Ordinal);
        }
        Next(after: 10_000);
        Assert.Empty(Problems());
    }

    [Fact]
    public void A_pod_that_is_killed_on_its_way_out_has_not_failed()
    {
        Deploy("web", 1);
        cluster.Tells = status => status with { Phase = PodPhase.Failed, Ready = false, Draining = true };

        Assert.Equal("terminating", $"{Next()["pods"]![0]![3]}");
        Assert.Empty(Problems());
    }

    [Fact]
    public void A_dead_node_changes_its_pods_and_the_voters()
    {
        Deploy("web", 1);
        var view = cluster.View() with { Voters = new VoterList(default, 1, ["n1", "n2", "n3"]) };
        Next(view);

        var frame = Next(view = Kill(view, 0));
        Assert.Equal("n1 dead false", frame.Items("nodes").Single().Of("name", "state", "ready"));
        Assert.Equal("unready NodeLost", $"{frame["pods"]![0]![3]} {frame["pods"]![0]![4]}");
        Assert.Equal("1 0", frame.Items("workloads").Single().Of("desired", "ready"));
        Assert.Equal("null", frame.Items("nodes").Single()["memory"].Of("reserved"));
        var pod = PodDetails.Of(new ObjectName("Pod", "default", "web-abcdef01-0"), summary!.Shown, VisitorOf(summary.Shown));
        Assert.Equal("unknown false", pod.Items("containers").Single().Of("state", "ready"));
        Assert.Equal(["node", "voter", "unready"], Problems().Select(problem => problem.Split(' ')[0]));

        Next(Kill(view, 1));
        Assert.StartsWith(
            "majority 2 : no majority of the voters is alive: start or reconnect n1, n2", Problems()[0], StringComparison.Ordinal);

        static ClusterView Kill(ClusterView view, int at) => view with
        {
            Nodes = view.Nodes.SetItem(at, view.Nodes[at] with { Member = view.Nodes[at].Member with { State = MemberState.Dead } }),
        };
    }

    [Fact]
    public void Problems_are_bounded_and_the_worst_come_first()
    {
        for (var i = 0; i < 60; i++) cluster.WithNode($"m{i}", "none", unready: $"fault {(i == 1 ? 0 : i)}");
        Deploy("web", 1, runtime: "process");
        var view = cluster.View();
        var web = view.ObjectIndex.All.Single();
        var failed = web with { Rollout = new RolloutView(0, false, view.Pods[0].Id.Template, "no progress for 10 min") };

        Next(view with { Objects = [failed] });

        Assert.Equal((60, 50), ((int)problems!["total"]!, Problems().Length));
        Assert.Equal(
            ["rollout 1 Deployment/default/web: the rollout failed: no progress for 10 min", "condition 2 m0: NotReady: fault 0"],
            Problems()[..2]);
    }

    [Fact]
    public void A_frame_has_only_what_changed_and_a_large_change_takes_several()
    {
        Deploy("web", 5);
        Next();
        Assert.Equal(["now", "changed"], Next().Select(member => member.Key));

        cluster.AskAsync(new DeleteObject(new ObjectName("Deployment", "default", "web"), null), default);
        var emptied = new ClusterIndex(cluster.View());
        List<int> gone = [];
        do gone.Add(summary!.Next(emptied, usage, Start, maxRows: 4)["gone"]!.AsObject().Sum(section => section.Value!.AsArray().Count));
        while (summary.HasMore);

        Assert.Equal([4, 2], gone);
        Assert.Equal(["now"], summary.Next(emptied, usage, Start, maxRows: 4).Select(member => member.Key));
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_cut_off()
    {
        var unread = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var context = new DefaultHttpContext { Response = { Body = unread.Writer.AsStream() } };
        using var writer = new FrameWriter(context.Response, TimeSpan.FromMilliseconds(1));

        await Assert.ThrowsAsync<TimeoutException>(() => writer.WriteAsync(Next(), default));
    }

    void Deploy(string name, int replicas, string runtime = "containers") => cluster.AskAsync(
        new CreateObject(new ObjectName("Deployment", "default", name), "apps/v1",
        [
            new("spec.replicas", Encoding.UTF8.GetBytes($"{replicas}")),
            new("spec.template", Encoding.UTF8.GetBytes(
                $$$"""{"spec":{"runtimeClassName":"{{{runtime}}}","containers":[{"name":"main","image":"i","command":["c"]}]}}""")),
        ]), default);

    static Visitor VisitorOf(ClusterIndex index)
    {
        var context = new DefaultHttpContext();
        context.Features.Set(Caller.Unsecured);
        return new Visitor(context, new AccessTable(index));
    }

    JsonObject Next(ClusterView? view = null, long after = 0)
    {
        var index = new ClusterIndex(view ?? cluster.View());
        summary ??= new Summary(VisitorOf(index), index);
        var frame = summary.Next(index, usage, Start + after, maxRows: 100);
        problems = frame["problems"] ?? problems;
        return frame;
    }

    string[] Problems() =>
        [.. problems.Items("items").Select(one => $"{one.Of("kind", "count")} {one["subject"]!["key"]}: {one["message"]}")];
}
