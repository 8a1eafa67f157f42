using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Turns;

namespace Gossip.Core.Schedules;

/// <summary>What the schedules of one node share.</summary>
sealed class ScheduleContext(
    string host, TextRegisters registers, LockClient locks, LockPeers peers, IMemberList members, GroupAuction groups)
{
    long lastRunId;

    public string Host => host;
    public TextRegisters Registers => registers;
    public LockClient Locks => locks;
    public LockPeers Peers => peers;
    public IMemberList Members => members;

    /// <summary>Something has happened that the schedules must look at before the turn ends.</summary>
    public bool IsDirty { get; set; }

    public bool IsStopping { get; set; }

    /// <summary>When <see cref="HasMajority"/> last changed.</summary>
    public long MajorityChangedAt { get; set; }

    public bool HasMajority => peers.HasMajority;

    public static ObjectName RegisterOf(string schedule) => TextRegisters.NameOf($"gossip-schedule-{schedule}");

    public bool KeepsRestarting(string name) => groups.KeepsRestarting(NodeId.Of(name));

    public long Now(Turn turn) => turn.Wall.UnixMilliseconds;

    public long NextRunId() => ++lastRunId;
}
