using System.Text.Json.Nodes;
using Gossip.Core.Primitives;

namespace Gossip.Formats.Applying;

/// <summary>One object of a <see cref="ChangePlan"/>.</summary>
/// <param name="Wanted">Null for an object that the files no longer have.</param>
/// <param name="Present">Null if the cluster has none.</param>
sealed record PlannedChange(ObjectName Name, ObjectAction Action, JsonObject? Wanted, JsonObject? Present)
{
    /// <summary>A oneshot or an ended unit, whose file is the same. That a new release converts it differently must not rerun it.</summary>
    public bool HasSameSource { get; init; }

    /// <summary>It comes from no file, as an item of a backup does: it is always written, and nothing is generated or recorded.</summary>
    public bool IsVerbatim { get; init; }

    /// <summary>A Job that has ended is created again, even if it is unchanged.</summary>
    public bool RunsAgain { get; init; }

    /// <summary>A replica count that has left the file goes back to the default, instead of staying for an autoscaler.</summary>
    public bool ResetsReplicas { get; init; }

    /// <summary>The workload's pods whose containers have ended for good. They are deleted, so that new ones start.</summary>
    public IReadOnlyList<string> EndedPods { get; init; } = [];

    /// <summary>Of an anonymous claim that is deleted: whether its node keeps the files, as a released volume. Null for others.</summary>
    public bool? KeepsFiles { get; init; }

    public static PlannedChange Verbatim(ObjectName name, JsonObject document, JsonObject? present) =>
        new(name, present is null ? ObjectAction.Created : ObjectAction.Replaced, document, present) { IsVerbatim = true };
}
