using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Tests;

/// <summary>Counts work that must not grow with the cluster.</summary>
public sealed class CostTests
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250), Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Three nodes with room for 50 pods each, of which the first ones are started.</summary>
    static (World World, Meter Meter) Start(int started)
    {
        var world = new World(3, 1, NodeTimings.Lan, index => Manifests.Node(index, 50), () => nameof(CostTests), WorldFaults.None);
        var meter = new Meter(world);
        world.Check([meter]);
        foreach (var node in world.Nodes[..started]) node.Start();
        world.RunFor(TimeSpan.FromSeconds(10));
        return (world, meter);
    }

    static int Placed(World world) => world.Nodes[0].Machine!.View(world.Nodes[0].Now).Pods.Count(pod => pod.Standing is not null);

    [Fact]
    public void Alike_Pending_pods_retry_together_and_nothing_is_written_although_responses_get_lost()
    {
        var (world, meter) = Start(3);
        world.Nodes[0].Ask(Manifests.Deployment("waiting", 300, 1_000_000), _ => { });
        world.RunFor(TimeSpan.FromSeconds(70));
        world.Network.Faults = world.Network.Faults with { Loss = 0.02 };
        (meter.Asks, meter.Records) = (0, 0);
        world.RunFor(TimeSpan.FromMinutes(3));
        // At most one round a minute, which asks three nodes, and perhaps once more.
        Assert.InRange(meter.Asks, 1, 4 * 3 * 2);
        Assert.Equal(0, meter.Records);
        Assert.All(world.Nodes[1].Machine!.View(world.Nodes[1].Now).Pods, pod => Assert.True(pod.HasFailedScheduling));
    }

    [Fact]
    public void Pending_pods_fill_a_new_node_at_once()
    {
        var (world, _) = Start(2);
        world.Nodes[0].Ask(Manifests.Deployment("waiting", 300, 100), _ => { });
        world.RunFor(TimeSpan.FromSeconds(70));
        Assert.Equal(100, Placed(world));
        world.Nodes[2].Start();
        Assert.True(world.RunUntil(() => Placed(world) == 150, TimeSpan.FromSeconds(15), Step), $"{Placed(world)} are placed");
    }

    [SystemTest]
    [Theory]
    [InlineData(30)]
    [InlineData(150)]
    [InlineData(600)]
    public void A_joining_node_is_sent_each_row_about_once(int objects)
    {
        const int Bytes = 16_000;
        var (world, meter) = Start(2);
        var value = System.Text.Encoding.UTF8.GetBytes($"\"{new string('x', Bytes)}\"");
        for (var i = 0; i < objects; i++)
            world.Nodes[0].Ask(new CreateObject(new ObjectName("ConfigMap", "default", $"c{i}"), "v1", [new("data.a", value)]), _ => { });
        Assert.True(world.RunUntil(() => HasAll(world.Nodes[1]), Timeout, Step));
        world.RunFor(TimeSpan.FromSeconds(20));
        meter.Joiner = world.Nodes[2];
        world.Nodes[2].Start();
        Assert.True(world.RunUntil(() => HasAll(world.Nodes[2]), Timeout, Step));
        world.RunFor(TimeSpan.FromSeconds(5));
        Assert.InRange(meter.JoinerBytes, objects * Bytes, 1.1 * objects * Bytes);

        bool HasAll(SimNode node) => node.Machine?.Tables.Table.Count >= objects;
    }

    [SystemTest]
    [Fact]
    public void The_view_of_one_more_Deployment_with_its_Service_allocates_as_much_in_a_large_cluster()
    {
        var (world, _) = Start(1);
        var (node, count) = (world.Nodes[0], 0);
        var small = CostBeside(100);
        Assert.InRange(CostBeside(1000), 1, 3 * small); // the list of events is copied, and holds 4,096 at most

        long CostBeside(int others)
        {
            while (count < others) Add();
            world.RunFor(TimeSpan.FromSeconds(1));
            node.Machine!.View(node.Now);
            Add();
            world.RunFor(TimeSpan.FromMilliseconds(100));
            var before = GC.GetAllocatedBytesForCurrentThread();
            var view = node.Machine.View(node.Now);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal(count, view.Endpoints.Length);
            return allocated;
        }

        void Add()
        {
            var deployment = Manifests.Deployment($"d{count}", 1, 100);
            node.Ask(deployment with
            {
                Fields = [.. deployment.Fields.Select(field => field.Path != Fields.Template ? field : field with { Json = Gated })],
            }, _ => { });
            node.Ask(Manifests.Service($"d{count++}"), _ => { });
        }
    }

    static readonly byte[] Gated =
        """{"spec":{"schedulingGates":[{"name":"wait"}],"runtimeClassName":"process","containers":[{"name":"a"}]}}"""u8.ToArray();

    sealed class Meter(World world) : Checker(world, "cost")
    {
        public int Asks { get; set; }
        public int Records { get; set; }
        public SimNode? Joiner { get; set; }
        public double JoinerBytes { get; private set; }

        public override void Logged(SimNode node, ReadOnlySpan<byte> record) => Records++;

        public override void MessageArrives(SimNode at, NodeId sender, MessageKind kind, ReadOnlyMemory<byte> body) =>
            Asks += kind == MessageKind.BidRequest ? 1 : 0;

        public override void Before(SimNode node, in NodeInput input)
        {
            if (node == Joiner && input.Kind is NodeInputKind.DatagramArrived or NodeInputKind.FrameArrived)
                JoinerBytes += input.Bytes.Length;
        }
    }
}
