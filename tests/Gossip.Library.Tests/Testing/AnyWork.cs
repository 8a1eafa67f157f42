using Gossip.Node;

namespace Gossip.Testing.Tests;

/// <summary>Declares the same code as any kind of work.</summary>
static class AnyWork
{
    public static GossipOptions Add(
        this GossipOptions gossip, WorkKind kind, string name, Func<IServiceProvider, CancellationToken, Task> code,
        TimeSpan? timeout = null) => kind switch
        {
            WorkKind.Queue => gossip.AddQueue<int>(name, (_, run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
            WorkKind.Schedule =>
                gossip.AddSchedule(name, "* * * * *", (run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
            WorkKind.Singleton => gossip.AddSingleton(name, (run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
            WorkKind.Shard => gossip.AddShards(name, 1, (run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
            WorkKind.Instance => gossip.AddInstances<int>(name, (_, run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
            _ => gossip.AddWorkload(name, 1, (run, stop) => code(run.Services, stop), its => its.Timeout = timeout),
        };
}
