using Gossip.Core.State;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>
/// Copies in the per-key layout whose records were lost with the voters. Each gets a new record, or nobody would migrate it. That record
/// says nothing of the copy's epoch, so this host drops the copy when the partition has the state.
/// </summary>
sealed class UnrecordedCopies(StateHost host, PartitionClient client)
{
    int open;

    public void Flush(Turn turn)
    {
        if (open > 0) return;
        var copies = host.Server.ByRegister.Values.SelectMany(all => all).Where(copy => Partitions.Includes(copy.Group));
        foreach (var copy in copies.Where(LacksRecord).ToArray())
        {
            open++;
            if (!host.Layout.IsPartitioned) Record(copy, turn);
            else client.Find([copy.Group], turn, (found, error, later) => OnFound(copy, found.Count > 0, error, later));
        }
    }

    void OnFound(StateCopy copy, bool isMigrated, string? error, Turn turn)
    {
        if (error is null && !isMigrated)
        {
            Record(copy, turn);
            return;
        }

        open--;
        if (!isMigrated) return;
        copy.Replace([], default);
        copy.Save(turn);
    }

    void Record(StateCopy copy, Turn turn)
    {
        // Later than all such copies, so that a new register does not take any of them for deleted.
        var epoch = Math.Max(copy.Sealed + 1, EpochRange.EpochAt(turn.Wall));
        host.Records.Update(copy.Group, record => Lacks(copy, record) ? record with { Epoch = epoch } : null, turn, (_, _, _) => open--);
    }

    bool LacksRecord(StateCopy copy) => Lacks(copy, host.Records.CopiesIn(GroupRecords.RegisterOf(copy.Group))[copy.Group]);

    static bool Lacks(StateCopy copy, GroupRecord record) => copy.Bytes > 0 && record.Epoch == 0 && !record.Deleted.Contains(copy.Point);
}
