using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.State;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>
/// Releases before 0.6 stored the state of instances and shards in the per-key layout, in which each state is a replica group. Hosts of
/// 0.6.0 may still write it, until they see the register that this class sets. So the voters switch the cluster, once and for good,
/// before any partition is used: at the first use of a state, or when an old record is found.
/// </summary>
sealed class StateLayout : INodePart, IRowObserver, IStateLayout
{
    const string OwnKey = "state-layout", Text = "partitions";

    public static readonly ObjectName Register = new(LeaseKind.Kind, "kube-system", "gossip-state-layout");

    readonly StateHost host;
    readonly PartitionClient client;
    readonly TextRegisters registers;
    readonly Catalog objects;
    readonly MigrationSweep sweep;
    bool isSynced, isSwitching;

    public StateLayout(StateRouter state, TextRegisters registers, Catalog objects)
    {
        host = state.Host;
        client = state.Client;
        this.registers = registers;
        this.objects = objects;
        sweep = new MigrationSweep(host, this, state.Owners, new UnrecordedCopies(host, client));
        IsPartitioned = host.Log.Number(OwnKey) > 0;
    }

    /// <summary>It can lag behind the voters, but is never ahead of them.</summary>
    public bool IsPartitioned { get; private set; }

    /// <summary>When this process learned that.</summary>
    public Instant Since { get; private set; }

    public string? Error { get; private set; }

    public int CountUnmigrated() => sweep.Count;

    public int CountOwnUnmigrated() => sweep.CountOwn();

    public IPartitionMigration MigrationInto(StateOwner partition, KeyStates states, Action<Turn> wake) =>
        new PartitionMigration(partition, states, host, wake);

    public void Start(Turn turn)
    {
        Since = turn.Monotonic;
        if (IsPartitioned) turn.Effects.RaiseFormat();
        foreach (var register in host.Records.Registers) sweep.OnRegister(register);
    }

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        OnRegister(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || (change.After ?? change.Before)?[Fields.Strong] is null) return;
        var name = objects.Find(change.Uid)?.Name;
        if (change.After is null) sweep.OnRegister(null);
        else if (name == Register) OnRegister(turn);
        else if (name is { } register && GroupRecords.IsRegister(register)) sweep.OnRegister(register);
    }

    public void OnSettled(Turn turn)
    {
        if (isSynced) sweep.OnSettled(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now) => sweep.CheckHealth(problems);

    public void Switch(Turn turn)
    {
        if (IsPartitioned || !isSynced || isSwitching) return;
        isSwitching = true;
        Update(text => text == Text ? null : Text, turn, _ => isSwitching = false);
    }

    public void OnSwitched(Turn turn)
    {
        if (IsPartitioned) return;
        IsPartitioned = true;
        Since = turn.Monotonic;

        // First, so that an older release rejects this disk before it has anything that such a release would overlook.
        turn.Effects.RaiseFormat();
        host.Log.KeepNumber(OwnKey, 1, turn);
        turn.Note(new NodeNote(
            NoteLevel.Information, "StatePartitioned", host.Self.Name, "keeps the state of instances and shards in partitions"));
        client.WakeAll(turn);
    }

    public void MayExist(string group, Turn turn, Action<bool, string?, Turn> done) =>
        host.Records.Read(GroupRecords.RegisterOf(group), turn, (table, error, later) =>
        {
            // The record is read first, because a migration deletes it only after the switch.
            if (error is not null || table.Records.ContainsKey(group)) done(true, error, later);
            else Update(_ => null, later, last => done(IsPartitioned, Error, last));
        });

    void OnRegister(Turn turn)
    {
        if (registers.Copy(Register).Text == Text) OnSwitched(turn);
    }

    void Update(Func<string?, string?> change, Turn turn, Action<Turn> done) =>
        registers.Update(Register, (text, _) => change(text), turn, (result, later) =>
        {
            Error = result.Error;
            if (result.Text == Text) OnSwitched(later);
            done(later);
        });
}
