using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;

namespace Gossip.Simulation.Volumes;

/// <summary>
/// Runs <see cref="VolumeRules"/> on three machines, one step at a time. The goals are random, so a node may take any other for dead.
/// Swaps and requests arrive late, the record can be lost, and a pod writes wherever the volume is mounted.
/// </summary>
sealed class FencingRun
{
    /// <summary>Tasks end at time zero and begin at this one, so no pause between them matters.</summary>
    static readonly Instant Later = new(TimeSpan.TicksPerHour);

    readonly RandomStream random;
    readonly VolumeMachine[] machines;
    readonly Dictionary<VolumeMachine, NodeMemory> memories = [];
    readonly DurabilityChecker checker = new();
    readonly List<Action> late = [];
    readonly List<(VolumeMachine Machine, int[] Disk, long Version)> snapshots = [];
    VolumeRecord? register;
    bool isCalm, wasUsed, wasRestored;

    public FencingRun(ulong seed)
    {
        random = new RandomStream(seed);
        machines = [.. "abc".Select(name => new VolumeMachine($"{name}", checker, Connect))];
        foreach (var machine in machines) memories[machine] = new NodeMemory();
    }

    /// <summary>How often each step was taken, to show that a run reached it.</summary>
    public Dictionary<VolumeAction, int> Steps { get; } = [];

    public int Commits => checker.Commits;

    /// <summary>How often a successor took the replica's place, and a new owner mounted with its replica.</summary>
    public (int Successions, int Reversals) Overlaps { get; private set; }

    /// <exception cref="InvariantBroken">A synced write was lost, or the copies did not become equal.</exception>
    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            var machine = Pick(machines);
            if (random.Chance(0.01)) Fault(machine);
            else if (late.Count > 0 && random.Chance(0.04)) Deliver();
            else if (random.Chance(0.02)) machine.Serving?.ReadSocket();
            else if (random.Chance(0.3)) RunPod(machine);
            else Step(machine);
            if (register is { IsInSync: true } && Find(register.Replica) is var copy && copy.Version >= register.Version)
                checker.OnInSync(copy);
        }
        isCalm = true;
        while (late.Count > 0) Deliver();
        for (var i = 0; i < 200; i++)
        {
            var machine = machines[i % machines.Length];
            machine.Serving?.ReadSocket();
            Step(machine);
        }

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

    ReplicaDaemon? Connect(VolumeMachine from, ReplicaEndpoint endpoint) =>
        Find(endpoint.Address).Serving is { } daemon && daemon.Endpoint == endpoint && !Fails(0.03) ? daemon : null;

    void Deliver()
    {
        var action = Pick(late);
        late.Remove(action);
        action();
    }

    void RestartNode(VolumeMachine machine)
    {
        memories[machine] = new NodeMemory();
        machine.IsClean = false;
        machine.Perform(new EndFreeze());
    }

    void Fault(VolumeMachine machine)
    {
        switch (random.Below(8))
        {
            case 0 or 1:
                machine.LosePower(random);
                RestartNode(machine);
                break;
            case 2:
                RestartNode(machine);
                break;
            case 3:
                machine.Serving = null;
                break;
            case 4:
                machine.KillWriter();
                break;
            case 5 when machine.Mount == MountState.Mounted:
                machine.Mount = MountState.Broken;
                break;
            case 5 when random.Chance(0.05):
                late.Clear();
                wasUsed |= register is not null;
                register = null;
                break;
            case 6 when machine is { Disk: { } disk, Version: { } version }:
                snapshots.Add((machine, [.. disk], version));
                break;
            case 7 when random.Chance(0.2)
                && snapshots.FindLastIndex(one => one.Machine == machine && one.Version != 1 && one.Version < register?.Version)
                    is >= 0 and var at:
                machine.LosePower(random);
                RestartNode(machine);
                machine.Cache = [.. snapshots[at].Disk];
                machine.Version = snapshots[at].Version;
                machine.Sync();
                wasRestored = true;
                break;
        }
    }

    void RunPod(VolumeMachine machine)
    {
        machine.RunPod(!isCalm && random.Chance(0.6) ? random.Below(VolumeMachine.Blocks) : null, _ => !Fails(0.2));
        if (machine is { Waiting: null, Writer.Peers: var peers } && register is { IsInSync: true }
            && peers.Any(peer => peer.IsRunning && peer.Endpoint.Session == register.Session
                && !peer.Machine.Cache.SequenceEqual(machine.Cache)))
            throw new InvariantBroken($"the copies differ although they are in sync: {register}");
    }

    void Step(VolumeMachine machine)
    {
        var memory = memories[machine];
        if (!memory.IsRead || isCalm || random.Chance(0.1)) Learn(machine);
        foreach (var peer in machine.Writer?.Peers ?? [])
            if (!Fails(0.8) && memory.Sessions.All.FirstOrDefault(one => one.Number == peer.Endpoint.Session) is { } session)
                Check(session);
        foreach (var session in memory.Sessions.All) session.SetStalled(Fails(0.005));
        var peers = new Peers(memory.Sessions.Replica?.Peer ?? new(), memory.Sessions.Successor?.Peer ?? new(), Fails(0.005));
        var volume = new LocalVolume(default, Uid.None, machines[0].Name, "", 0, wasUsed ? FilesState.Used : FilesState.New, 0, true);
        var goals = DrawGoals(machine, memory);
        var step = VolumeRules.Next(machine.Name, volume, memory.Record, machine.State, peers, goals);
        Steps[step.Action] = Steps.GetValueOrDefault(step.Action) + 1;
        if (!goals.NeedsPodsStopped) machine.Perform(new EndFreeze());
        Perform(machine, step, memory);
    }

    /// <summary>Some goals take several steps, so they last for a while.</summary>
    VolumeGoals DrawGoals(VolumeMachine machine, NodeMemory memory)
    {
        var (record, last) = (memory.Record, memory.Goals);
        string[] others = [.. machines.Where(other => other != machine).Select(other => other.Name)];
        var replica = record is { Replica.Length: > 0 } && !Fails(0.005) ? record.Replica : Fails(0.3) ? "" : Pick(others);
        return memory.Goals = new VolumeGoals
        {
            Replica = replica,
            Successor = Lasts(last.Successor != "", 0.05, 0.02) ? others.First(other => other != replica) : "",
            IsOwnerLost = Fails(0.02),
            HandsOver = Lasts(last.HandsOver, 0.02, 0.1),
            KeepsOwner = Fails(0.1),
            Stops = Lasts(last.Stops, 0.003, 0.2),
            Grows = Lasts(last.Grows, 0.003, 0.2),
            IsVersionDue = Fails(0.2),
        };

        bool Lasts(bool holds, double begins, double ends) => Fails(holds ? 1 - ends : begins);
    }

    void Learn(VolumeMachine machine)
    {
        var memory = memories[machine];
        memory.Record = register;
        memory.IsRead = true;
        memory.Sessions.Follow(register?.Owner == machine.Name ? register : null);
    }

    void Perform(VolumeMachine machine, VolumeStep step, NodeMemory memory)
    {
        var (record, sessions) = (memory.Record, memory.Sessions);
        switch (step.Action)
        {
            case VolumeAction.Swap when Fails(0.2):
                late.Add(() => register = register == record ? step.Record : register);

                // By chance, a writer would hardly ever end just while this swap is under way.
                if (step.IsForSuccessor && Fails(0.5)) machine.KillWriter();
                break;
            case VolumeAction.Swap:
                if (register == record && step.IsForSuccessor) Overlaps = Overlaps with { Successions = Overlaps.Successions + 1 };
                if (register == record) register = step.Record;
                Learn(machine);
                break;
            case VolumeAction.CheckReplica:
                Check(sessions.Replica!);
                break;
            case VolumeAction.Serve or VolumeAction.Resume or VolumeAction.CatchUp or VolumeAction.Confirm:
                Call(machine, step.IsForSuccessor ? sessions.Successor! : sessions.Replica!, step, memory);
                break;
            default:
                VolumeCommand? command = step.Action switch
                {
                    VolumeAction.Create => new CreateImage(1),
                    VolumeAction.Mount when !record!.IsInSync => new MountAlone(0, false),
                    VolumeAction.Quiesce => machine.Freeze == FreezeState.None ? new BeginFreeze() : null,
                    _ => sessions.CommandFor(step),
                };
                if (command is MountWith) Overlaps = Overlaps with { Reversals = Overlaps.Reversals + 1 };
                if (command is not null) sessions.OnPerformed(command, machine.Perform(command), Later);
                break;
        }
    }

    void Check(ReplicaSession session)
    {
        if (session.Check(Later) is not { } task) return;
        var response = Fails(0.2) ? null : ReplicaServer.Describe(Find(session.Node).State, session.Number);
        session.OnEnded(new ReportTask(Uid.None, task, response, null), default);
    }

    void Call(VolumeMachine owner, ReplicaSession session, VolumeStep step, NodeMemory memory)
    {
        var peer = Find(session.Node);
        if (step.Action == VolumeAction.Resume && peer.Serving is { HasClient: true }) return;
        if (step.Action == VolumeAction.CatchUp && owner.Writer?.Peers[^1] is { IsRunning: true } target && target.Machine == peer)
        {
            var block = memory.NextBlock.GetValueOrDefault(session);
            peer.Cache[block] = owner.Cache[block];
            if ((memory.NextBlock[session] = block + 1) < VolumeMachine.Blocks) return;
        }
        if (session.Begin(step, owner.State, Later) is not { } task) return;
        var response = task is CallReplica call ? Serve(peer, call.Request) : null;
        var hasFailed = task is CallReplica ? response is null : memory.NextBlock.GetValueOrDefault(session) < VolumeMachine.Blocks;
        session.OnEnded(new ReportTask(Uid.None, task, response, hasFailed ? "it failed" : null), default);
    }

    /// <summary>What <see cref="ReplicaServer"/> does, at once or much later. Null for a failure.</summary>
    ReplicaResponse? Serve(VolumeMachine peer, ReplicaRequest request, bool mayBeLate = true)
    {
        if (mayBeLate && Fails(0.1))
        {
            late.Add(() => Serve(peer, request, mayBeLate: false));
            return null;
        }
        var session = request.Session;
        if (request.Operation == ReplicaOperation.Confirm)
        {
            if (!VolumeRules.MayConfirm(peer.State, session)) return new ReplicaResponse(false);
            peer.Sync();
            peer.Version = Math.Max(peer.Version ?? 0, request.Version);
            return new ReplicaResponse(true);
        }
        Learn(peer);
        if (request.Operation == ReplicaOperation.Serve)
        {
            if (!VolumeRules.MayServe(peer.Name, register, peer.State, session)) return null;
            peer.Perform(new StartReplica(session, default, request.Size));
        }
        else if (VolumeRules.MayServeAsItIs(peer.Name, register, peer.State, session))
            peer.Perform(new StartReplica(session, default, null));
        if (peer.State.Serving != session) return null;
        peer.Sync();
        return new ReplicaResponse(true) { Endpoint = peer.Serving!.Endpoint };
    }

    /// <summary>What a node forgets when it restarts.</summary>
    sealed class NodeMemory
    {
        public bool IsRead { get; set; }
        public VolumeRecord? Record { get; set; }
        public VolumeGoals Goals { get; set; } = new();
        public ReplicaSessions Sessions { get; } = new(Uid.None);
        public Dictionary<ReplicaSession, int> NextBlock { get; } = [];
    }
}
