using System.Collections.Concurrent;
using Gossip.Node.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Tests.Queues;

/// <summary>Three real hosts that the queue tests share. Two have the handlers, and the third only enqueues.</summary>
public sealed class QueueHosts : IAsyncLifetime
{
    readonly NodeCluster cluster = new();
    readonly List<ServiceProvider> hosts = [];
    readonly ConcurrentDictionary<string, Func<QueueContext, CancellationToken, Task>> scripts = [];

    /// <summary>Of the host without handlers.</summary>
    public IGossipQueues Queues => QueuesOn(2);

    public IGossipQueues QueuesOn(int host) => hosts[host].GetRequiredService<IGossipQueues>();

    /// <summary>An item for the queues <c>script</c>, <c>retried</c> and <c>small</c>, whose handlers run this code.</summary>
    public string Script(Func<QueueContext, CancellationToken, Task> run)
    {
        var item = Guid.NewGuid().ToString();
        scripts[item] = run;
        return item;
    }

    public async ValueTask InitializeAsync()
    {
        string? seed = null;
        foreach (var name in (string[])["queue-a", "queue-b", "queue-c"])
        {
            var services = new ServiceCollection().AddScoped<Receipt>().AddGossip(options =>
            {
                (options.Name, options.Keyring, options.BindAddress, options.Port) = (name, cluster.Keyring, "127.0.0.1", 0);
                if (seed is not null) options.Seeds.Add(seed);
                if (name != "queue-c") AddQueues(options);
            }).BuildServiceProvider(validateScopes: true);
            hosts.Add(services);
            var node = services.GetRequiredService<GossipNode>();
            await node.StartAsync(CancellationToken.None);
            seed ??= $"127.0.0.1:{node.Address.Port}";
        }
        foreach (var host in hosts) await NodeCluster.UntilAsync(host.GetRequiredService<GossipNode>(), view => view.Nodes.Length == 3);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts) await host.DisposeAsync();
        await cluster.DisposeAsync();
    }

    void AddQueues(GossipOptions gossip)
    {
        gossip.AddQueue<string, int>("measure", (item, context, stop) => Task.FromResult(item.Length));
        gossip.AddQueue<int, string>("repeat", (count, _, _) => Task.FromResult(new string('x', count)), queue => queue.MaxAttempts = 1);
        gossip.AddQueue<Order, (string Sku, Guid Scope), OrderHandler>("orders");
        gossip.AddQueue<string>("script", RunScript, queue => queue.Concurrency = 2);
        gossip.AddQueue<string>("retried", RunScript, queue => (queue.MaxAttempts, queue.RetryDelay) = (3, TimeSpan.FromMilliseconds(5)));
        gossip.AddQueue<string>("small", RunScript, queue => queue.MaxBacklog = 2);
    }

    Task RunScript(string item, QueueContext context, CancellationToken stop) => scripts[item](context, stop);

    internal sealed record Order(string Sku, int Count);

    sealed class Receipt
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    sealed class OrderHandler(Receipt receipt) : IQueueHandler<Order, (string Sku, Guid Scope)>
    {
        public Task<(string Sku, Guid Scope)> HandleAsync(Order item, QueueContext context, CancellationToken stop) =>
            Task.FromResult(($"{item.Count} {item.Sku}", receipt.Id));
    }
}
