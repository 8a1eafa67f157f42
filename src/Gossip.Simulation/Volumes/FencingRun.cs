using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;

namespace Gossip.Simulation.Volumes;

/// <summary>
/// Runs <see cref="VolumeRules"/> on three machines, one step at a time. Failure detection is random, so a node may take any other for
/// dead. Swaps and requests arrive late, the record can be lost, and a pod writes wherever the volume is mounted.
/// </summary>
sealed class FencingRun(ulong seed)
{
    readonly RandomStream random = new(seed);
    readonly VolumeMachine[] machines = [new("a"), new("b"), new("c")];
    readonly DurabilityChecker checker = new();
    readonly List<Action> late = [];
    readonly List<(VolumeMachine Machine, int[] Disk, long Version)> snapshots = [];
    VolumeRecord? register;
    bool isCalm, wasUsed, wasRestored;

    /// <summary>How often each step was taken, to show that a run reached it.</summary>
    public Dictionary<VolumeAction, int> Steps { get; } = [];

    public int Commits => checker.Commits;

    /// <exception cref="InvariantBroken">A synced write was lost, or the copies did not become equal.</exception>
    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            var machine = Pick(machines);
            if (random.Chance(0.02)) Fault(machine);
            else if (late.Count > 0 && random.Chance(0.04)) Deliver();
            else if (random.Chance(0.3)) RunPod(machine);
            else Step(machine);
            if (register is { IsInSync: true } && Find(register.Replica) is var copy && copy.Version >= register.Version)
                checker.OnInSync(copy);
        }
        isCalm = true;
        while (late.Count > 0) Deliver();
        for (var i = 0; i < 200; i++) Step(machines[i % machines.Length]);

        // Its record was lost or its only copy was restored, so it waits for an operator.
        if (register is null ? wasUsed : wasRestored && Find(register.Owner).Version < register.Version) return;
        var (owner, replica) = (Find(register!.Owner), register.IsInSync ? Find(register.Replica) : null);
        RunPod(owner);
        if (owner.Mount != MountState.Mounted || replica is null || !owner.Cache.SequenceEqual(replica.Cache))
            throw new InvariantBroken($"the copies did not become equal: {register}");
    }

    T Pick<T>(IReadOnlyList<T> items) => items[random.Below(items.Count)];

    VolumeMachine Find(string name) => machines.Single(machine => machine.Name == name);

    bool Fails(double probability) => !isCalm && random.Chance(probability);

    void Deliver()
    {
        var action = Pick(late);
        late.Remove(action);
        action();
    }

    void Fault(VolumeMachine machine)
    {
        switch (random.Below(8))
        {
            case 0 or 1:
                machine.LosePower(random);
                break;
            case 2:
                machine.Memory = new NodeMemory();
                break;
            case 3:
                machine.Serving = null;
                break;
            case 4:
                machine.Writer = null;
                break;
            case 5 when machine.Mount == MountState.Mounted:
                machine.Mount = MountState.Broken;
                break;
            case 5 when random.Chance(0.05):
                late.Clear();
                (register, wasUsed) = (null, wasUsed || register is not null);
                break;
            case 6 when machine is { Disk: { } disk, Version: { } version }:
                snapshots.Add((machine, [.. disk], version));
                break;
            case 7 when random.Chance(0.2)
                && snapshots.FindLastIndex(one => one.Machine == machine && one.Version != 1 && one.Version < register?.Version)
                    is >= 0 and var at:
                machine.LosePower(random);
                (machine.Cache, machine.Version) = ([.. snapshots[at].Disk], snapshots[at].Version);
                wasRestored = true;
                machine.Sync();
                break;
        }
    }

    /// <summary>Writes a block or syncs, as QEMU's quorum does: the local disk first, and a response only when both are done.</summary>
    void RunPod(VolumeMachine machine)
    {
        if (machine.Mount != MountState.Mounted) return;
        if (machine.Waiting is null && !isCalm && random.Chance(0.6))
            machine.Waiting = checker.Write(machine, random.Below(VolumeMachine.Blocks));
        if (machine.Writer is not var (_, replica)) return;
        var isReached = replica is null || replica.IsRunning && !Fails(0.2);
        if (machine.Waiting is var (block, value))
        {
            machine.Cache[block] = value;
            if (!isReached) return;
            replica?.Machine.Cache[block] = value;
            machine.Waiting = null;
            return;
        }
        machine.Sync();
        if (!isReached) return;
        replica?.Machine.Sync();
        checker.OnCommit(machine);
    }

    void Step(VolumeMachine machine)
    {
        if (!machine.Memory.IsRead || isCalm || random.Chance(0.1)) Learn(machine);
        var (record, others) = (machine.Memory.Record, machines.Where(other => other != machine).Select(other => other.Name).ToArray());
        var goals = new VolumeGoals
        {
            Replica = record is { Replica.Length: > 0 } && !Fails(0.01) ? record.Replica : Fails(0.3) ? "" : Pick(others),
            IsOwnerLost = Fails(0.03),
            HandsOver = Fails(0.02),
            Grows = Fails(0.005),
            IsVersionDue = Fails(0.3),
        };
        if (machine.Writer?.Replica is { IsRunning: false } && !Fails(0.8))
            machine.Memory.Facts = machine.Memory.Facts with { Replica = ReplicaState.Gone };
        var volume = new LocalVolume(default, Uid.None, machines[0].Name, "", 0, wasUsed ? FilesState.Used : FilesState.New, 0, true);
        var step = VolumeRules.Next(
            machine.Name, volume, record, machine.State with { IsStalled = Fails(0.005), IsIdle = Fails(0.5) }, goals);
        Steps[step.Action] = Steps.GetValueOrDefault(step.Action) + 1;
        Perform(machine, step, record);
    }

    void Learn(VolumeMachine machine)
    {
        if (machine.Memory.Record?.Session != register?.Session) machine.Memory = new NodeMemory();
        (machine.Memory.Record, machine.Memory.IsRead) = (register, true);
    }

    void Perform(VolumeMachine machine, VolumeStep step, VolumeRecord? record)
    {
        var memory = machine.Memory;
        switch (step.Action)
        {
            case VolumeAction.Create:
                (machine.Cache, machine.Version) = (new int[VolumeMachine.Blocks], 1);
                machine.Sync();
                break;
            case VolumeAction.StoreVersion:
                machine.Version = step.Record!.Version;
                break;
            case VolumeAction.Swap when Fails(0.2):
                late.Add(() => register = register == record ? step.Record : register);
                break;
            case VolumeAction.Swap:
                if (register == record) register = step.Record;
                Learn(machine);
                break;
            case VolumeAction.Mount:
                machine.Sync();
                (machine.Mount, machine.Writer) = (MountState.Mounted, (CopyState.None, null));
                checker.OnMount(machine);
                break;
            case VolumeAction.Unmount:
                machine.Unmount();
                memory.Facts = memory.Facts with { Replica = ReplicaState.Unknown };
                break;
            case VolumeAction.WriteAlone:
                machine.Sync();
                machine.Writer = (CopyState.None, null);
                break;
            case VolumeAction.StopServing:
                machine.Serving = null;
                break;
            case VolumeAction.RemoveCopy:
                (machine.Disk, machine.Version, machine.Cache) = (null, null, []);
                break;
            case VolumeAction.Connect or VolumeAction.CatchUp or VolumeAction.Confirm or VolumeAction.CheckReplica:
                CallReplica(machine, Find(record!.Replica), record.Session, step);
                break;
        }
    }

    void CallReplica(VolumeMachine owner, VolumeMachine replica, long session, VolumeStep step)
    {
        var memory = owner.Memory;
        var gone = memory.Facts with { Replica = ReplicaState.Gone };
        switch (step.Action)
        {
            case VolumeAction.Connect when Fails(0.2):
                late.Add(() => Serve(replica, session));
                memory.Facts = gone;
                break;
            case VolumeAction.Connect:
                if (Serve(replica, session)) owner.Writer = (session, replica.Serving);
                else memory.Facts = gone;
                owner.Sync();
                break;
            case VolumeAction.CatchUp when owner.Writer?.Replica is not { IsRunning: true }:
                memory.Facts = gone;
                break;
            case VolumeAction.CatchUp:
                replica.Cache[memory.NextBlock] = owner.Cache[memory.NextBlock];
                if (++memory.NextBlock == VolumeMachine.Blocks) memory.Facts = memory.Facts with { CaughtUp = session };
                break;
            case VolumeAction.Confirm when !VolumeRules.MayConfirm(replica.State, session):
                memory.Facts = gone;
                break;
            case VolumeAction.Confirm:
                replica.Sync();
                replica.Version = Math.Max(replica.Version ?? 0, step.Record!.Version);
                memory.Facts = memory.Facts with { Confirmed = step.Record.Version };
                break;
            default:
                var state = Fails(0.3) ? ReplicaState.Silent
                    : replica.Serving?.Session == session ? ReplicaState.Serving : ReplicaState.Gone;
                memory.Facts = memory.Facts with { Replica = state };
                break;
        }
    }

    bool Serve(VolumeMachine replica, long session)
    {
        Learn(replica);
        if (!VolumeRules.MayServe(replica.Name, replica.Memory.Record, replica.State, session)) return false;
        replica.Unmount();
        if (replica.Disk is null) replica.Cache = new int[VolumeMachine.Blocks];
        replica.Sync();
        (replica.Version, replica.Serving) = (CopyState.None, new ReplicaDaemon(replica, session));
        return true;
    }
}
