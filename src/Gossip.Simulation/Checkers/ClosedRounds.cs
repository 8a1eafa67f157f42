using Gossip.Core.Scheduling;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>Finds each round at the moment when its first award leaves, for checkers that judge all its awards together.</summary>
internal sealed class ClosedRounds
{
    readonly HashSet<(int Auctioneer, ulong Round)> seen = [];

    /// <summary>Null unless the message is the first of a round's awards.</summary>
    public Round? Take(SimNode from, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind != MessageKind.AwardRequest) return null;
        var number = Codec.Read<AwardRequest>(body).Round;
        var round = from.Machine!.Auctioneer.Rounds.FirstOrDefault(one => one.Plan.Number == number);
        return round is not null && seen.Add((from.Index, number)) ? round : null;
    }
}
