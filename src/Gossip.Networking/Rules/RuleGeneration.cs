using System.Buffers.Binary;
using Gossip.Networking.Machine;
using Gossip.Networking.Tracking;

namespace Gossip.Networking.Rules;

/// <summary>
/// Tells whether the table <c>gossip</c> may have changed since it was last listed, by the kernel's count of nftables transactions.
/// Listing the rules of 1,000 Services takes a tenth of a second. One owner calls it.
/// </summary>
sealed class RuleGeneration(SystemTool nft)
{
    const ushort GetGeneration = 10 << 8 | 16, Acknowledge = 4, Id = 1;

    uint? listed;

    /// <summary>If this is true, the caller must list the table.</summary>
    public bool TakeChanged()
    {
        var before = listed;
        listed = Read();
        return listed is null || listed != before;
    }

    /// <summary>Runs a script for another table, which is one transaction and no reason to list.</summary>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> WriteOtherTableAsync(string script)
    {
        var (_, problem) = await nft.RunAsync(["-f", "-"], script).ConfigureAwait(false);
        if (problem.Length == 0) listed++;
        return problem;
    }

    static uint? Read()
    {
        uint? generation = null;
        Netlink.Request(GetGeneration, Acknowledge, [], response =>
        {
            if (BinaryPrimitives.TryReadUInt32BigEndian(Netlink.Find(response, Id), out var id)) generation = id;
        });
        return generation;
    }
}
