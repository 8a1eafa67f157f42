using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Runs;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Templates change while pods run; what a rollout may take away is checked all along (W1).</summary>
public class RolloutTests
{
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void Pods_change_step_by_step_and_the_rollout_ends(ulong seed)
    {
        var cluster = Cluster.Of(6).Seed(seed).Pods(24).ExpectOneOwnerPerPod().For(20.Seconds()).Edit().For(1.Seconds()).ExpectRolledOut()
            .ExpectRest();
        Assert.True(cluster.Sometimes("a rollout takes a step") > 2);
    }

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL)]
    public void A_rollout_goes_on_when_its_keeper_dies(ulong seed)
    {
        var cluster = Cluster.Of(5).Seed(seed).Pods(30).ExpectOneOwnerPerPod().For(10.Seconds());
        for (var node = 0; node < 5; node++) cluster.Edit().For(300.Milliseconds()).Kill(node).For(10.Seconds()).Restart(node);
        cluster.ExpectRolledOut().ExpectRest();
    }

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Both_sides_of_a_partition_roll_out_and_one_plan_is_left(ulong seed) =>
        Cluster.Of(6).Seed(seed).Pods(18).ExpectOneOwnerPerPod().For(10.Seconds()).Partition(0..3).For(15.Seconds())
            .Edit().For(20.Seconds()).Heal().ExpectOneOwnerPerPod().ExpectRolledOut().ExpectRest();

    /// <summary>Beside all that a seed draws: faults, scaling, drains, Jobs and ticks. GOSSIP_SEEDS says how many seeds.</summary>
    [Fact]
    [SystemTest]
    public void Edits_undos_and_pauses_at_random_break_no_law()
    {
        var seen = new Sometimes();
        // 75: a pause ended old pods that served. 231, 303: an undo counted on pods that were ending. 83: a crash was blamed on a step.
        int[] found = [75, 83, 231, 303];
        foreach (var seed in found.Union(Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS") ?? "8"))))
        {
            var scenario = new RandomScenario(new SimOptions(Nodes: 4, Pods: 12, Seeds: 1), (ulong)seed);
            Meddle(scenario.World, scenario.World.RandomStream.For("meddler"));
            scenario.Run();
            Assert.True(scenario.World.Violations.Count == 0, $"with the meddler: {string.Join('\n', scenario.World.Violations)}");
            seen.Add(scenario.World.Sometimes);
        }
        Assert.All(["edit", "undo", "pause", "resume"], what => Assert.True(seen[what] > 0));
    }

    /// <summary>Every few seconds, at any node. After the heal it only resumes.</summary>
    static void Meddle(World world, RandomStream random) => world.After(random.Between(200.Milliseconds(), 6.Seconds()), () =>
    {
        Meddle(world, random);
        if (world.Nodes[random.Below(world.Nodes.Length)] is not { IsUp: true, IsPaused: false } node
            || node.Machine!.Slots.Objects.Find(Manifests.NameOf("web-0")) is not { } held) return;
        var (what, path, json) = (world.IsHealed ? -1 : random.Below(5)) switch
        {
            0 => ("edit", Fields.Template, Encoding.UTF8.GetString(held.Json(Fields.Template).Span).Replace("VERSION", "VERSION_")),
            1 when held.Revisions is [.., var last, _] => ("undo", Fields.Template, Encoding.UTF8.GetString(last.Json.Span)),
            2 => ("pause", "spec.paused", "true"),
            _ => ("resume", "spec.paused", "null"),
        };
        world.Sometimes.Count(what);
        ObjectField[] changes = [new(path, Encoding.UTF8.GetBytes(json)), new("spec.progressDeadlineSeconds", "60"u8.ToArray())];
        node.Ask(new ReplaceObject(held.Name, 0, [.. changes.UnionBy(ViewBuilder.View(held).Fields, field => field.Path)]), _ => { });
    });
}
