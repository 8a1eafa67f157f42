using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>Why a client set a pod's phase to Failed. Both may be empty.</summary>
sealed record WrittenFailure(string Reason, string Message);

/// <summary>What clients wrote to the status of one run of a pod. Each condition is a cell of the slot, so that writers merge.</summary>
/// <param name="Conditions">Ordered by type.</param>
/// <param name="At">The time of the last write, in milliseconds.</param>
sealed record WrittenStatus(ImmutableArray<JsonElement> Conditions, WrittenFailure? Failure, long At)
{
    /// <summary>Null if nothing was written.</summary>
    public static WrittenStatus? Of(Slot slot, Epoch run)
    {
        if (slot.FactsRow is null || slot.Facts!.StartingWith(PrefixOf(run)).ToArray() is not { Length: > 0 } cells) return null;
        List<JsonElement> conditions = [];
        WrittenFailure? failure = null;
        foreach (var cell in cells)
        {
            if (JsonTexts.TryParse(cell.Value) is not { ValueKind: JsonValueKind.Object } json) continue;
            if (cell.Field != FailureField(run)) conditions.Add(json);
            else failure = new WrittenFailure(JsonTexts.Text(json, "reason") ?? "", JsonTexts.Text(json, "message") ?? "");
        }
        return new([.. conditions.OrderBy(TypeOf, StringComparer.Ordinal)], failure, cells.Max(cell => cell.Stamp.UnixMilliseconds));
    }

    public bool IsTrue(string type) => Conditions.Any(one => TypeOf(one) == type && JsonTexts.Text(one, "status") == "True");

    public static string PrefixOf(Epoch run) => string.Create(CultureInfo.InvariantCulture, $"{Fields.WrittenPrefix}{run.Value}.");

    public static string FailureField(Epoch run) => PrefixOf(run) + "failed";

    /// <summary>A type can be longer than the name of a cell.</summary>
    public static string ConditionField(Epoch run, string type) =>
        PrefixOf(run) + StableHash.Of(type).ToString("x16", CultureInfo.InvariantCulture);

    static string TypeOf(JsonElement condition) => JsonTexts.Text(condition, "type") ?? "";
}
