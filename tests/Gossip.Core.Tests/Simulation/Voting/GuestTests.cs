using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Identity;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Nodes that are often off or cut off cost nobody a majority, and keep to their own pods.</summary>
public sealed class GuestTests
{
    [Theory]
    [InlineData(0, false), InlineData(2, false), InlineData(2, true)]
    public void A_server_whose_guests_are_gone_is_a_cluster_of_one(int guests, bool crash)
    {
        var site = Start(1, guests);
        Apply(site, "Deployment/only", Workloads.Annotated(Spec(1, "\"nodeName\":\"n00\","), "gossip.dev/singleton", "true"));
        var run = Assert.Single(site.Run(20)[0].Runtime.Pods.Keys);

        _ = crash ? site.Unplug(1.., seconds: 30) : site.Stop(1.., seconds: 30);
        Assert.Equal(run, Assert.Single(site[0].Runtime.Pods.Keys));
        AssertClusterOfOne(site, "before");

        AssertClusterOfOne(site.Unplug(..1).Start(..1, seconds: 20), "after");
    }

    [Fact]
    public void Guests_change_neither_the_voters_nor_the_majority_of_three_servers()
    {
        var site = Start(3, 4).Unplug(2.., seconds: 40);

        Assert.Equal(["n00", "n01", "n02"], site.Voters(0).Names);
        Assert.True(AuthorityOf(site, 0) is { IsConnected: true, Live: 2, Known: 3 });
        Assert.True(site.CreatesLease(0));
    }

    [Fact]
    public void Pods_that_would_wait_for_a_guest_go_to_a_server_that_has_room()
    {
        var site = Start(1, 2);
        Apply(site, "StatefulSet/db", Spec(3));

        Assert.Equal(3, PodsOn(site.Run(20), ..1).Length);
        Assert.Empty(PodsOn(site, 1..));
    }

    [Fact]
    public void Single_replicas_go_to_a_guest_only_if_no_server_can_take_them()
    {
        var site = Start(1, 2);
        foreach (var name in (string[])["a", "b", "c"]) Apply(site, $"Deployment/{name}", Spec(1));
        Assert.Equal(3, PodsOn(site.Run(20), ..1).Length);

        Apply(site, "Deployment/desktop", Spec(1, pod: """ "nodeSelector":{"kubernetes.io/hostname":"n01"}, """));

        Assert.Single(PodsOn(site.Run(20), 1..));
    }

    [Fact]
    public void Guests_give_no_majority_to_the_server_on_their_side()
    {
        var site = Start(3, 4).Cut(2..).Run(60);
        Assert.Equal([0, 1], WithMajority(site));
    }

    [Fact]
    public void A_guest_cannot_be_made_a_voter()
    {
        var site = Start(1, 1);
        Assert.Contains("guest", Assert.IsType<Refused>(site.Ask(0, new ChangeVoters(["n01"], []))).ToString(), StringComparison.Ordinal);
        Assert.IsType<Refused>(site.Ask(1, new FoundVoters(["n01"])));
    }

    [Fact]
    public void Guests_are_not_among_the_expected_hosts()
    {
        var site = new Site(4, isOneCluster: false).Seed(.., 0, 1, 2, 3).Configure(2.., AsGuest)
            .Configure(..2, config => config with { ExpectedHosts = 2 }).Start(1..);
        Assert.Null(site[1].Machine!.Voters.List);
        Assert.Contains(Assert.Single(site.Start(..1).Voters(2).Names), (string[])["n00", "n01"]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Voters_that_restart_as_guests_give_up_their_votes_and_get_them_back_as_regular_nodes(bool crash)
    {
        var site = Start(3, 0);
        foreach (var node in (int[])[2, 0]) Restart(site, node, AsGuest, crash);
        Assert.Equal(["n01"], site.Voters(1).Names);
        Assert.True(AuthorityOf(site.Unplug(..1).Unplug(2..), 1) is { IsConnected: true, Known: 1 });

        site.Start(..1).Start(2..);
        foreach (var node in (int[])[2, 0]) Restart(site, node, AsRegular, crash);
        Assert.Equal(["n00", "n01", "n02"], site.Voters(1).Names);
        Assert.True(AuthorityOf(site, 1) is { IsConnected: true, Known: 3 });
    }

    [Fact]
    public void A_voter_that_restarts_as_a_guest_is_replaced_by_a_spare()
    {
        var site = Start(4, 0);
        var voter = site.World.NodeOf(site.Voters(0).Ids[^1])!;
        Restart(site, voter.Index, AsGuest, crash: true);
        Assert.Equal(site.World.Nodes.Where(node => node != voter).Select(node => node.Id), site.Voters(0).Ids);
    }

    [Fact]
    public void The_only_voter_says_that_it_keeps_its_vote_as_a_guest_until_a_regular_node_joins()
    {
        var site = new Site(2, isOneCluster: false).Start(..1);
        Restart(site, 0, AsGuest, crash: false);
        Assert.Contains("GuestCounts", site.Problems(0));

        site.Start(1.., seconds: 60);
        Assert.Equal(["n01"], site.Voters(0).Names);
        Assert.Empty(site.Problems(0).Concat(site.Problems(1)));
    }

    [Theory]
    [InlineData(1, 1), InlineData(2, 1), InlineData(2, 2), InlineData(9, 3)]
    public void Guests_that_are_cut_off_keep_their_pods_and_start_no_others(int servers, int guests)
    {
        var site = Shop(servers, guests);
        var own = PodsOn(site, servers..);
        var office = PodsOn(site, ..servers);

        site.Cut(servers..);
        for (var second = 0; second < 240; second++) Assert.Equal(own, PodsOn(site.Run(1), servers..));
        Assert.Contains("Minority", site.Problems(servers));

        site.Heal();
        for (var second = 0; second < 60; second++) Assert.Equal(own, PodsOn(site.Run(1), servers..));
        Assert.Equal(office, PodsOn(site, ..servers));
        Assert.Empty(site.Problems(servers));
    }

    [Theory, InlineData("crash"), InlineData("delete"), InlineData("power"), InlineData("shutdown")]
    public void A_guest_that_is_cut_off_restarts_its_own_pods(string end)
    {
        var site = Shop(2, 2).Cut(2..).Run(30);
        var own = PodsOn(site, 2..).Select(run => run.Pod).ToArray();
        var host = site.World.Nodes[2..].First(node => node.Runtime.Pods.Count > 0);
        var till = host.Machine!.View(host.Now).Pods.Single(pod => pod.Owner.Name == "till");
        if (end == "crash") host.Runtime.CrashAll();
        else if (end == "delete") Assert.IsType<Deleted>(site.Ask(host.Index, new DeleteObject(new("Pod", "default", till.Name), null)));
        else if (end == "power") site.Unplug(2..).Start(2.., seconds: 0);
        else
        {
            SimShutdown.BeginOfMachine(host);
            Assert.False(site.Run(40)[host.Index].IsUp);
            site.Unplug(2..).Start(2.., seconds: 0);
        }

        Assert.Equal(own, PodsOn(site.Run(40), 2..).Select(run => run.Pod));
        Assert.Equal(own, PodsOn(site.Run(200), 2..).Select(run => run.Pod));
        Assert.DoesNotContain(host.Machine!.CheckHealth(host.Now), problem => problem.FailsReadiness);
    }

    [Fact]
    public void A_guest_that_is_connected_takes_over_the_pods_of_a_lost_node()
    {
        var site = new Site(3, isOneCluster: false).Configure(..1, Full).Configure(1.., AsGuest).Start(..2);
        Apply(site, "Deployment/d", Spec(2));
        Assert.Equal(2, PodsOn(site.Run(5).Start(2.., seconds: 35), 1..2).Length);
        Assert.Equal(2, PodsOn(site.Unplug(1..2, seconds: 20), 2..).Length);

        static NodeConfig Full(NodeConfig config) =>
            config with { Card = config.Card with { Allocatable = config.Card.Allocatable with { Pods = 0 } } };
    }

    [Fact]
    public void A_guest_that_is_cut_off_for_long_changes_none_of_the_others_objects()
    {
        var site = Start(1, 1);
        var job = Workloads.Spec("\"activeDeadlineSeconds\":60", pod: "\"restartPolicy\":\"Never\",");
        Apply(site, "Job/j", job);
        Apply(site, "CronJob/c", $$"""{"schedule":"* * * * *","jobTemplate":{"spec":{{Workloads.Job("once", "\"backoffLimit\":0")}} } }""");
        Apply(site, "Deployment/d", Spec(1));
        site.Run(5).Cut(1..).Run(30);
        Apply(site, "HorizontalPodAutoscaler/d", node: 1, spec: """
            {"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"},"minReplicas":3,"maxReplicas":4}
            """);
        var objects = site.Run(1)[1].Machine!.Slots.Objects;
        var before = objects.All.Select(one => (one.Name, one.Version)).ToArray();

        site.Run(600);

        Assert.Equal(before, objects.All.Select(one => (one.Name, one.Version)));
        Assert.Null(objects.Find(Workloads.NameOf("Job/j"))!.End);
    }

    [SystemTest]
    [Theory, MemberData(nameof(RosterTests.Seeds), MemberType = typeof(RosterTests))]
    public void No_fault_of_guests_costs_the_servers_their_majority_or_doubles_their_pods(int seed)
    {
        var random = new RandomStream((ulong)seed);
        var servers = 1 + random.Below(3);
        var site = Shop(servers, 4);
        var office = PodsOn(site, ..servers);
        var voters = site.Voters(0).Names;
        for (var step = 0; step < 30; step++)
        {
            var guest = site[servers + random.Below(4)];
            if (!guest.IsUp) guest.Start();
            else if (random.Chance(0.2)) guest.LosePower();
            else if (random.Chance(0.2)) SimShutdown.Begin(guest, leaves: false);
            else if (random.Chance(0.6)) site.Cut(guest.Index..);
            else site.Heal();
            site.Run(Math.Pow(60_000, random.Unit()) / 1000);

            Assert.All(site.World.Nodes[..servers], server => Assert.True(server.Machine!.Members.Authority.HasMajority));
            Assert.Equal(voters, site.Voters(0).Names);
            Assert.Equal(office, PodsOn(site, ..servers));
            Assert.Empty(PodsOn(site, servers..).Select(run => run.Pod).Intersect(office.Select(run => run.Pod)));
        }
    }

    static NodeConfig AsGuest(NodeConfig config) => config with { Card = GuestRole.CardOf(config.Card) };

    static NodeConfig AsRegular(NodeConfig config) =>
        config with { Card = config.Card with { Labels = Labels.Of(config.Card.Labels.Where(label => label.Key != GuestRole.Label)) } };

    static Site Start(int servers, int guests) => new Site(servers + guests, isOneCluster: false).Configure(servers.., AsGuest).Start(..);

    /// <summary>The servers run workers, each the only replica of its workload. A guest runs the till.</summary>
    static Site Shop(int servers, int guests)
    {
        var site = new Site(servers + guests, isOneCluster: false).Configure(servers.., AsGuest).Start(..servers);
        var worker = Workloads.Annotated(Spec(1), "gossip.dev/rebalance", "false");
        for (var at = 0; at < 2 * servers; at++) Apply(site, $"Deployment/worker{at}", worker);
        Apply(site.Run(10).Start(servers..), "Deployment/till", Spec(1, $$"""  "nodeSelector":{"{{GuestRole.RoleLabel}}":""}, """));
        Assert.Equal((2 * servers, 1), (PodsOn(site.Run(10), ..servers).Length, PodsOn(site, servers..).Length));
        return site;
    }

    static void Restart(Site site, int node, Func<NodeConfig, NodeConfig> change, bool crash)
    {
        var one = node..(node + 1);
        _ = crash ? site.Unplug(one, seconds: 1) : site.Stop(one);
        site.Configure(one, change).Start(one, seconds: 50);
    }

    static void AssertClusterOfOne(Site site, string name)
    {
        Assert.Equal(["n00"], site.Voters(0).Names);
        Assert.True(AuthorityOf(site, 0) is { IsConnected: true, Known: 1 });
        Assert.Empty(site.Problems(0));
        var running = PodsOn(site, ..1).Length;
        Assert.Equal("", Apply(site, $"Deployment/{name}", Spec(1)).Warning);
        Assert.Equal(running + 1, PodsOn(site.Run(5), ..1).Length);
        Assert.True(site.CreatesLease(0, name));
    }

    static string Spec(int replicas, string pod = "") => Workloads.Spec($"\"replicas\":{replicas}", pod: pod);

    static ObjectStored Apply(Site site, string name, string spec, int node = 0)
    {
        var fields = JsonNode.Parse(spec)!.AsObject()
            .Select(field => new ObjectField($"spec.{field.Key}", Encoding.UTF8.GetBytes(field.Value!.ToJsonString())));
        return Assert.IsType<ObjectStored>(site.Ask(node, new CreateObject(Workloads.NameOf(name), "v1", [.. fields])));
    }

    static PodRun[] PodsOn(Site site, Range nodes) =>
        [.. site.World.Nodes[nodes].SelectMany(node => node.Runtime.Pods.Where(pod => pod.Value.IsAnythingUp).Select(pod => pod.Key))];

    static Authority AuthorityOf(Site site, int node) => site[node].Machine!.Members.Authority;

    static int[] WithMajority(Site site) =>
        [.. site.World.Nodes.Where(node => node.Machine is { Members.Authority.HasMajority: true }).Select(node => node.Index)];
}
