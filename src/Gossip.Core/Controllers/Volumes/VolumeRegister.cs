using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>This node's access to a volume's record, which the voters hold. Every decision about the owner follows from it.</summary>
/// <param name="ended">Called after each read or swap, with the error if there was one.</param>
sealed class VolumeRegister(TextRegisters registers, Catalog objects, Uid claim, Action<string?, Turn> ended)
{
    public const string Prefix = "gossip-volume-";

    /// <summary>As of the last read or swap; null if the volume has none.</summary>
    public VolumeRecord? Record { get; private set; }

    public bool IsRead { get; private set; }
    public bool IsBusy { get; private set; }
    public Instant ChangedAt { get; private set; }

    /// <summary>Gossip only hints that there is a later record. What counts is a read.</summary>
    public bool IsOutdated => !IsRead || CopyIn(objects, claim)?.IsLaterThan(Record) == true;

    public static VolumeRecord? CopyIn(Catalog objects, Uid claim) => VolumeRecord.Parse(TextRegisters.CopyIn(objects, NameOf(claim)).Text);

    /// <summary>Not in the claim's namespace, whose users could then promote a stale copy.</summary>
    public static ObjectName NameOf(Uid? claim) => TextRegisters.NameOf(Prefix + claim) with { Namespace = "kube-system" };

    /// <summary>Replaces the record unless it has changed. After an error, the swap may still take effect.</summary>
    /// <param name="next">Null to only read.</param>
    public void Swap(VolumeRecord? next, Turn turn)
    {
        Check.That(!IsBusy);
        IsBusy = true;
        var expected = Record;
        registers.Update(NameOf(claim), (text, _) => VolumeRecord.Parse(text) == expected ? next?.ToText() : null, turn, OnResult);
    }

    void OnResult(RegisterText result, Turn turn)
    {
        IsBusy = false;
        if (result.Error is { } error)
        {
            ended($"the voters cannot decide where the volume is: {error}", turn);
            return;
        }
        var read = VolumeRecord.Parse(result.Text);
        if (read != Record) ChangedAt = turn.Monotonic;
        Record = read;
        IsRead = true;
        ended(null, turn);
    }
}
