using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <summary>Writes to the status of a run. The response is <see cref="PodStatusWritten"/>, or NotFound.</summary>
/// <param name="Conditions">Those that change, by type: JSON, or empty to remove one.</param>
/// <param name="Failure">JSON with a reason and a message if the pod is to fail; else empty.</param>
sealed record WritePodStatus(PodRun Run, ImmutableArray<ObjectField> Conditions, ReadOnlyMemory<byte> Failure) : Request;

sealed record PodStatusWritten : Reply;

/// <summary>Stores a <see cref="WrittenStatus"/>, which the pod's node then follows.</summary>
sealed class PodStatusWriter(SlotTable slots, ITables tables, IRowWriter writer) : INodePart
{
    public ReadOnlySpan<Type> Questions => new[] { typeof(WritePodStatus) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var write = (WritePodStatus)question;
        var epoch = write.Run.Epoch;
        if (slots.Find(write.Run.Pod) is not { } slot)
        {
            turn.Reply(id, new Refused(RefusedBecause.NotFound, "the pod is gone"));
            return;
        }
        void Done(Uid _, Turn later) => later.Reply(id, new PodStatusWritten());
        var stored = slot.FactsRow is { } facts ? tables.Find(facts) : null;
        var row = stored?.Uid ?? writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(slot.Id))], turn);
        var kind = ObjectKinds.WorkloadOf(slot.Workload)!;
        if (!write.Failure.IsEmpty && kind is not (PodKind or { RunsToEnd: true }) && slot.Ownership is not { Control: PodControl.None })
        {
            // Clients wait until the failed pod's name is gone. Without tags, only a DaemonSet's names are free to change.
            if (kind.IsOnEveryNode && slots.Tags.ForAward(slot, epoch.Next) == 0)
                writer.Raise(row, Fields.Renamed, epoch.Next.Value, PodFacts.Yes.ToArray(), turn, (_, _) => { });
            writer.Raise(row, Fields.LeastEpoch, epoch.Next.Value, new[] { (byte)RunEnd.Deleted }, turn, Done);
            return;
        }
        List<(string, ReadOnlyMemory<byte>)> cells =
            [.. write.Conditions.Select(condition => (WrittenStatus.ConditionField(epoch, condition.Path), condition.Json))];
        if (!write.Failure.IsEmpty) cells.Add((WrittenStatus.FailureField(epoch), write.Failure));
        if (kind is PodKind && LossOf(write.Failure) is { } loss && slot is { Succeeded: false, IsLost: false })
            cells.Add((Fields.Lost, loss.ToBytes()));
        foreach (var cell in stored?.Cells ?? [])
            if (!cell.IsNull && cell.Field.StartsWith(Fields.WrittenPrefix, StringComparison.Ordinal) && !IsOfRun(cell.Field))
                cells.Add((cell.Field, default));
        writer.Edit(row, [.. cells], turn, Done);

        bool IsOfRun(string field) => slot.Admissions.Select(held => held.Run.Epoch).Append(epoch).Append(slot.NextEpoch)
            .Any(run => field.StartsWith(WrittenStatus.PrefixOf(run), StringComparison.Ordinal));
    }

    /// <summary>A bare Pod that has failed gets no auction and no further run, also if it is still waiting.</summary>
    static CompletionLoss? LossOf(ReadOnlyMemory<byte> failure) => JsonTexts.TryParse(failure) is { } json
        ? new(IsOfJob: false, BegunRun.Cause(JsonTexts.Text(json, "reason") ?? "", JsonTexts.Text(json, "message") ?? ""))
        : null;
}
