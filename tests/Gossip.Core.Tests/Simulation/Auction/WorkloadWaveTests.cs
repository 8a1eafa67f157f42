using Gossip.Core.Scheduling;

namespace Gossip.Simulation.Tests;

/// <summary>Many Deployments that are created in a row are placed together, and nothing else waits for them.</summary>
public sealed class WorkloadWaveTests
{
    const int Replicas = WorkloadWaves.FreePods / WorkloadWaves.FreeWorkloads;
    static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(100);

    readonly LoadedCluster cluster = new([4, 4, 4, 4]);

    [Fact]
    public void The_later_ones_wait_until_the_writes_pause_and_other_namespaces_do_not()
    {
        CreateInARow("first", WorkloadWaves.FreeWorkloads, Replicas);
        cluster.Deploy("other", @namespace: "other");
        CreateInARow("later", 8, replicas: 2);
        Assert.Equal((WorkloadWaves.FreePods, 1, 0), (Placed("first"), Placed("other"), Placed("later")));

        cluster.Run(2);
        Assert.Equal(16, Placed("later"));
    }

    [Fact]
    public void Small_ones_never_wait()
    {
        CreateInARow("small", 12, replicas: 3);
        Assert.InRange(Placed("small"), 33, 36);
    }

    [Fact]
    public void Writes_without_a_pause_delay_no_pod_for_more_than_five_seconds()
    {
        CreateInARow("first", WorkloadWaves.FreeWorkloads, Replicas);
        CreateInARow("later", 1, replicas: 2);
        CreateInARow("rest", (int)(WorkloadWaves.MaxLength / Gap), replicas: 1);
        Assert.Equal(2, Placed("later"));
    }

    void CreateInARow(string prefix, int count, int replicas)
    {
        for (var i = 0; i < count; i++)
        {
            cluster.Deploy($"{prefix}-{i}", replicas);
            cluster.World.RunUntil(() => false, Gap, Gap);
        }
    }

    int Placed(string prefix) => cluster.World.Nodes[0].Machine!.Slots.Slots
        .Count(slot => slot.Workload.Name.StartsWith(prefix, StringComparison.Ordinal) && !slot.Admissions.IsEmpty);
}
