using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>The same workload goes once through a rollout, and once through moves or a drain. The move is never the worse one.</summary>
public sealed class MoveTwinTests
{
    public enum Change { Rollout, Rebalance, Drain }

    sealed record App(int Replicas, int Surge, bool HasProbe, SimProgram Program, bool HasBudget, int? SparePods);

    /// <param name="MaxLeaders">The most processes with one name. All of them would renew a Lease that is held in that name.</param>
    sealed record Outcome(int MaxPods, int MinReady, int FailedCalls, int MaxLeaders, int Replaced);

    public static TheoryData<ulong> Seeds(int first, int count) => [.. Enumerable.Range(first, count).Select(seed => (ulong)seed)];

    [Theory, MemberData(nameof(Seeds), 1, 4)]
    public void A_move_is_as_safe_as_a_rollout(ulong seed)
    {
        var app = Draw(seed);
        var rollout = Run(app, Change.Rollout, seed);
        foreach (var change in (Change[])[Change.Rebalance, Change.Drain])
        {
            // A drain must end, so it stops a pod first if the quota has no room for a second one.
            if (change == Change.Drain && app.SparePods == 0) continue;
            var moved = Run(app, change, seed);
            var isAsSafe = moved.MaxPods <= rollout.MaxPods && moved.MinReady >= rollout.MinReady
                && moved.FailedCalls <= rollout.FailedCalls && moved.MaxLeaders <= rollout.MaxLeaders;
            Assert.True(isAsSafe, $"{app}\n{Change.Rollout}: {rollout}\n{change}: {moved}");

            var canMove = app is { Program.CrashesAfter: null, SparePods: not 0 };
            Assert.Equal(new Outcome(moved.MaxPods, app.Replicas, 0, 1, canMove ? app.Replicas : 0), moved);
        }
    }

    [SystemTest]
    [Theory, MemberData(nameof(Seeds), 5, 28)]
    public void A_move_is_as_safe_as_a_rollout_for_more_workloads(ulong seed) => A_move_is_as_safe_as_a_rollout(seed);

    static App Draw(ulong seed)
    {
        var random = new RandomStream(seed);
        var program = (seed % 4) switch
        {
            1 => new SimProgram(ListensAfter: (15 + random.Below(60)).Seconds()),
            2 => new SimProgram(ListensAfter: random.Below(20).Seconds()) is var slow && random.Chance(0.5)
                ? slow with { CrashesAfter = slow.ListensAfter + 7.Seconds() }
                : new SimProgram(CrashesAfter: 7.Seconds()),
            _ => new SimProgram(),
        };
        int? spare = random.Chance(0.4) ? random.Below(3) : null;
        return new App(1 + random.Below(5), 1 + random.Below(2), random.Chance(0.5), program, random.Chance(0.5), spare);
    }

    static Outcome Run(App app, Change change, ulong seed)
    {
        var cluster = Start(app, seed);
        var originals = cluster.Runs;
        foreach (var node in cluster.World.Nodes) node.Runtime.Program = app.Program;
        if (change == Change.Rollout) cluster.Ask(new ReplaceObject(Manifests.NameOf("web"), 0, FieldsOf(app, restartedAt: "now")));
        else if (change == Change.Rebalance) cluster.Rebalance("all");
        else cluster.Operators.Drain(0, startsFirst: true);

        var outcome = new Outcome(0, app.Replicas, 0, 0, 0);
        var seconds = 60 + app.Replicas * (20 + (int)app.Program.ListensAfter.TotalSeconds);
        cluster.Run(seconds, () =>
        {
            outcome = Observe(cluster.World, outcome);
            return true;
        });
        return outcome with { Replaced = originals.Except(cluster.Runs).Count() };
    }

    /// <summary>All replicas are on the first node, and prefer the second.</summary>
    static LoadedCluster Start(App app, ulong seed)
    {
        var cluster = new LoadedCluster([8, 8, 8], seed: seed);
        cluster.OnlyOn(0, () => cluster.Ask(new CreateObject(Manifests.NameOf("web"), "apps/v1", FieldsOf(app, restartedAt: "never"))));
        cluster.Serve("web");
        if (app.HasBudget) cluster.Operators.Budget("web", "maxUnavailable", "1");
        if (app.SparePods is { } spare) cluster.Quota(app.Replicas + spare);
        Assert.True(cluster.Run(30).AreReady(app.Replicas));
        return cluster;
    }

    static ImmutableArray<ObjectField> FieldsOf(App app, string restartedAt)
    {
        var probe = app.HasProbe ? """ "readinessProbe":{"tcpSocket":{"port":80},"periodSeconds":1,"failureThreshold":1}, """ : "";
        var template = $$"""
            {"metadata":{"labels":{"app":"web"},"annotations":{"kubectl.kubernetes.io/restartedAt":"{{restartedAt}}"} },
            "spec":{ {{LoadedCluster.Prefers(1)}} "runtimeClassName":"process","containers":[{ {{probe}} "name":"main","command":["x"]}]} }
            """;
        return
        [
            PlanTests.Field(Fields.Replicas, $"{app.Replicas}"), PlanTests.Field(Fields.Selector, """{"matchLabels":{"app":"web"}}"""),
            PlanTests.Field("spec.strategy", $$"""{"rollingUpdate":{"maxSurge":{{app.Surge}},"maxUnavailable":0} }"""),
            PlanTests.Field(Fields.Template, template),
        ];
    }

    /// <summary>Each node calls every endpoint that it knows.</summary>
    static Outcome Observe(World world, Outcome before)
    {
        var pods = world.Nodes.SelectMany(node => node.Runtime.Pods.Values).ToList();
        var serving = pods.Where(pod => pod.Runs && world.Elapsed >= pod.ListensAt).Select(pod => pod.Ip).ToHashSet();
        var endpoints = world.Nodes.Select(node => node.Machine!.View(node.Now).Endpoints.Single().Ready).ToList();
        var failed = endpoints.Sum(known => known.IsEmpty ? 1 : known.Count(endpoint => !serving.Contains(endpoint.Ip)));
        var leaders = pods.Where(pod => pod.IsAnythingUp).CountBy(pod => pod.Launch.Name).Select(same => same.Value).DefaultIfEmpty().Max();

        // As for maxSurge, a pod that is terminating does not count.
        var slots = world.Nodes.Select(node => node.Machine!.Slots);
        var active = slots.Max(table => table.Slots.Sum(slot => slot.IsDesired ? slot.Admissions.Count(slot.Counts) : 0));
        return new Outcome(
            Math.Max(before.MaxPods, active), Math.Min(before.MinReady, endpoints.Min(known => known.Length)),
            before.FailedCalls + failed, Math.Max(before.MaxLeaders, leaders), Replaced: 0);
    }
}
