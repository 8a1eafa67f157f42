// Reports what it runs on standard output, a line each. The test that started it plays the protected store, on standard input.
using System.Globalization;
using System.Net;
using System.Threading.Channels;
using Gossip;
using Gossip.HostApp;
using Gossip.Node; // This app is also compiled against 0.6.0, which has IGossip there.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var values = Channel.CreateUnbounded<long>();
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Configuration.AddCommandLine(args);
builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
#if !RELEASE_0_4
var writesState = builder.Configuration["Gossip:Name"]!.StartsWith("state-", StringComparison.Ordinal);
if (writesState) StateWriters.AddReadiness(builder.Services);
#endif
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
#if !RELEASE_0_4
    if (writesState)
    {
        StateWriters.Declare(gossip);
        return;
    }
    if (builder.Configuration["Gossip:Name"]!.StartsWith("keyed-", StringComparison.Ordinal))
    {
        KeyedJobs.Declare(gossip);
        return;
    }
#endif
    if (builder.Configuration["Gossip:Name"] is ("crashing-shard" or "crashing-item") and var name)
    {
        CrashingWork.Declare(gossip, name);
        return;
    }
    if (builder.Configuration["Gossip:Name"] == "blocked") BlockedPool.Declare(gossip);
    // The token is checked only between increments, as a process that is paused in the middle of one would do.
    gossip.AddSingleton("counter", async (context, stop) =>
    {
        while (!stop.IsCancellationRequested)
        {
            Console.WriteLine($"read {context.FencingToken}");
            var value = await values.Reader.ReadAsync(CancellationToken.None);
            await Task.Delay(50, CancellationToken.None);
            Console.WriteLine($"write {context.FencingToken} {value + 1}");
        }
    });
    gossip.AddSingleton("ledger", async (context, stop) =>
    {
        for (var entry = await context.State.GetAsync<long>("entry", stop) + 1; ; entry++)
        {
            await context.State.SetAsync("entry", entry, stop);
            Console.WriteLine($"saved {entry}");
            await Task.Delay(20, stop);
        }
    });
    gossip.AddQueue<int>(ParkedItems.Failing, (_, _, _) => throw new InvalidOperationException("no"), queue => queue.MaxAttempts = 1);
    gossip.AddSchedule("tick", TimeSpan.FromMilliseconds(250), (tick, _) =>
    {
        Console.WriteLine($"tick {tick.ScheduledAt.ToUnixTimeMilliseconds()} {tick.Attempt}");
        return Task.CompletedTask;
    }, schedule => schedule.MissedTicks = MissedTicks.RunAll);
    gossip.AddShards("parts", 6, async (shard, stop) =>
    {
        Console.WriteLine($"shard {shard.Index} {shard.FencingToken}");
        await Task.Delay(Timeout.Infinite, stop);
    }, set => set.Exclusive = true);
    gossip.AddQueue<int>("items", async (item, _, stop) =>
    {
        await Task.Delay(5, stop);
        Console.WriteLine($"done {item}");
    });
});
using var host = builder.Build();
await host.StartAsync();
var cluster = host.Services.GetRequiredService<IGossip>();
var self = (await cluster.LookAsync()).Members.Single(member => member.IsSelf);
Console.WriteLine($"listening {IPEndPoint.Parse(self.Address).Port}");
new Thread(ReadCommands) { IsBackground = true }.Start();
await cluster.JoinedAsync();
Console.WriteLine("joined");
await host.WaitForShutdownAsync();

void ReadCommands()
{
    var queues = host.Services.GetRequiredService<IGossipQueues>();
    while (Console.ReadLine()?.Split(' ') is [var command, var argument])
    {
        var number = int.Parse(argument, CultureInfo.InvariantCulture);
        if (command == "value") values.Writer.TryWrite(number);
        else if (command == "lead") _ = BlockedPool.LeadAsync(host.Services.GetRequiredService<IGossipLocks>());
        else if (command == "block") BlockedPool.Block();
        else if (command == "park") _ = ParkedItems.AddAsync(queues, number);
        else if (command == "count") _ = ParkedItems.CountAsync(queues, number);
        else if (command == "dead") _ = CrashingWork.ListDeadAsync(queues);
#if !RELEASE_0_4
        else if (command == "wake") _ = StateWriters.WakeAsync(host.Services, number);
        else if (command == "keyed") _ = KeyedJobs.EnqueueAsync(queues, number);
        else if (command == "ready") _ = StateWriters.ReportReadinessAsync(host.Services);
#endif
        else if (command == "stop") host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        else _ = EnqueueAsync(queues, number);
    }

    // The test is gone.
    Environment.Exit(1);
}

static async Task EnqueueAsync(IGossipQueues queues, int item)
{
    Task enqueue = queues.EnqueueAsync("items", item);
    await enqueue.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    Console.WriteLine($"{(enqueue.IsCompletedSuccessfully ? "acknowledged" : "failed")} {item}");
}
