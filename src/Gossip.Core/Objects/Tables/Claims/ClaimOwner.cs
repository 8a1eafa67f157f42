using System.Text;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// The node that has a volume since it left the node of its <see cref="ClaimBinding"/>. The cell's generation is the epoch, so the latest
/// owner wins every merge. Each epoch has one writer: a local volume's owner hands it on, and the voters decide for a replicated one.
/// </summary>
readonly record struct ClaimOwner(uint Epoch, string Node)
{
    public const string Field = "gossip.owner";

    public ReadOnlyMemory<byte> Value => Encoding.UTF8.GetBytes(Node);

    /// <summary>Null for a volume that never moved.</summary>
    public static ClaimOwner? Of(Row claim) =>
        claim[Field] is { IsNull: false } cell ? new ClaimOwner(cell.Generation, Encoding.UTF8.GetString(cell.Value.Span)) : null;
}
