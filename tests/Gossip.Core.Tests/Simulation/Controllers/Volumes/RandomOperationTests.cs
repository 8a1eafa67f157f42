using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Volumes;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Volumes;

/// <summary>An operation, and a fault at a random moment of it. GOSSIP_VOLUME_SEEDS gives a longer search.</summary>
[SystemTest]
public sealed class RandomOperationTests
{
    [Fact]
    public void No_synced_write_is_lost_and_the_volume_becomes_whole_again()
    {
        var seeds = ulong.Parse(Environment.GetEnvironmentVariable("GOSSIP_VOLUME_SEEDS") ?? "12", CultureInfo.InvariantCulture);
        for (var seed = 1UL; seed <= seeds; seed++)
        {
            List<string> steps = [];
            var error = Record.Exception(() => Run(seed, steps));
            Assert.True(error is null, $"seed {seed}, after {string.Join("; ", steps)}: {error}");
        }
    }

    static void Run(ulong seed, List<string> steps)
    {
        var cluster = new VolumeCluster(nodes: 3 + (int)(seed % 2), seed).Settle();
        var random = new RandomStream(seed);
        var nodes = cluster.World.Nodes;
        for (var round = 1; round <= 8; round++)
        {
            cluster.Volume.CatchUpTime = random.Between(TimeSpan.Zero, 20.Seconds());
            var (subject, victim) = (nodes[random.Below(nodes.Length)], nodes[random.Below(nodes.Length)]);
            var (operation, fault) = (random.Below(6), random.Below(7));
            steps.Add($"{cluster.Record}: operation {operation} on {subject.Index}, fault {fault} on {victim.Index}");
            Operate(cluster, operation, subject, round);

            // Most steps of an operation take moments, and catching up takes long.
            cluster.For(TimeSpan.FromSeconds(Math.Pow(400, random.Unit()) / 20));
            Inflict(cluster, fault, victim);
            cluster.For(random.Between(1.Seconds(), 45.Seconds()));

            cluster.World.Network.Heal();
            victim.Resume();
            foreach (var node in nodes)
            {
                if (node.Machine?.Members.Find(node.Id) is { IsShuttingDown: true }) node.LosePower();
                node.Start();
                if (node.IsDiskFull) node.FillDisk(false);
            }
            cluster.For(5.Seconds());
            cluster.Uncordon(subject);
            cluster.For(5.Seconds());
            cluster.Settle();
        }
    }

    static void Operate(VolumeCluster cluster, int operation, SimNode node, int round)
    {
        var owner = cluster.Owner;
        var claim = cluster.Claim;
        switch (operation)
        {
            case 0:
                cluster.Drain(node);
                break;
            case 1:
                Repeat(100, () => owner.Ask(new MoveVolume(claim, VolumeCluster.NameOf(node)), _ => { }));
                break;
            case 2:
                node.Ask(new Core.Pods.AnnounceShutdown(), _ => { });
                break;
            case 3:
                cluster.Grow((round + 1) * VolumeCluster.Size);
                break;
            case 4:
                node.FillDisk(true);
                cluster.Deploy();
                break;
            default:
                node.StopCleanly();
                break;
        }

        void Repeat(int times, Action what)
        {
            if (!owner.IsPaused) what();
            if (times > 0) cluster.World.After(TimeSpan.FromMilliseconds(300), () => Repeat(times - 1, what));
        }
    }

    static void Inflict(VolumeCluster cluster, int fault, SimNode node)
    {
        var machine = cluster.Volume.On(node);
        if (fault == 0) node.LosePower();
        if (fault == 1) node.Kill();
        if (fault == 2) node.Pause();
        if (fault == 3) cluster.World.Cut(node.Index..(node.Index + 1));
        if (fault == 4) machine.Serving = null;
        if (fault == 5) machine.KillWriter();
        if (fault == 6 && machine.Mount == MountState.Mounted) machine.Mount = MountState.Broken;
    }
}
