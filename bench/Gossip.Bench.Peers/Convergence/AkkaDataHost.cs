using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.DistributedData;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>An Akka.NET cluster member that writes and watches one register. Only addresses and logging differ from the defaults.</summary>
static class AkkaDataHost
{
    static readonly LWWRegisterKey<string> Key = new("bench");

    /// <param name="args">Its port, and the seed's.</param>
    public static Task RunAsync(string[] args)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = off
              stdout-loglevel = off
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{args[0]}} }
              cluster.seed-nodes = ["akka.tcp://bench@127.0.0.1:{{args[1]}}"]
            }
            """);
        var system = ActorSystem.Create("bench", config.WithFallback(DistributedData.DefaultConfig()));
        var (cluster, replicator) = (Cluster.Get(system), DistributedData.Get(system).Replicator);
        var watcher = system.ActorOf(Props.Create<Watcher>());
        replicator.Tell(Dsl.Subscribe(Key, watcher));
        while (Console.ReadLine() is { } line)
        {
            if (line.Split(' ', 2) is ["write", var value])
            {
                // WriteAll is the fastest way to every node. With WriteLocal, a register waits for rounds of gossip 2 s apart.
                var register = new LWWRegister<string>(cluster.SelfUniqueAddress, value);
                replicator.Tell(Dsl.Update(Key, register, new WriteAll(TimeSpan.FromSeconds(10)), _ => register), watcher);
                continue;
            }
            var state = cluster.State;
            Console.WriteLine($"members {state.Members.Except(state.Unreachable).Count(member => member.Status == MemberStatus.Up)}");
        }
        return Task.CompletedTask;
    }

    sealed class Watcher : ReceiveActor
    {
        public Watcher() => Receive<Changed>(changed => Console.WriteLine($"seen {changed.Get(Key).Value.Split(' ')[0]}"));
    }
}
