using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// What a volume's owner reports of the second copy, for people. Each node has its own cell, so a former owner changes nothing.
/// </summary>
/// <param name="Node">Has the copy; empty for none.</param>
/// <param name="Problem">Why it is not in sync, or what else is wrong with the volume.</param>
sealed record ReplicaStatus(string Node, bool IsInSync, string Problem)
{
    const string Prefix = "gossip.replica.", SuccessorPrefix = "gossip.successor.";

    /// <summary>The node that is to take the copy over; empty for none.</summary>
    public string Successor { get; init; } = "";

    public static ReplicaStatus? Of(Row claim, NodeId owner) =>
        claim[Prefix + owner] is { } cell && Encoding.UTF8.GetString(cell.Value.Span).Split(' ', 3) is [var node, var state, var problem]
            ? new ReplicaStatus(node, state == "in-sync", problem)
            {
                Successor = claim[SuccessorPrefix + owner] is { } next ? Encoding.UTF8.GetString(next.Value.Span).Trim() : "",
            }
            : null;

    public (string Field, ReadOnlyMemory<byte> Value)[] ToCells(NodeId owner) =>
    [
        (Prefix + owner, Encoding.UTF8.GetBytes($"{Node} {(IsInSync ? "in-sync" : "behind")} {Problem}")),
        (SuccessorPrefix + owner, Encoding.UTF8.GetBytes($"{Successor} ")), // an empty value would delete the cell
    ];
}
