using Gossip.Core.Ports;

namespace Gossip.Simulation.Machines;

/// <summary>A write to a machine's item store. Its process can end before the write, or between the write and its confirmation.</summary>
internal static class SimItemWrite
{
    public static void Begin(SimNode node, ItemWrite write)
    {
        var life = node.Life;
        Later(() =>
        {
            var error = node.IsDiskFull && write.Puts.Length > 0 ? "no space left" : null;
            if (error is null) node.Store.Items.Write(write);
            if (error is null && write.Puts.Length > 0) node.World.Sometimes.Count("queue items move to disk");
            Later(() => node.Ask(new ItemsWritten(error), _ => { }));
        });

        void Later(Action step) => node.World.After(node.SyncDelay, () =>
        {
            if (!node.IsUp || node.Life != life) return;
            if (node.IsPaused) node.World.After(TimeSpan.FromMilliseconds(100), () => Later(step));
            else step();
        });
    }
}
