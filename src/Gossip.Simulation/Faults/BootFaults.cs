using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Faults;

/// <summary>Machines that start from an older disk, or before their network is up.</summary>
/// <param name="hosts">The machines that are in use now.</param>
/// <param name="mayForget">Asked just before a disk is rolled back. A scenario allows only so many disks to lose data.</param>
internal sealed class BootFaults(World world, IReadOnlyList<SimNode> hosts, Func<SimNode, bool> mayForget)
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500), ProgressTimeout = TimeSpan.FromSeconds(10);

    /// <summary>False in a run without partitions: a restored machine then has its network at once.</summary>
    public bool MayPartition { get; init; } = true;

    public FaultKind[] Kinds => [RollBack, LateNetwork];

    public FaultKind RollBack => new("a disk is to be rolled back after a clean stop", 3, TakeSnapshot);

    public FaultKind LateNetwork => new("the network comes late at boot", 2, random =>
    {
        if (Running(random) is not { } node) return;
        node.LosePower();
        StartOffline(node, random);
    });

    /// <summary>A host that has just joined may have nothing on its disk yet, which is another fault.</summary>
    SimNode? Running(RandomStream random) =>
        hosts[random.Below(hosts.Count)] is { IsPaused: false, Machine: { HasSynced: true, Members.OwnCapacity.IsStopping: false } } node
            ? node
            : null;

    void TakeSnapshot(RandomStream random)
    {
        if (Running(random) is not { } node || HasFewVoters(node)) return;
        node.StopCleanly();
        node.LosePower();
        var snapshot = node.Store.Copy();
        node.Start();
        var life = node.Life;
        var steps = 8 + random.Below(16);
        Wait(steps);

        // A start that the other voters never heard of cannot be told from none, so it must have run among them for some seconds.
        void Wait(int left) => world.After(Step, () =>
        {
            if (world.IsHealed || node.Life != life || node.Machine is not { Members.OwnCapacity.IsStopping: false }) return;
            if (!AreWell([node, .. VotersOf(node)])) Wait(steps);
            else if (left > 0) Wait(left - 1);
            else if (!HasFewVoters(node) && mayForget(node)) Restore(node, snapshot, random);
        });
    }

    void Restore(SimNode node, SimDisk snapshot, RandomStream random)
    {
        world.Sometimes.Count("a disk is rolled back after a clean stop");
        if (random.Chance(0.5)) node.StopCleanly();
        node.LosePower();
        node.DamageDisk(store => store.Restore(snapshot));
        if (MayPartition && random.Chance(0.5)) StartOffline(node, random);
        else node.Start();
    }

    void StartOffline(SimNode node, RandomStream random)
    {
        SetBlocked(node, true);
        node.Start();
        world.After(random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20)), () => SetBlocked(node, false));
        SimNode[] others = [.. VotersOf(node).Where(voter => voter != node)];
        if (others.Length >= 2) ExpectProgress(others);
    }

    /// <summary>C5: the other voters keep serving, unless another fault hits them.</summary>
    void ExpectProgress(SimNode[] voters)
    {
        var deadline = world.Elapsed + ProgressTimeout;
        var list = voters[0].Machine?.Voters.List;
        var isServed = false;
        Read();

        void Read()
        {
            if (isServed || !AreWell(voters) || !ReferenceEquals(list, voters[0].Machine!.Voters.List)) return;
            if (world.Elapsed > deadline)
            {
                world.Violate("C5", voters[0], "reads no register while one machine waits for its network");
                return;
            }
            voters[0].Ask(
                new ReadObject(TextRegisters.NameOf("progress")),
                reply => isServed |= reply is not Refused { Because: RefusedBecause.Unavailable });
            world.After(Step, Read);
        }
    }

    /// <summary>Nobody can make up for the disk of a sole voter, and a list of two may be about to shrink to one.</summary>
    static bool HasFewVoters(SimNode node) => node.Machine!.Voters.List is { Names.Length: < 3 };

    IEnumerable<SimNode> VotersOf(SimNode node) => world.Nodes.Where(other => node.Machine?.Voters.List?.Has(other.Id) == true);

    bool AreWell(SimNode[] nodes) => nodes.All(node =>
        node is { IsPaused: false, SyncDelay.TotalSeconds: < 1, Machine: { IsWriter: true } machine }
        && !node.IsDiskFull && !machine.Members.OwnCapacity.CannotWrite // a sync may hang on after its fault
        && (machine.Voters.List is not { } list || !list.Has(node.Id) || machine.Registers.IsSettled(list))
        && nodes.All(other => !world.Network.IsBlocked(node.Index, other.Index) && machine.Members.Find(other.Id) is { IsLive: true }));

    void SetBlocked(SimNode node, bool isBlocked)
    {
        foreach (var other in world.Nodes.Where(other => other != node))
        {
            world.Network.Block(node.Index, other.Index, isBlocked);
            world.Network.Block(other.Index, node.Index, isBlocked);
        }
    }
}
