using System.Text;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Core.Shards;
using Gossip.Core.Survey;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Broken and slow links between nodes that are all alive.</summary>
public class LinkTests
{
    World world = null!;

    [Fact]
    public void A_host_that_joins_behind_a_broken_link_starts_no_shard_twice()
    {
        Start(4, running: 3);
        var running = RunShards(handlersEnd: true);
        foreach (var node in world.Nodes[..3]) DeclareShards(node);
        Await(() => running.Count == 12);
        Sever(2, 3);
        world.Nodes[3].Start();
        DeclareShards(world.Nodes[3]);
        Await(() => running.Count == 12 && running.Values.Count(host => host == 3) == 3);
        AwaitProblems("", "", "PeerUnreachable", "PeerUnreachable");
        world.Network.Heal();
        AwaitProblems("", "", "", "");
    }

    [Fact]
    public void A_shard_that_cannot_move_to_its_owner_is_reported()
    {
        Start(2);
        var running = RunShards(handlersEnd: false);
        DeclareShards(world.Nodes[0]);
        Await(() => running.Count == 12);
        world.RunFor(20.Seconds());
        Assert.Equal(["", ""], Problems());
        DeclareShards(world.Nodes[1]);
        AwaitProblems("ShardsUnowned", "ShardsUnowned");
    }

    [Fact]
    public void Another_relay_takes_over_when_the_first_loses_its_link()
    {
        Start(4);
        Sever(0, 1);
        AwaitProblems("PeerUnreachable", "PeerUnreachable", "", "");
        var link = world.Nodes[0].Machine!.Members.Links.Find(world.Nodes[1].Address)!;
        var first = link.Relay;
        Sever(world.NodeOf(first)!.Index, 1);
        Await(() => link.Relay != first && link.Relay != NodeId.None);
        world.RunFor(10.Seconds());
        for (var i = 0; i < 6; i++) Assert.Equal("", Write(0, $"object-{i}").Warning);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1350)]
    [InlineData(600)]
    public void An_idle_node_without_streams_is_not_ready_and_still_gets_large_writes(int? maxPacket)
    {
        Start(3);
        world.Network.MaxPacket[2] = maxPacket;
        world.Network.AcceptsNoStreams[2] = maxPacket is null;
        Await(() =>
        {
            Assert.All(world.Nodes[..2], node => Assert.False(node.Machine!.Members.Links.IsImpaired));
            return world.Nodes[0].Machine!.Members.Find(world.Nodes[2].Id)!.Capacity.IsNetworkImpaired;
        }, seconds: 90);
        AwaitProblems("", "", "NetworkImpaired");
        world.Network.Faults = world.Network.Faults with { Loss = 0.1, Duplication = 0.1 };
        Write(0, "large", bytes: 60_000);
        world.Network.Heal();
        AwaitProblems("", "", "");
        Await(() => world.Nodes.All(node => node.Machine!.Members.Live.ToArray().All(peer => peer.DownPaths == LinkPaths.None)));
        Write(0, "afterwards");
    }

    [Fact]
    public void A_frame_that_was_stuck_in_a_stream_is_not_read_after_later_ones()
    {
        Start(3);
        world.Network.MaxPacket[2] = 1350;
        var sender = world.Nodes[0];
        var receiver = world.Nodes[2];
        var queries = new QueryLog(world);
        world.Add(queries);
        void Send(ulong number) => sender.SendFrame(
            receiver.Address, new Outbox(sender.Id) { Boot = sender.Machine!.Boot }.Encode(new HostQuery(number)));
        Write(0, "blocks-the-stream");
        AwaitProblems("", "", "NetworkImpaired");
        Send(1);
        Write(0, "takes-the-tunnel");
        world.Network.Heal();
        world.RunFor(10.Seconds());
        Send(2);
        world.RunFor(1.Seconds());
        Assert.Equal([2UL], queries.Numbers);
    }

    [Fact]
    public void Both_ends_stay_ready_when_only_their_link_drops_streams()
    {
        Start(3);
        world.Network.BlockStreams(0, 2);
        Write(0, "large");
        AwaitProblems("LinkDegraded", "", "LinkDegraded");
        for (var i = 0; i < 60; i++)
        {
            world.RunFor(TimeSpan.FromSeconds(0.5));
            Assert.Equal(["LinkDegraded", "", "LinkDegraded"], Problems());
        }
    }

    [Fact]
    public void A_far_host_gets_a_lock_that_a_near_one_takes_often_and_briefly()
    {
        Start(3);
        Await(() => world.Nodes.All(node => node.Machine!.Voters.List?.Ids.Length == 3));
        SetDistances(0, 0, 80);
        var near = world.Nodes[0];
        var far = world.Nodes[2];
        near.Signalled = (_, signal) =>
        {
            if (signal is not LockChanged { Id: var id }) return;
            world.After(TimeSpan.Zero, () => near.Ask(new ReleaseLock(id), _ => { }));
            world.After(TimeSpan.FromSeconds(0.1), () => near.Ask(new AcquireLock(id + 1, "account", Waits: true), _ => { }));
        };
        near.Ask(new AcquireLock(1, "account", Waits: true), _ => { });
        world.RunFor(3.Seconds());
        var holds = false;
        far.Signalled = (_, signal) => holds |= signal is LockChanged { Status: LockStatus.Held };
        far.Ask(new AcquireLock(1, "account", Waits: true), _ => { });
        Await(() => holds, seconds: 2);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void A_node_that_starts_without_streams_joins_and_says_so(int running, bool blocksOutbound)
    {
        Start(3, running);
        world.Nodes[2].Kill();
        world.RunFor(5.Seconds());
        world.Network.AcceptsNoStreams[2] = true;
        for (var peer = 0; peer < 2 && blocksOutbound; peer++) world.Network.BlockStreams(2, peer);
        world.Nodes[2].Start();
        AwaitProblems("", "", "NetworkImpaired");
        Write(0, "large");
    }

    [Fact]
    public void Of_two_nodes_without_streams_one_stays_ready()
    {
        Start(2);
        world.Network.MaxPacket[0] = 1350;
        Write(0, "large");
        world.RunFor(20.Seconds());
        Assert.Equal(["", "NetworkImpaired"], Problems().Order());
    }

    [Fact]
    public void A_paused_peer_is_no_broken_link()
    {
        Start(3);
        world.Nodes[2].Pause();
        Await(() =>
        {
            var peer = world.Nodes[0].Machine!.Members.Find(world.Nodes[2].Id)!;
            Assert.Equal(LinkPaths.None, peer.DownPaths);
            return !peer.IsLive;
        });
    }

    [Fact]
    public void A_service_avoids_the_pods_behind_a_broken_link()
    {
        world = Cluster.Of(3).Ranges().ExpectAllMembersAgree().Served(3).ExpectRuns("served").World;
        var planners = world.Nodes.Select(_ => new NetworkPlanner()).ToArray();
        IEnumerable<int> Backends() => world.Nodes.Select(node =>
            planners[node.Index].Plan(node.Machine!.View(node.Now)).Balancers.Max(balancer => balancer.To.Length));
        Await(() => Backends().SequenceEqual([3, 3, 3]));
        Sever(0, 2);
        Await(() => Backends().SequenceEqual([2, 3, 2]), seconds: 6);

        // The name of a headless Service leaves the pod out, and the pod's own name stays.
        var service = planners[0].Plan(world.Nodes[0].Machine!.View(world.Nodes[0].Now)).Names.Single();
        var dns = new NameTable([service with { Address = null }]);
        Assert.Equal(2, dns.Find("served.default.svc.cluster.local")!.Addresses.Length);
        Assert.Equal(3, service.Hosts.Count(host => dns.Find($"{host.Host}.served.default.svc.cluster.local") is not null));
        world.Network.Heal();
        Await(() => Backends().SequenceEqual([3, 3, 3]));
    }

    [Theory]
    [InlineData(0, 40, 40, 50, 0)]
    [InlineData(0, 0, 80, 50, 0)]
    [InlineData(0, 0, 80, 1, 1)]
    [InlineData(10, 60, 150, 20, 5)]
    [InlineData(0, 40, 40, 300, 0)]
    public void Far_hosts_take_turns_at_a_lock(int first, int second, int third, int holdMs, int pauseMs)
    {
        Start(3);
        Await(() => world.Nodes.All(node => node.Machine!.Voters.List?.Ids.Length == 3));
        SetDistances(first, second, third);
        var turns = new int[3];
        var id = 0L;
        void Acquire(SimNode node) => node.Ask(new AcquireLock(++id, "account", Waits: true), _ => { });
        foreach (var host in world.Nodes)
        {
            host.Signalled = (node, signal) => world.After(TimeSpan.FromMilliseconds(holdMs), () =>
            {
                if (signal is not LockChanged { Status: LockStatus.Held } held) return;
                turns[node.Index]++;
                node.Ask(new ReleaseLock(held.Id), _ => { });
                world.After(TimeSpan.FromMilliseconds(pauseMs), () => Acquire(node));
            });
            Acquire(host);
        }
        Await(() => turns.Min() > 0, seconds: 8);
        Array.Clear(turns);
        world.RunFor(20.Seconds());
        Assert.True(turns.Min() >= 8 && turns.Min() >= 0.8 * turns.Max(), $"turns: {string.Join(", ", turns)}");
    }

    [Fact]
    public void Far_nodes_win_auctions_and_order_writes()
    {
        Start(3);
        SetDistances(150, 150, 150);
        Assert.Equal("", Write(0, "far").Warning);
        world.Nodes[0].Ask(Manifests.Deployment("web", 9, 100), _ => { });
        Await(() => world.Nodes.Sum(node => node.Runtime.Pods.Count) == 9);
        Assert.Equal(["", "", ""], Problems());
    }

    [Fact]
    public void A_far_voter_copies_many_pages_of_registers()
    {
        Start(3, running: 1);
        for (var i = 0; i < 5 * RegisterPage.Most; i++)
            world.Nodes[0].Ask(new CreateObject(new ObjectName("Lease", "default", $"lease-{i}"), "coordination.k8s.io/v1", []), _ => { });
        SetDistances(0, 80, 80);
        foreach (var node in world.Nodes) node.Start();
        Await(() => world.Nodes.All(node => node.Machine!.Voters.List is { Ids.Length: 3 } list && node.Machine.Registers.IsSettled(list)));
        Assert.Equal(5 * RegisterPage.Most, world.Nodes[2].Machine!.Registers.All.Count);
    }

    void Start(int nodes, int? running = null)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true };
        world = new World(nodes, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => nameof(LinkTests), faults);
        foreach (var node in world.Nodes[..(running ?? nodes)]) node.Start();
        world.RunFor(10.Seconds());
    }

    void Sever(int one, int other)
    {
        world.Network.Sever(one, other);
        world.Network.Sever(other, one);
    }

    void SetDistances(params int[] milliseconds)
    {
        foreach (var node in world.Nodes) world.Network.Distance[node.Index] = TimeSpan.FromMilliseconds(milliseconds[node.Index]);
        world.RunFor(15.Seconds());
    }

    static void DeclareShards(SimNode node) => node.Ask(new DeclareShards([("set", new ShardLayout(12, IsExclusive: false))]), _ => { });

    /// <summary>The host of each running shard. A second start throws.</summary>
    Dictionary<int, int> RunShards(bool handlersEnd)
    {
        Dictionary<int, int> running = [];
        foreach (var host in world.Nodes)
            host.Signalled = (node, signal) =>
            {
                if (signal is StartShard start) running.Add(start.Index, node.Index);
                else if (signal is StopShard stop && handlersEnd && running.Remove(stop.Index))
                    world.After(TimeSpan.Zero, () => node.Ask(new ShardEnded("set", stop.Index), _ => { }));
            };
        return running;
    }

    ObjectStored Write(int through, string called, int bytes = 3000)
    {
        var name = new ObjectName("ConfigMap", "default", called);
        var json = Encoding.UTF8.GetBytes($"\"{new string('x', bytes)}\"");
        ObjectStored? stored = null;
        world.Nodes[through].Ask(new CreateObject(name, "v1", [new("data.v", json)]), reply => stored = (ObjectStored)reply);
        Await(() => stored is not null && world.Nodes.All(node => node.Machine!.Slots.Objects.Find(name) is not null));
        return stored!;
    }

    IEnumerable<string> Problems() => world.Nodes.Select(node => string.Join(',', (node.Machine?.CheckHealth(node.Now) ?? [])
        .Select(problem => problem.Type).Intersect(["NetworkImpaired", "PeerUnreachable", "LinkDegraded", "ShardsUnowned"])));

    void AwaitProblems(params string[] expected) => Await(() => Problems().SequenceEqual(expected));

    void Await(Func<bool> holds, int seconds = 30) => Assert.True(
        world.RunUntil(holds, seconds.Seconds(), TimeSpan.FromMilliseconds(200)),
        $"problems: {string.Join('|', Problems())}; violations: {string.Join('\n', world.Violations)}");

    sealed class QueryLog(World world) : Checker(world, "")
    {
        public List<ulong> Numbers { get; } = [];

        public override void MessageArrives(SimNode node, NodeId sender, MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind == MessageKind.HostQuery) Numbers.Add(Codec.Read<HostQuery>(body).Number);
        }
    }
}
