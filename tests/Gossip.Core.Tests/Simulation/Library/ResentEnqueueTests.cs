using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>An enqueue that is sent several times is rejected only if none of its sends has stored a job.</summary>
public sealed class ResentEnqueueTests
{
    readonly JobCluster cluster = new(3) { Seconds = _ => 0.2 };
    readonly Dictionary<string, QueueStatus> responses = [];
    int calls;

    [Fact]
    public void In_handovers()
    {
        cluster.Serve(cluster.Nodes);
        var caller = cluster.Nodes[2];
        cluster.Hosts.Cordon(caller);
        for (var deploy = 0; deploy < 6; deploy++)
        {
            KeepCalling(caller, seconds: 3);
            cluster.Run(0.5);
            var owner = cluster.Owner;
            cluster.Stop(owner);
            cluster.Serve(owner);
            cluster.Run(31); // Or it would count as a host that keeps restarting.
        }

        AssertResponsesAreTrue();
    }

    [Fact]
    public void While_the_owner_responds_more_slowly_than_calls_are_repeated()
    {
        cluster.Serve(cluster.Nodes);
        cluster.Hosts.Enqueue(cluster.Nodes[0], "first");
        cluster.Run(1);
        var caller = cluster.Nodes.Except(cluster.Hosts.Holders).Single();
        foreach (var home in cluster.Hosts.Holders) home.SyncDelay = TimeSpan.FromSeconds(2.5);
        KeepCalling(caller, seconds: 20);
        cluster.Run(30);

        AssertResponsesAreTrue();
    }

    void KeepCalling(SimNode caller, double seconds)
    {
        var name = $"call {++calls}";
        var call = HostCluster.Item($"{calls % 5}", 0) with { Trace = name, Details = new JobDetails { IsUniqueWhileActive = true } };
        caller.Ask(new CallQueue(HostCluster.Queue, call), reply => responses[name] = Assert.IsType<QueueReply>(reply).Result.Status);
        if (seconds > 0) cluster.Hosts.World.After(TimeSpan.FromSeconds(0.01), () => KeepCalling(caller, seconds - 0.01));
    }

    void AssertResponsesAreTrue()
    {
        cluster.Run(20);
        var stored = responses.Where(response => response.Value == QueueStatus.Done).Select(response => response.Key).ToHashSet();

        Assert.Equal(calls, responses.Count);
        Assert.InRange(stored.Count, 10, calls / 2);
        Assert.Equal(stored, cluster.Runs.Select(run => run.Item.Trace).Where(name => name != "").ToHashSet());
    }
}
