using Gossip.Core;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Hosts whose handlers take time, and are served again after a restart.</summary>
sealed class JobCluster
{
    public JobCluster(int hosts, bool hasVoters = false, int guests = 0, int absent = 0)
    {
        Hosts = HostCluster.Start(hosts, hasVoters: hasVoters, absent: absent, guests: guests);
        foreach (var node in Nodes)
            node.Signalled += (_, hostEvent) =>
            {
                if (hostEvent is RunItem run) Begin(node, run);
            };
    }

    public HostCluster Hosts { get; }
    public SimNode[] Nodes => Hosts.Nodes;
    public SimNode Owner => Nodes.Single(node => node.IsUp && HostCluster.StoreOf(node) is { Index.Owned.IsEmpty: false });
    public List<string> Started { get; } = [];
    public List<string> Ended { get; } = [];
    public Func<RunItem, double> Seconds { get; set; } = _ => 0.01;
    public RunOutcome Outcome { get; set; } = RunOutcome.Succeeded;

    /// <summary>The runs that fail at once, whatever <see cref="Outcome"/> is.</summary>
    public Func<SimNode, QueueItem, bool> Throws { get; set; } = (_, _) => false;

    public List<(SimNode Node, QueueItem Item)> Runs { get; } = [];
    public ServeQueue[] Handlers { get; set; } = [new(HostCluster.Queue, 16, QueuePolicy.Default)];
    public string[] Problems => [.. Nodes.Where(node => node.IsUp).SelectMany(Hosts.Problems)];

    public void Run(double seconds) => Hosts.Run(seconds);

    /// <summary>Starts the hosts that are down.</summary>
    public void Serve(params SimNode[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Start();
            foreach (var handler in Handlers) node.Ask(handler, _ => { });
        }
    }

    public void Stop(SimNode node)
    {
        Hosts.World.Handle(node, NodeInput.StopRequested());
        Hosts.Ask(node, new HandOverQueues());
        Hosts.World.Handle(node, NodeInput.AwayRequested());
        Run(1);
        node.Store.CloseCleanly();
        node.LosePower();
    }

    public void CutOff(params SimNode[] side)
    {
        foreach (var node in side)
            foreach (var other in Nodes.Except(side))
            {
                Hosts.World.Network.Block(node.Index, other.Index, true);
                Hosts.World.Network.Block(other.Index, node.Index, true);
            }
    }

    public void Heal() => Hosts.World.Network.Heal();

    public QueueResult Call(SimNode node, QueueOperation operation, string id, string queue = HostCluster.Queue) =>
        Assert.IsType<QueueReply>(Hosts.Ask(node, new CallQueue(queue, QueueCall.Of(operation, id)))).Result;

    public void SetSchedule(SimNode node, Recurrence schedule)
    {
        var call = QueueCall.Of(QueueOperation.SetSchedule, "report") with { Details = new JobDetails { Recurrence = schedule } };
        Assert.Single(Assert.IsType<QueueReply>(Hosts.Ask(node, new CallQueue(ScheduleQueue.Name, call), seconds: 5)).Result.Items);
    }

    void Begin(SimNode node, RunItem run)
    {
        Started.Add(run.Item.Id);
        var life = node.Life;
        Runs.Add((node, run.Item));
        var throws = Throws(node, run.Item);
        Hosts.World.After(TimeSpan.FromSeconds(throws ? 0.001 : Seconds(run)), () =>
        {
            if (!node.IsUp || node.Life != life) return;
            Ended.Add(run.Item.Id);
            var report = new RunReport(run.Item.Key, 0, throws ? RunOutcome.Failed : Outcome, throws ? "IOException: secret" : "", default);
            node.Ask(new EndRun(run.Queue, report), _ => { });
        });
    }
}
