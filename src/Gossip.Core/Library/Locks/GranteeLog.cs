using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>Stores which processes may hold a lock by this voter's grant. That takes one write for each process.</summary>
sealed class GranteeLog(Voter voter, IMemberList members, OwnRecords disk)
{
    sealed class Grantee
    {
        public bool IsDurable { get; set; }

        /// <summary>Of its node, at its last request.</summary>
        public ulong? Boot { get; set; }
    }

    const string Prefix = "grantee/", StampKey = "grantees";

    readonly Dictionary<(NodeId Node, uint Process), Grantee> grantees = []; // looked up, or sorted

    /// <summary>The keys that earlier starts have left.</summary>
    public string[] Earlier { get; private set; } = [.. disk.Held.Keys.Where(key => key.StartsWith(Prefix, StringComparison.Ordinal))];

    /// <summary>Names the start and the voter list for which the log is complete.</summary>
    public ulong Stamp => disk.Number(StampKey);

    public bool IsEmpty => grantees.Count == 0 && Earlier.Length == 0;

    public static string KeyOf(NodeId node, uint process) => FormattableString.Invariant($"{Prefix}{node.Value:x}/{process:x}");

    /// <returns>Whether the process is on disk.</returns>
    public bool Add(NodeId node, uint process, Turn turn)
    {
        if (!grantees.TryGetValue((node, process), out var grantee)) grantee = Store(node, process, turn);
        grantee.Boot = members.Find(node)?.Incarnation.Boot;
        return grantee.IsDurable;
    }

    /// <summary>Adds the holders of copied grants, and removes processes that are gone. The voter must know all its grants.</summary>
    public void Complete(ulong stamp, Turn turn)
    {
        var gone = grantees.Where(one => members.Find(one.Key.Node) is not { IsLive: true } its || its.Incarnation.Boot != one.Value.Boot)
            .Select(one => one.Key).ToArray();
        if (stamp == Stamp && gone.Length == 0) return;

        // Grants of pods have another place.
        var holders = voter.Honoured.Where(grant => turn.Monotonic < grant.Until && LockClaim.Of(grant.Run).Lock == grant.Place)
            .Select(grant => (Node: grant.Holder, LockClaim.Of(grant.Run).Process)).ToHashSet();
        foreach (var (node, process) in holders.Except(grantees.Keys).OrderBy(one => one).ToArray()) Store(node, process, turn);
        foreach (var (node, process) in gone.Except(holders).OrderBy(one => one))
        {
            grantees.Remove((node, process));
            disk.Keep(KeyOf(node, process), default, turn);
        }
        foreach (var key in Earlier.Except(grantees.Keys.Select(one => KeyOf(one.Node, one.Process)))) disk.Keep(key, default, turn);
        Earlier = [];
        if (stamp != Stamp) disk.KeepNumber(StampKey, stamp, turn);
    }

    Grantee Store(NodeId node, uint process, Turn turn)
    {
        var grantee = grantees[(node, process)] = new Grantee();
        disk.KeepNumber(KeyOf(node, process), 1, turn, _ => grantee.IsDurable = true);
        return grantee;
    }
}
