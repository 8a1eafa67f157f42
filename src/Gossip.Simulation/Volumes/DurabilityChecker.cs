using Gossip.Core.Primitives;

namespace Gossip.Simulation.Volumes;

/// <summary>Each mount finds what the last fsync confirmed, or a write after it. And only the last mount gets an fsync confirmed.</summary>
sealed class DurabilityChecker
{
    readonly HashSet<int>[] allowed = [.. Enumerable.Range(0, VolumeMachine.Blocks).Select(_ => new HashSet<int> { 0 })];
    VolumeMachine? mounted;
    int lastValue;

    public int Commits { get; private set; }

    public (int Block, int Value) Write(VolumeMachine machine, int block)
    {
        lastValue++;
        if (machine == mounted) allowed[block].Add(lastValue);
        return (block, lastValue);
    }

    public bool HasMountedLast(VolumeMachine machine) => machine == mounted;

    public void OnMount(VolumeMachine machine)
    {
        mounted = machine;
        Check(machine, machine.Cache);
    }

    public void OnCommit(VolumeMachine machine)
    {
        if (machine != mounted) throw new InvariantBroken($"{machine.Name} confirmed an fsync after {mounted?.Name} mounted the volume");
        Check(machine, machine.Cache);
        Commits++;
        for (var block = 0; block < allowed.Length; block++) allowed[block] = [machine.Cache[block]];
    }

    /// <summary>A replica that may take over has those writes on its disk.</summary>
    public void OnInSync(VolumeMachine replica) => Check(replica, replica.Disk ?? []);

    void Check(VolumeMachine machine, int[] blocks)
    {
        for (var block = 0; block < allowed.Length; block++)
            if (blocks.Length == 0 || !allowed[block].Contains(blocks[block]))
                throw new InvariantBroken($"{machine.Name} lacks the last synced write of block {block}");
    }
}
