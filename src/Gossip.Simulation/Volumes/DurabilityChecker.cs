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

    public void OnMount(VolumeMachine machine)
    {
        mounted = machine;
        Check(machine);
    }

    public void OnCommit(VolumeMachine machine)
    {
        if (machine != mounted) throw new InvariantBroken($"{machine.Name} confirmed an fsync after {mounted?.Name} mounted the volume");
        Check(machine);
        Commits++;
        for (var block = 0; block < allowed.Length; block++) allowed[block] = [machine.Cache[block]];
    }

    void Check(VolumeMachine machine)
    {
        for (var block = 0; block < allowed.Length; block++)
            if (machine.Cache.Length == 0 || !allowed[block].Contains(machine.Cache[block]))
                throw new InvariantBroken($"{machine.Name} lacks the last synced write of block {block}");
    }
}
