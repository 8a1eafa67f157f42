using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>How a bare Pod has ended: its program's exit code, or why it has none.</summary>
sealed record PodOutcome(string Reason, string Message, int? ExitCode = null)
{
    public const string Cancelled = "Cancelled", OutOfMemory = "OOMKilled", StartError = "StartError";

    const string ExitPrefix = "exit code ";

    static readonly PodOutcome Success = Exited(0);

    /// <summary>A host app has started it, and expects its result and its log until it is removed.</summary>
    public static bool IsKept(PodTemplate pod) => pod.Annotations[KindPod.KeepForAnnotation] is not null;

    /// <summary>From the status of a run that has ended.</summary>
    public static PodOutcome Of(AdmissionStatus status)
    {
        if (status.Phase == PodPhase.Succeeded) return Success;
        if (status.Reason.Length > 0) return new(status.Reason, status.Message);
        foreach (var container in status.Containers)
        {
            if (container is not { Stage: ContainerStage.Terminated, ExitCode: not 0 }) continue;
            var hasOwnCode = container.Reason is not (OutOfMemory or StartError or PodReasons.StatusUnknown);
            return hasOwnCode ? Exited(container.ExitCode) : new(container.Reason, container.Message);
        }
        return new(PodReasons.Terminated, status.Message);
    }

    /// <summary>From the slot's facts, which outlast the placement and its node. Null while the pod may still run.</summary>
    public static PodOutcome? Of(Slot slot)
    {
        if (slot.Succeeded) return Success;
        var interruption = slot.Begun is [{ IsInterrupted: true } only] ? only.Birth.Says : null;
        return (FailureOf(slot) ?? interruption) is { } cause ? FromCause(cause) : null;
    }

    /// <summary>Why a bare Pod must not run any more, as <see cref="BegunRun.Cause"/> writes it. Null for other pods.</summary>
    public static string? FailureOf(Slot slot) => slot.IsLost && PodKind.IsOf(slot.Workload) ? slot.Facts!.Loss!.Value.Why : null;

    public string ToCause() => BegunRun.Cause(Reason, Message);

    static PodOutcome FromCause(string cause)
    {
        var (reason, message) = BegunRun.SplitCause(cause);
        var isExit = reason == PodReasons.Error && message.StartsWith(ExitPrefix, StringComparison.Ordinal);
        return isExit && int.TryParse(message.AsSpan(ExitPrefix.Length), CultureInfo.InvariantCulture, out var code)
            ? Exited(code)
            : new(reason, message);
    }

    static PodOutcome Exited(int code) =>
        new(code == 0 ? PodReasons.Completed : PodReasons.Error, string.Create(CultureInfo.InvariantCulture, $"{ExitPrefix}{code}"), code);
}
