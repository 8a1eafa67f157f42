using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>A host with many locks must not answer late responses with more requests, which would make them later still.</summary>
public sealed class BusyHostTests
{
    const int Locks = 1000, RequestBytes = 32;

    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);
    readonly Dictionary<long, LockStatus> locks = [];

    SimNode Holder => cluster.Nodes[0];

    long Requests => cluster.Sent.GetValueOrDefault((Holder.Index, MessageKind.LockRequest)) / RequestBytes;

    [Fact]
    public void A_voter_that_does_not_respond_is_the_only_one_that_is_asked_again()
    {
        AcquireAll();
        cluster.Run(10);
        cluster.Nodes[2].Pause();
        cluster.Sent.Clear();

        cluster.Run(6);

        Assert.InRange(Requests, 0, 2 * Locks);
        Assert.Equal(Enumerable.Repeat(LockStatus.Held, Locks), locks.Values);
    }

    [Fact]
    public void Few_locks_are_requested_while_the_voters_are_silent()
    {
        foreach (var voter in cluster.Nodes[1..]) voter.Pause();
        var requested = new RequestedLocks(cluster.World);
        cluster.World.Check([requested]);

        AcquireAll();
        cluster.Run(2);

        // One full window of attempts, and the smallest window once those have failed.
        Assert.InRange(requested.Hashes.Count, 1, 256 + 16);
        foreach (var voter in cluster.Nodes[1..]) voter.Resume();
        cluster.Run(3);
        Assert.Equal(Enumerable.Repeat(LockStatus.Held, Locks), locks.Values);
    }

    [Fact]
    public void A_shared_renewal_counts_although_its_response_comes_after_the_next_was_sent()
    {
        AcquireAll(fastFailover: false);
        cluster.Run(10);
        cluster.Sent.Clear();

        for (var pause = 0; pause < 20; pause++)
        {
            foreach (var voter in cluster.Nodes[1..]) voter.Pause();
            cluster.Run(1.5);
            foreach (var voter in cluster.Nodes[1..]) voter.Resume();
            cluster.Run(0.01);
        }

        Assert.Equal(0, Requests);
        Assert.Equal(Enumerable.Repeat(LockStatus.Held, Locks), locks.Values);
    }

    sealed class RequestedLocks(World world) : Checker(world, "")
    {
        public HashSet<ulong> Hashes { get; } = [];

        public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind == MessageKind.LockRequest) Hashes.Add(Codec.Read<LockRequest>(body).Claim.Lock);
        }
    }

    void AcquireAll(bool fastFailover = true)
    {
        Holder.Signalled += (_, hostEvent) => locks[((LockChanged)hostEvent).Id] = ((LockChanged)hostEvent).Status;
        for (var id = 0; id < Locks; id++)
            Holder.Ask(new AcquireLock(id, $"lock/{id}", Waits: true) { FastFailover = fastFailover }, _ => { });
    }
}
