using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using MessagePack;

namespace Gossip.Simulation.Sleep;

/// <summary>Z2: nothing sleeps while it is in use.</summary>
internal sealed class SleepChecker(World world, SimTraffic traffic) : Checker(world, "Z2")
{
    /// <summary>All nodes see each other, so no connection at all may be cut.</summary>
    public bool IsConnected { get; set; }

    public override void Logged(SimNode node, ReadOnlySpan<byte> record)
    {
        if (record is not [_, (byte)JournalKind.Rows, MessagePackCode.True, .. var ownRows]) return;
        var reader = new MessagePackReader(ownRows.ToArray());
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
            if (RowCodec.TryRead(ref reader) is { Kind: RowKind.Slot } row) CheckDecision(node, row);
    }

    public override void Performed(SimNode node, PodCommand command)
    {
        if (!IsConnected || command is not StopPod { Pod: var run }) return;
        var isPutToSleep = run.Epoch < node.Machine!.Slots.Objects.Find(run.Pod.Workload)?.Sleep.MinEpoch;
        if (isPutToSleep && traffic.Connections.FirstOrDefault(connection => connection.Pod == run) is { } open)
            Violated(node, $"stops {run} under a connection through {open.Node.Config.Card.Name}");
    }

    void CheckDecision(SimNode node, Row written)
    {
        var stored = node.Machine!.Tables.Find(written.Uid);
        var cell = written[SleepState.Field];
        if (stored?[SleepState.Field]?.Dot == cell?.Dot || SleepState.Read(cell) is not { Phase: SleepPhase.Asleep } state) return;
        World.Sometimes.Count("a workload falls asleep");
        var workload = PodFacts.ReadPod(stored ?? written)?.Workload;

        // A node that is declared dead is not asked. One that has a later state overrides this one.
        foreach (var open in traffic.Connections.Where(one => one.Pod?.Pod.Workload == workload && one.Generation < state.Generation))
            if (node.Machine.Members.Find(open.Node.Id) is { HasPods: true })
                Violated(node, $"puts {open.Service.Name} to sleep under a connection through {open.Node.Config.Card.Name}");
    }
}
