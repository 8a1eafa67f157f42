using System.Text;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables.Jobs;

/// <summary>
/// A completion of a Job failed for good: a fact that the node of its last pod tells. Nothing runs for it any more, and that pod stays as
/// it ended.
/// </summary>
/// <param name="IsOfJob">The whole Job has failed with it, by the user's rule.</param>
/// <param name="Why">For people.</param>
readonly record struct CompletionLoss(bool IsOfJob, string Why)
{
    const int WhyMax = 400;

    public byte[] ToBytes() => [IsOfJob ? (byte)1 : (byte)0, .. Encoding.UTF8.GetBytes(Codec.Cut(Why, WhyMax))];

    /// <summary>Null for a cell that is not there.</summary>
    public static CompletionLoss? Read(Cell? cell) => cell is { IsNull: false, Value.Span: [var isOfJob, .. var why] }
        ? new(isOfJob == 1, Encoding.UTF8.GetString(why[..Math.Min(why.Length, WhyMax)]))
        : null;
}
