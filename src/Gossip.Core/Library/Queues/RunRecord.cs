using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The numbers are stored.</summary>
enum RunResult : byte { Succeeded, Failed, Interrupted, Postponed, HostLost, Running }

/// <summary>One run in an item's history. Times are Unix milliseconds.</summary>
/// <param name="Number">From 1.</param>
/// <param name="Waited">How long the item had been due.</param>
readonly record struct RunRecord(int Number, string Node, long StartedAt, long Waited, long EndedAt, RunResult Result, string Error)
    : IQueueElement<RunRecord>
{
    /// <summary>Without the error.</summary>
    public const int MaxBytes = 48 + NodeBytes;

    const int Fields = 7, AllFields = 9, NodeBytes = 64;

    /// <inheritdoc cref="RunReport.Exception"/>
    public string Exception { get; init; } = "";

    public string TraceId { get; init; } = "";

    public bool IsFailure => Result is RunResult.Failed or RunResult.HostLost;

    /// <summary>Adds a run to the history of an item that is due.</summary>
    public static JobDetails Start(QueueItem item, string node, ulong boot, WallTime now)
    {
        var earlier = item.Details.Runs;
        var waited = Math.Clamp(now.UnixMilliseconds - item.Since.UnixMilliseconds - item.Wait, 0, QueueCodec.MaxDuration);
        var run = new RunRecord(
            earlier is [.., var last] ? last.Number + 1 : 1, NameOf(node), now.UnixMilliseconds, waited, 0, RunResult.Running, "");
        return item.Details with
        {
            Runs = [.. earlier.AsSpan(Math.Max(0, earlier.Length + 1 - QueueLimits.KeptRuns)), run],
            RunnerBoot = boot,
            IsRunnerStopping = false,
            Percent = -1,
            Message = "",
        };
    }

    /// <summary>Records how the item's run has ended, if it has one.</summary>
    /// <param name="result">Null if it never started, which removes it from the history.</param>
    public static QueueItem End(QueueItem item, RunResult? result, WallTime now, string error = "")
    {
        if (item.Details.IsNone) return item;
        var runs = item.Details.Runs;
        // A success can arrive after its run was given up.
        if (runs is [.., var last] && (last.Result == RunResult.Running || result == RunResult.Succeeded))
        {
            last = last with { EndedAt = now.UnixMilliseconds, Error = Codec.Cut(error, QueueLimits.KeptErrorBytes) };
            runs = result is { } known ? [.. runs.AsSpan(..^1), last with { Result = known }] : runs[..^1];
        }
        return item with { Details = item.Details with { Runs = runs, RunnerBoot = 0, Isolation = IsolationStep.None } };
    }

    /// <summary>Adds what a report tells to the item's last run. Earlier exceptions are cut, because each change rewrites them.</summary>
    public static QueueItem Annotate(QueueItem item, in RunReport report)
    {
        if (item.Details.Runs is not [.., var last]) return item;
        var cutsEarlier = item.Failures > 0 && report.Outcome == RunOutcome.Succeeded;
        if (!report.HasDiagnostics && !cutsEarlier) return item;
        var earlier = item.Details.Runs[..^1].Select(run =>
            run with { Exception = Codec.Cut(run.Exception, QueueLimits.KeptExceptionBytes) });
        last = last with { Exception = report.Exception, TraceId = report.TraceId };
        return item with { Details = item.Details with { Runs = [.. earlier, last] } };
    }

    public bool IsOn(string node) => Node == NameOf(node);

    public void Write(ref MessagePackWriter writer)
    {
        var hasAll = Exception.Length + TraceId.Length > 0;
        writer.WriteArrayHeader(hasAll ? AllFields : Fields);
        writer.Write(Number);
        writer.Write(Node);
        writer.Write(StartedAt);
        writer.Write(Waited);
        writer.Write(EndedAt);
        writer.Write((byte)Result);
        writer.Write(Error);
        if (!hasAll) return;
        writer.Write(Exception);
        writer.Write(TraceId);
    }

    public static RunRecord Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(RunRecord));
        var run = new RunRecord(
            QueueCodec.ReadCount(ref reader), Codec.ReadText(ref reader, NodeBytes, "queue.node"), QueueCodec.ReadTime(ref reader),
            QueueCodec.ReadDuration(ref reader), QueueCodec.ReadTime(ref reader),
            (RunResult)Codec.ReadUpTo(ref reader, (ulong)RunResult.Running, "queue.result"), QueueCodec.ReadError(ref reader));
        if (fields >= AllFields)
            run = run with { Exception = QueueCodec.ReadException(ref reader), TraceId = QueueCodec.ReadTraceId(ref reader) };
        Codec.SkipRest(ref reader, fields - (fields >= AllFields ? AllFields : Fields));
        return run;
    }

    static string NameOf(string node) => Codec.Cut(node, NodeBytes);
}
