using System.Text.Json;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Headers, unique jobs and names beside a host of an earlier release.</summary>
public sealed class MixedReleaseJobTests
{
    static readonly QueueCall WithHeaders =
        QueueCall.Of(QueueOperation.Enqueue, "job") with { Body = JobEnvelope.Wrap("""{"tenant":"7"}"""u8, "1"u8.ToArray()) };

    readonly JobCluster cluster = new(3);

    [Fact]
    public void Enqueues_that_need_the_new_release_are_rejected_until_the_last_host_has_it()
    {
        QueueCall[] calls = [WithHeaders, HostCluster.Item("sync", 0) with { Details = new() { IsUniqueWhileActive = true } }];
        var caller = cluster.Nodes[0];
        var old = cluster.Nodes[2];
        Restart(old, "0.4.0");

        foreach (var call in calls)
        {
            var refused = Assert.IsType<Refused>(cluster.Hosts.Ask(caller, new CallQueue(HostCluster.Queue, call)));
            Assert.Contains($"{old.Config.Card.Name} runs an older", refused.Message, StringComparison.Ordinal);
        }
        Assert.Equal(QueueStatus.Done, cluster.Hosts.Enqueue(caller, "plain").Status);
        Restart(old, "0.5.0");
        Assert.All(calls, call => Assert.Equal(QueueStatus.Done, cluster.Hosts.Call(caller, call).Status));
    }

    [Fact]
    public void An_old_host_that_joins_later_is_given_no_job_with_headers_and_could_not_read_it()
    {
        cluster.Hosts.Call(cluster.Nodes[0], WithHeaders);
        var old = cluster.Nodes.Except(cluster.Hosts.Holders).Single();
        Restart(old, "0.4.0");

        cluster.Serve(old);
        cluster.Run(20);
        Assert.Empty(cluster.Started);
        Assert.Contains(DispatchHealth.NoHandler, cluster.Problems);
        cluster.Serve(cluster.Owner);
        cluster.Run(2);

        Assert.Equal(["job"], cluster.Started);
        Assert.ThrowsAny<JsonException>(() => JsonDocument.Parse(WithHeaders.Body));
    }

    [Theory, InlineData("0.5.0", 1), InlineData("0.6.0", 0)]
    public void Named_jobs_are_accepted_beside_an_older_host_with_one_warning(string release, int warnings)
    {
        foreach (var node in cluster.Nodes) Restart(node, node.Index == 2 ? release : "0.6.0");

        foreach (var id in (string[])["first", "second"])
        {
            var named = HostCluster.Item(id, 0) with { Details = new() { Name = "Brew" } };
            Assert.Equal(QueueStatus.Done, cluster.Hosts.Call(cluster.Nodes[0], named).Status);
        }

        Assert.Equal(warnings, cluster.Hosts.World.Sometimes[JobNameWarning.Reason]);
    }

    void Restart(SimNode node, string release)
    {
        node.Kill();
        node.Config = node.Config with { Release = release };
        node.Start();
        cluster.Run(5);
    }
}
