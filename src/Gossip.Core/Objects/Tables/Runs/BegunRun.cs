using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>
/// A fact of a slot: a pod that must not repeat may have started. Its node writes it before the start, and removes it if the pod
/// did not start after all. Unlike the placement, it stays when the run is interrupted. (protocols/run-once.md)
/// </summary>
/// <param name="Row">The row of the slot that has the fact.</param>
/// <param name="Birth">That of the placement. Its text says why the run was interrupted, and is empty before that.</param>
sealed record BegunRun(Uid Row, Uid Placement, AdmissionBirth Birth)
{
    const string Separator = ": ";
    const int ExitOfKilled = 137;

    public bool IsInterrupted => Birth.Says.Length > 0;

    public static string FieldOf(Uid placement) => Fields.BegunPrefix + placement;

    /// <summary>A pod's reason and message as one text.</summary>
    public static string Cause(string reason, string message) => reason + Separator + message;

    public static (string Reason, string Message) SplitCause(string cause) =>
        cause.Split(Separator, 2) is [var reason, var message] && !reason.Contains(' ') ? (reason, message) : (PodReasons.Error, cause);

    /// <summary>Null for a cell that is no such fact.</summary>
    public static BegunRun? Read(Uid row, in Cell cell)
    {
        if (cell.IsNull || !cell.Field.StartsWith(Fields.BegunPrefix, StringComparison.Ordinal)) return null;
        if (Uid.TryParseBits(cell.Field[Fields.BegunPrefix.Length..]) is not { } placement) return null;
        try
        {
            return new BegunRun(row, placement, AdmissionCodec.ReadBirth(cell.Value));
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    /// <summary>Null once its node has withdrawn it.</summary>
    public Admission? PlacementIn(Slot slot) => slot.Admissions.FirstOrDefault(placement => placement.Uid == Placement);

    /// <summary>Why the run has failed; null while it may go on.</summary>
    public string? CauseIn(Slot slot) => IsInterrupted ? Birth.Says : slot.Facts?.Loss is { Why.Length: > 0 } loss ? loss.Why : null;

    /// <summary>The run as readers see it: on its node until the end, and Failed once it is interrupted or lost.</summary>
    public Admission ShownIn(Slot slot)
    {
        var placement = PlacementIn(slot) ?? new Admission(Placement, Birth with { Says = "" }, AdmissionStatus.Admitted);
        if (placement.HasEnded || CauseIn(slot) is not { } cause) return placement;
        var (reason, message) = SplitCause(cause);
        var last = placement.Status.Containers.IsEmpty ? Started(placement, slot.Template) : placement.Status;
        var exitCode = PodOutcome.Of(slot)?.ExitCode;
        ImmutableArray<ContainerState> containers = [.. last.Containers.Select(container => Ended(container, exitCode))];
        var status = last with { Phase = PodPhase.Failed, Ready = false, Draining = false, Containers = containers };
        return placement.With(status with { Reason = reason, Message = message });
    }

    /// <summary>Stands in for the status that went with the placement.</summary>
    static AdmissionStatus Started(Admission placement, PodTemplate template)
    {
        var at = new WallTime(placement.AdmittedAt.UnixMilliseconds);
        var containers = template.Containers.Select(one => new ContainerState(one.Name, ContainerStage.Running, 0, at, 0, "", ""));
        return placement.Status with { StartedAt = at, Containers = [.. containers] };
    }

    /// <summary>Without a recorded exit code, as the kubelet shows a container whose end it has not seen.</summary>
    static ContainerState Ended(ContainerState container, int? exitCode)
    {
        if (container.Stage == ContainerStage.Terminated) return container;
        var (code, reason) = exitCode is > 0 and { } known ? (known, PodReasons.Error) : (ExitOfKilled, PodReasons.StatusUnknown);
        return new(container.Name, ContainerStage.Terminated, container.Restarts, container.Since, code, reason, "");
    }
}
