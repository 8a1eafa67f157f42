using System.Collections.Immutable;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Runtimes;

public sealed class NetworkDriverTests
{
    /// <summary>A machine whose rules are written when the test says so.</summary>
    sealed class SlowNetwork : IPodNetwork
    {
        public TaskCompletionSource Written { get; } = new();

        NetworkTerms IPodNetwork.Terms { get; } = new(AddressPlan.Services, null);
        Task IPodNetwork.Apply(NetworkPlan plan) => Written.Task;
        Task<ImmutableArray<NetworkFinding>> IPodNetwork.CheckAsync(CancellationToken cancel) => throw new NotSupportedException();
        Task IPodNetwork.RemoveAsync() => Task.CompletedTask;
        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Where_there_are_policies_nothing_of_a_pod_runs_before_the_machine_knows_it()
    {
        await using var cluster = new NodeCluster();
        await cluster.StartAsync("a");
        await cluster["a"].AskAsync(new CreateObject(new ObjectName("NetworkPolicy", "default", "closed"), "networking.k8s.io/v1", []));
        var (network, copies) = (new SlowNetwork(), new Copies());
        await cluster.StartAsync("b", options =>
        {
            options.Network = _ => network;
            options.AddWorkload("mailer", 1, copies.RunAsync);
        });
        await NodeCluster.UntilAsync(cluster["b"], view => view.Pods.Any(pod => pod.Ip.Length > 0));
        Assert.Equal(0, copies.Count);
        network.Written.SetResult();
        await copies.UntilAsync(now => now.Count == 1);
    }
}
