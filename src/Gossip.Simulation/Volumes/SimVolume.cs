using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.Volumes;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Volumes;

/// <summary>
/// One replicated volume on the machines of a simulated cluster. It does what Gossip.Volumes does for the nodes' real controllers: it
/// reports, performs their orders and carries their calls. Its pod writes and syncs wherever it runs.
/// </summary>
sealed class SimVolume
{
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50), CommandTime = TimeSpan.FromMilliseconds(10);

    readonly World world;
    readonly RandomStream random;
    readonly DurabilityChecker checker = new();
    readonly Host[] hosts;

    public SimVolume(World world, ObjectName claim)
    {
        this.world = world;
        Claim = claim;
        random = world.RandomStream.For($"volume {claim.Name}");
        hosts = [.. world.Nodes.Select(node => new Host(node, new VolumeMachine(node.Config.Card.Name, checker, Connect)))];
        world.After(Tick, OnTick);
    }

    public ObjectName Claim { get; }

    /// <summary>How long one copy takes to catch up.</summary>
    public TimeSpan CatchUpTime { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Syncs that a pod got confirmed.</summary>
    public int Commits { get; private set; }

    /// <summary>The latest that any running node has heard of.</summary>
    public VolumeRecord? Record { get; private set; }

    /// <summary>Called at each tick, for checks of a scenario's own.</summary>
    public event Action? Ticked;

    public VolumeMachine On(SimNode node) => hosts[node.Index].Machine;

    public LocalVolume? SeenBy(SimNode node) => node.Machine?.Slots.Objects.Find(Claim) is { } claim ? LocalVolume.Of(claim) : null;

    public bool RunsPod(SimNode node) => node.Runtime.Pods.Values.Any(pod => pod.IsAnythingUp && SeenUid is { } uid
        && pod.Launch.Template.Volumes.Any(volume => volume is ClaimVolume && volume.ClaimUid == uid));

    Uid? SeenUid { get; set; }

    void OnTick()
    {
        foreach (var host in hosts) FollowPower(host);
        foreach (var host in hosts.Where(host => host.Node.HasPower))
        {
            if (SeenBy(host.Node) is { IsReplicated: true } volume) Discover(host, volume);
            host.Machine.Serving?.ReadSocket();
            RunPod(host);
        }
        Ticked?.Invoke();
        world.After(Tick, OnTick);
    }

    /// <summary>The daemons end with the power. What the node's process remembers ends with that.</summary>
    void FollowPower(Host host)
    {
        if (host.PowerCycles != host.Node.PowerCycles) host.Machine.LosePower(random);
        host.PowerCycles = host.Node.PowerCycles;
        if (host.Life == 0 || host.IsDriven) return;
        host.Life = 0;
        host.Machine.IsClean = false;
        host.Machine.Perform(new EndFreeze());
    }

    void Discover(Host host, LocalVolume volume)
    {
        SeenUid = volume.Uid;
        var heard = VolumeRegister.CopyIn(host.Node.Machine!.Slots.Objects, volume.Uid);
        if (heard?.IsLaterThan(Record) == true) Record = heard;
        if (volume.Node == host.Machine.Name || host.Machine.Disk is not null) Drive(host);
    }

    void RunPod(Host host)
    {
        var runs = RunsPod(host.Node);
        if (!runs && host.Machine is { Freeze: not FreezeState.Pending, IsWaiting: false }) return;
        var before = checker.Commits;
        Checked(host, () => host.Machine.RunPod(
            runs && random.Chance(0.5) ? random.Below(VolumeMachine.Blocks) : null, peer => Reaches(host, HostOf(peer.Name))));
        if (runs) Commits += checker.Commits - before;
    }

    void Drive(Host host)
    {
        FollowPower(host);
        if (host.IsDriven) return;
        host.Life = host.Node.Life;
        Report(host, null);
    }

    void Report(Host host, string? error) => Ask(host, new ReportCopy(SeenUid!.Value, host.Machine.State, error), reply =>
    {
        if (reply is not VolumeOrders orders)
        {
            Later(host, TimeSpan.FromSeconds(1), () => Report(host, error));
            return;
        }
        host.Sessions = [.. orders.Sessions];
        foreach (var task in orders.Tasks)
            if (task is CallReplica call) Call(host, call);
            else CatchUp(host, task, 0);
        string? failure = null;
        if (orders.Command is { } command) Checked(host, () => failure = host.Machine.Perform(command));
        Later(host, orders.Command is null ? TimeSpan.Zero : CommandTime, () => Report(host, failure));
    });

    void Call(Host host, CallReplica call)
    {
        var hasEnded = false;
        var peer = HostOf(call.Node);
        var life = peer.Node.Life;
        var deadline = world.Elapsed + call.Timeout;
        var isLost = !Reaches(host, peer) || SeenBy(peer.Node) is null;
        if (!isLost)
        {
            Drive(peer);
            Ask(peer, call.Request, reply =>
            {
                isLost = !Reaches(host, peer);
                if (!isLost) End(reply as ReplicaResponse, (reply as Refused)?.Message);
            });
        }
        Later(host, ReplicaSession.CheckTimeout, Watch);

        // A stream fails some time after its other end is gone.
        void Watch()
        {
            isLost |= !Reaches(host, peer) || !peer.IsDriven || peer.Node.Life != life;
            if (isLost || world.Elapsed >= deadline) End(null, "it did not respond");
            else if (!hasEnded) Later(host, ReplicaSession.CheckTimeout, Watch);
        }

        void End(ReplicaResponse? response, string? error)
        {
            if (!hasEnded) Ask(host, new ReportTask(SeenUid!.Value, call, response, error), _ => { });
            hasEnded = true;
        }
    }

    /// <summary>QEMU waits for a target that it cannot reach, and fails only when its own process ends.</summary>
    void CatchUp(Host host, SessionTask task, int block) => Later(host, CatchUpTime / VolumeMachine.Blocks, () =>
    {
        if (!host.Sessions.Contains(task.Session)) return;
        if (host.Machine.Writer?.Peers.LastOrDefault() is not { } target || target.Endpoint.Session != task.Session)
        {
            Ask(host, new ReportTask(SeenUid!.Value, task, null, "the writer has ended"), _ => { });
            return;
        }
        if (target.IsRunning && Reaches(host, HostOf(task.Node)))
        {
            target.Machine.Cache[block] = host.Machine.Cache[block];
            block++;
        }
        if (block < VolumeMachine.Blocks) CatchUp(host, task, block);
        else Ask(host, new ReportTask(SeenUid!.Value, task, null, null), _ => { });
    });

    /// <summary>A response comes in the middle of a turn, so what follows from it is an event of its own.</summary>
    void Ask(Host host, Request request, Action<Reply> then)
    {
        if (host.IsDriven) host.Node.Ask(request, reply => Later(host, TimeSpan.Zero, () => then(reply)));
    }

    /// <summary>Unless the node's process has ended by then.</summary>
    void Later(Host host, TimeSpan after, Action what)
    {
        var life = host.Life;
        world.After(after, () =>
        {
            if (!host.IsDriven || host.Life != life) return;
            if (host.Node.IsPaused) Later(host, Tick, what);
            else what();
        });
    }

    void Checked(Host host, Action what)
    {
        try
        {
            what();
        }
        catch (InvariantBroken broken)
        {
            world.Violate("VOLUME", host.Node, broken.Message);
        }
    }

    Host HostOf(string name) => hosts.Single(host => host.Machine.Name == name);

    bool Reaches(Host from, Host to) => to.Node.HasPower && to.PowerCycles == to.Node.PowerCycles
        && world.Network.Reaches(from.Node, to.Node) && world.Network.Reaches(to.Node, from.Node);

    ReplicaDaemon? Connect(VolumeMachine from, ReplicaEndpoint endpoint) =>
        HostOf(endpoint.Address) is var peer && peer.Machine.Serving is { } daemon && daemon.Endpoint == endpoint
        && Reaches(HostOf(from.Name), peer) ? daemon : null;

    sealed class Host(SimNode node, VolumeMachine machine)
    {
        public SimNode Node => node;
        public VolumeMachine Machine => machine;
        public int PowerCycles { get; set; } = node.PowerCycles;

        /// <summary>The life of the node that reports on the volume; 0 for none.</summary>
        public int Life { get; set; }

        public bool IsDriven => node.IsUp && node.Life == Life;
        public long[] Sessions { get; set; } = [];
    }
}
