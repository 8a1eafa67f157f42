using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>Reads the fact that a slot's pod has ended and remains: its epoch, the workload's version, and its exit codes.</summary>
static class RecordedEnd
{
    public const string Field = "ended", TakenOver = "it ended in an earlier pod";

    /// <summary>Those that this run takes over in place of starting, one for each main container. Empty if it must start.</summary>
    public static ImmutableArray<int> ExitCodesFor(Epoch run, Slot slot, SlotTable slots)
    {
        if (StoredFor(slot) is not { Length: > 0 } stored) return [];
        if (stored.Split(' ') is not [var ended, var version, var list] || version != VersionOf(slot, slots)) return [];
        if (!uint.TryParse(ended, CultureInfo.InvariantCulture, out var epoch)) return [];
        var wasDeleted = slot.LeastBecause == RunEnd.Deleted && slot.LeastEpoch.Value > epoch;
        var rerunsAfterReboot = epoch == run.Value && RestartAnnotations.Reruns(slot.TemplateOf(run).Annotations);
        if (wasDeleted || rerunsAfterReboot) return [];
        List<int> codes = [];
        foreach (var text in list.Split(','))
        {
            if (!int.TryParse(text, CultureInfo.InvariantCulture, out var code)) return [];
            codes.Add(code);
        }
        return [.. codes];
    }

    public static string StoredFor(Slot slot) => slot.Facts?.Greatest(Field) is { } cell ? Encoding.UTF8.GetString(cell.Value.Span) : "";

    /// <summary>A slot's facts may outlast a change that is undone later, after which the pod must run again.</summary>
    public static string VersionOf(Slot slot, SlotTable slots)
    {
        var row = slots.Objects.Find(slot.Id.Workload)?.Row;
        return string.Create(CultureInfo.InvariantCulture, $"{row?[Fields.Template]?.Stamp.Value}.{row?[Fields.Replicas]?.Stamp.Value}");
    }
}
