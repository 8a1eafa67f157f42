using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Serves the calls to one partition, for one epoch. Its <see cref="StateOwner"/> replicates what they change.</summary>
sealed class PartitionOwner
{
    /// <summary>Well within <see cref="KeyCaller.MaxSilence"/>.</summary>
    static readonly TimeSpan PendingInterval = TimeSpan.FromMilliseconds(750);

    sealed class IncomingCall(NodeId sender, ulong number, KeyRequest request, Instant arrival)
    {
        public NodeId Sender => sender;
        public ulong Number => number;
        public KeyRequest Request => request;
        public Instant Deadline { get; } = arrival + StateHost.Timeout;
        public Instant PendingAt { get; set; } = arrival + PendingInterval;
        public bool IsRestore => request.Operations is [{ Action: KeyAction.Stage or KeyAction.Restore }, ..];
    }

    readonly StateHost host;
    readonly KeyStates states;
    readonly HashSet<IncomingCall> open = [];

    /// <summary>Those that wait for the partition to open, or for their state's migration.</summary>
    List<IncomingCall> held = [];

    /// <param name="seen">The record that this host has decided by. If that has changed, it gives way.</param>
    public PartitionOwner(string partition, GroupRecord seen, StateHost host, Action<PartitionOwner, Turn> wake)
    {
        this.host = host;
        Seen = seen;
        Replica = new StateOwner(partition, token: null, GroupRules.None, host, (_, turn) => wake(this, turn), seen.Epoch);
        states = new KeyStates(host.Server.CopyOf(partition), Replica.Append, host.Quota.Check);
        Migration = host.Layout.MigrationInto(Replica, states, turn => wake(this, turn));
    }

    public StateOwner Replica { get; }
    public IPartitionMigration Migration { get; }
    public GroupRecord Seen { get; }

    public bool IsClosed => Replica.Stage == OwnerStage.Closed;
    public bool IsAtRest => Replica.IsAtRest && open.Count == 0 && Migration.Count == 0;

    public void OnCall(NodeId sender, in StateRequest request, Turn turn)
    {
        var call = new IncomingCall(sender, request.Number, request.Call!, turn.Monotonic);
        open.Add(call);
        held.Add(call);
        Replica.Open(turn);
    }

    public void Flush(Turn turn)
    {
        Replica.IsAwaited = held.Count > 0;
        Replica.IsRestored = held.Exists(call => call.IsRestore);
        if (!Replica.IsOpen) Replica.Flush(turn);
        if (Replica.IsOpen && !IsClosed) Migration.Flush(turn);

        var calls = held;
        held = [];
        foreach (var call in calls) Admit(call, turn);
        Replica.Flush(turn);

        foreach (var call in open)
        {
            if (turn.Monotonic < call.PendingAt) continue;
            call.PendingAt = turn.Monotonic + PendingInterval;
            var why = Migration.WhyOf(call.Request.Group) ?? Replica.Why;
            host.Server.Respond(call.Sender, call.Number, StateVerdict.Pending, new KeyResponse([], why), turn);
        }

        if (IsClosed) Close(turn);
    }

    public void Close(Turn turn)
    {
        Replica.Close(turn);
        Migration.Cancel();
        foreach (var call in held) Refer(call, turn);
        held.Clear();
    }

    void Admit(IncomingCall call, Turn turn)
    {
        var group = call.Request.Group;
        if (IsClosed || turn.Monotonic >= call.Deadline) Refer(call, turn);
        else if (Replica.IsLost) Fail(call, Replica.Why, turn);
        else if (!Replica.IsOpen) held.Add(call);
        else if (Migration.Require(group, call.IsRestore, turn))
            Replica.Submit(() => states.Execute(call.Request, call.Sender), turn, (reply, later) => OnConfirmed(call, reply, later));
        else if (Migration.IsLost(group) && !call.IsRestore) Fail(call, Migration.WhyOf(group)!, turn);
        else held.Add(call);
    }

    void OnConfirmed(IncomingCall call, Reply reply, Turn turn)
    {
        if (reply is not KeyResponse response)
        {
            Refer(call, turn);
            return;
        }

        if (call.IsRestore) Revoke(call.Request.Group, turn);
        Respond(call, response, turn);
    }

    /// <summary>A run that is not calling would otherwise go on with what it has read before the restore.</summary>
    void Revoke(string group, Turn turn)
    {
        if (states.HeaderOf(group) is not { IsRevoked: true } header) return;
        if (header.Token > 0) host.Notify(header.Host, new StateRequest(StateStep.Revoke, group, header.Token), turn);
        if (!Replica.FollowsLoss) return;

        // Which host runs it was lost too.
        foreach (var member in host.Members.Live) host.Notify(member.Id, new StateRequest(StateStep.Revoke, group, Epoch: 0), turn);
    }

    void Fail(IncomingCall call, string why, Turn turn) => Respond(call, new KeyResponse([new StateFailed(StateFailure.Lost, why)]), turn);

    void Refer(IncomingCall call, Turn turn) =>
        Respond(call, new KeyResponse([], IsClosed ? "its partition is moving to another host" : Replica.Why), turn);

    void Respond(IncomingCall call, KeyResponse response, Turn turn)
    {
        Check.That(open.Remove(call));
        host.Server.Respond(call.Sender, call.Number, StateVerdict.Finished, response, turn);
    }
}
