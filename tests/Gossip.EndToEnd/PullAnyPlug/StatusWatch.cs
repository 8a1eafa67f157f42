using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>Compares what every node says of the shop with what the client and the machines show, about once a second.</summary>
sealed class StatusWatch : IAsyncDisposable
{
    /// <summary>The second is the time in which nodes notice that a machine is gone.</summary>
    static readonly TimeSpan LongOutage = TimeSpan.FromMinutes(1), Detection = TimeSpan.FromSeconds(15);

    /// <summary>The database has no probe, so its pod is ready before PostgreSQL has recovered and the client has found it.</summary>
    static readonly TimeSpan Recovery = TimeSpan.FromSeconds(15);

    /// <summary>A new copy can come into sync and swap roles between two looks. No daemon serves during the swap.</summary>
    static readonly TimeSpan Handover = TimeSpan.FromSeconds(3);

    /// <summary>For each node that has told of this outage, the time since it first stopped doing so.</summary>
    readonly Dictionary<Machine, Stopwatch> recovering = [];

    readonly Shop shop;
    readonly OrderClient client;
    readonly CancellationTokenSource stop = new();
    readonly Task running;
    int outages, dangers;

    public StatusWatch(Shop shop, OrderClient client)
    {
        this.shop = shop;
        this.client = client;
        running = Task.Run(RunAsync);
    }

    public ConcurrentQueue<string> Lies { get; } = [];

    public override string ToString() => $"statuses checked: {outages} in a long outage, {dangers} with one copy";

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running;
    }

    async Task RunAsync()
    {
        var withOneCopy = new Stopwatch();
        List<(string Lie, TimeSpan At)> suspected = [];
        for (; !stop.IsCancellationRequested; await Task.Delay(TimeSpan.FromSeconds(1)))
        {
            if (await HasSpareAsync())
            {
                withOneCopy.Reset();
                suspected.Clear();
            }
            else withOneCopy.Start();
            foreach (var (lie, _) in suspected.Where(one => withOneCopy.Elapsed > one.At + Handover)) Lies.Enqueue(lie);

            foreach (var machine in shop.Machines.Where(machine => machine.IsOn))
            {
                var (isDown, isInDanger) = (client.SinceCommit > LongOutage - Recovery, withOneCopy.Elapsed > Detection);
                if (!isDown) recovering.Clear();
                if (!isDown && !isInDanger || await ReadAsync(machine) is not var (volume, isReady)) continue;
                if (isDown) CheckOutage(machine, volume, isReady);

                // It may have ended while the node responded.
                if (!isInDanger || await HasSpareAsync()) continue;
                dangers++;
                if ((string?)volume["status"] == "Bound" || (bool?)volume["survivesNodeLoss"] == true)
                    suspected.Add((Describe(machine, "there is one current copy", volume), withOneCopy.Elapsed));
            }
        }
    }

    void CheckOutage(Machine machine, JsonNode volume, bool isReady)
    {
        var warns = !isReady || volume["problems"]!.AsArray().Count > 0;
        if (warns) recovering.TryAdd(machine, new Stopwatch());
        else recovering.GetValueOrDefault(machine)?.Start();

        // It may have ended while the node responded.
        if (client.SinceCommit <= LongOutage) return;
        outages++;
        var mayBeRecovering = recovering.GetValueOrDefault(machine)?.Elapsed < Recovery;
        if (!warns && !mayBeRecovering) Lies.Enqueue(Describe(machine, "the database is down", volume));
    }

    static string Describe(Machine machine, string truth, JsonNode volume) =>
        $"{DateTime.UtcNow:T} {truth}, but {machine.Name} says {volume.ToJsonString()}";

    /// <summary>Null if the node does not respond, or does not know the volume yet.</summary>
    async Task<(JsonNode Volume, bool IsReady)?> ReadAsync(Machine machine)
    {
        try
        {
            var volumes = (await shop.GetAsync(machine, "gossip/v1/volumes?measure=false"))["volumes"]!.AsArray();
            var pods = (await shop.GetAsync(machine, "api/v1/namespaces/shop/pods"))["items"]!.AsArray();
            var isReady = pods.SelectMany(pod => pod!["status"]?["conditions"]?.AsArray() ?? [])
                .Any(one => (string?)one!["type"] == "Ready" && (string?)one["status"] == "True");
            return volumes is [{ } volume] ? (volume, isReady) : null;
        }
        catch (CommandFailed)
        {
            return null;
        }
    }

    /// <summary>By the machines themselves: two are connected and have a whole copy, and one of them takes the other's writes.</summary>
    async Task<bool> HasSpareAsync()
    {
        var (whole, serving) = (0, 0);
        foreach (var machine in shop.Machines.Where(machine => machine is { IsOn: true, IsPlugged: true }))
            try
            {
                var version = await machine.RunAsync("od -An -td8 $1/claims/shop/*.version", machine.Data);
                if (version.Trim() == "0") continue;
                whole++;
                serving += (await machine.DaemonsAsync("chardev=replica")).Length;
            }
            catch (Exception gone) when (gone is CommandFailed or IOException or NullReferenceException or InvalidOperationException)
            {
                // It has no copy, or has just lost power.
            }
        return whole >= 2 && serving >= 1;
    }
}
