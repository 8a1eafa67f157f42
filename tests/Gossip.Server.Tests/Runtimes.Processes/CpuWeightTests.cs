using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class CpuWeightTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-weights-");

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData(false, "26 1536 1562")]
    [InlineData(true, "1 59 60")]
    public void Pods_are_weighted_by_request_above_a_minimum_and_their_runtime_gets_the_sum(bool isUnified, string weights)
    {
        var tree = new CgroupTree(isUnified, "n", ImmutableSortedDictionary<string, string>.Empty.Add("cpu", folder.FullName));
        tree.Group(folder.CreateSubdirectory("batch").Name).SetWeight(default);
        tree.Group(folder.CreateSubdirectory("db").Name).SetWeight(new MilliCpu(1500));
        tree.UpdateWeight();

        Assert.Equal(weights, WeightsOf(tree, "batch", "db", "."));
    }

    [Fact]
    [SystemTest]
    public async Task The_kernel_has_the_weight_of_a_running_pod()
    {
        var launch = IsolatedPod.Of("until [ -e /tmp/end ]; do sleep 0.01; done");
        launch = launch with { Template = launch.Template with { Requests = Resources.Zero with { Cpu = new MilliCpu(1500) } } };

        await IsolatedPod.RunAsync(folder.FullName, [], launch, meanwhile: async (runtime, _) =>
        {
            var tree = IsolationTools.FindGroups(Path.Combine(folder.FullName, "pods"))!;
            Assert.Equal(tree.IsUnified ? "59 59" : "1536 1536", WeightsOf(tree, tree.Pods().Single(), "."));
            var console = new PodConsole(null, Stream.Null, Stream.Null, null);
            await runtime.ExecAsync(launch.Pod, "main", ["touch", "/tmp/end"], console, default);
        });
    }

    static string WeightsOf(CgroupTree tree, params string[] groups) => string.Join(' ', groups.Select(group =>
        File.ReadAllText($"{tree.Folder("cpu", group)}/{(tree.IsUnified ? "cpu.weight" : "cpu.shares")}").Trim()));
}
