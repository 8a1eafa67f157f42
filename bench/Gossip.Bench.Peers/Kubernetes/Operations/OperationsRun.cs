using System.Diagnostics;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Bench.Peers.Kubernetes.Operations;

/// <summary>Times each operation through each client that has it. bench/METHODS.md describes the row.</summary>
sealed class OperationsRun(Cluster cluster, PodCensus census, Recorder record)
{
    /// <param name="pods">The usual size. Ten times as many are timed too.</param>
    /// <param name="hasLibrary">False for another release, since this program contains only one library.</param>
    public static async Task MeasureAsync(RunSettings settings, int nodes, int pods, bool hasLibrary, Recorder record)
    {
        await using var cluster = await Cluster.StartEmptyAsync(settings, nodes, podsPerNode: Math.Max(110, 20 * pods / nodes));
        using var host = hasLibrary ? await JoinAsync(cluster) : null;
        await Task.Delay(Cluster.WarmUp);
        using var stop = new CancellationTokenSource();
        var run = new OperationsRun(cluster, new PodCensus(cluster, stop.Token), record);
        List<Client> clients = [Client.Kubectl(cluster), Client.Cli(cluster, settings.Programs), Client.Page(cluster)];
        if (host is not null)
            clients.Add(Client.Library(host.Services.GetRequiredService<IGossip>(), host.Services.GetRequiredService<IGossipManifests>()));
        foreach (var app in Application.AllOf(pods).Concat(Application.AllOf(10 * pods)))
            foreach (var client in clients)
                await run.MeasureAsync(app, client, standIn: clients[0]);
        await stop.CancelAsync();
    }

    static async Task<IHost> JoinAsync(Cluster cluster)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(options =>
        {
            options.Name = "app";
            options.BindAddress = Cluster.Bridge;
            options.Seeds.Add($"{Cluster.Bridge}:7001");
            options.Keyring = Keyring.Parse(File.ReadAllText(cluster.PathOf("key")).Trim());
            options.DataFolder = cluster.PathOf("app");
        });
        builder.Services.AddGossipManifests();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <param name="standIn">Creates and deletes for a client that cannot.</param>
    async Task MeasureAsync(Application created, Client client, Client standIn)
    {
        var app = created;
        foreach (var operation in Enum.GetValues<Operation>())
        {
            if (operation is Operation.ScaleDown or Operation.RollOut && !app.HasWorkloads) continue;
            if (operation == Operation.ScaleDown) app = app with { Replicas = app.Replicas / 2 };
            if (operation == Operation.RollOut) app = app with { Version = 2 };
            if (client.Operations.ContainsKey(operation))
            {
                var before = ResourceUse.Read();
                var took = await PerformAsync(operation, app, client);
                var title = $"{created.Title}: {operation} through {client.Name}";
                record(title, "s", took.TotalSeconds);
                record($"{title}, CPU time", "s", (ResourceUse.Read().Cpu - before.Cpu).TotalSeconds);
            }
            else if (operation is Operation.Create or Operation.Delete) await PerformAsync(operation, app, standIn);
        }
    }

    async Task<TimeSpan> PerformAsync(Operation operation, Application app, Client client)
    {
        var replaced = operation == Operation.RollOut ? census.Uids : [];
        var clock = Stopwatch.StartNew();
        await client.Operations[operation](app);
        await census.UntilAsync(operation == Operation.Delete ? 0 : app.Pods, replaced);
        var took = clock.Elapsed;
        if (operation == Operation.Delete)
            await Cluster.UntilAsync("the Deployments are gone", async () => (await cluster.ListAsync(Cluster.Deployments)).Count == 0);
        return took;
    }
}
