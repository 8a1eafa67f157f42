// A host app that embeds a node and declares one workload.
//
// Terminal 1:  dotnet run --project examples/SampleNode first
//              It prints a command that sets the cluster key. Every host needs the same key.
// Terminal 2:  export GOSSIP_KEY=...
//              dotnet run --project examples/SampleNode second
//
// Three replicas of "mailer" are spread over the hosts. Stop either host, and the other takes over its replicas. Start it again, and
// one moves back. Across machines, give every host a seed: SampleNode NAME PORT SEED-HOST:PORT.

using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var key = Environment.GetEnvironmentVariable("GOSSIP_KEY") ?? Keyring.Generate().Reveal();
Console.WriteLine($"export GOSSIP_KEY={key}");

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddGossip(options =>
{
    options.Keyring = Keyring.Parse(key);
    options.Name = args.ElementAtOrDefault(0);
    if (int.TryParse(args.ElementAtOrDefault(1), out var port)) options.Port = port;
    foreach (var seed in args.Skip(2)) options.Seeds.Add(seed);

    options.AddWorkload("mailer", copies: 3, async (context, stop) =>
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(2), stop); // cancelled when this replica must stop
            Console.WriteLine($"  {context.Node}: mailer {context.Ordinal} of {context.Copies} looks for mail");
        }
    });

    // How this host bids for replicas: a changed weight for a built-in score, and a custom filter.
    options.Scheduling.Weight("spread", 5).Filter(new ScratchSpace());
});

using var app = builder.Build();
await app.StartAsync();
var gossip = app.Services.GetRequiredService<IGossip>();
Console.WriteLine($"{gossip.Name} runs; Ctrl-C ends it");

var stopping = app.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
await foreach (var state in gossip.WatchAsync(stopping))
{
    var hosts = state.Members.Where(member => member.Health == MemberHealth.Alive).Select(member => member.Name);
    var copies = state.Workloads.SelectMany(workload => workload.Running).Select(copy =>
        $"{copy.Ordinal} {(copy.IsReady ? "on " + copy.Node : "waits")}");
    Console.WriteLine($"hosts: {string.Join(", ", hosts)}; mailers: {string.Join(", ", copies)}");
}
await app.StopAsync(); // stops this host's replicas, and then other hosts take them over

/// <summary>Rejects new replicas when the temporary directory is nearly full.</summary>
sealed class ScratchSpace : IFilter
{
    const long Least = 100 << 20;

    public string Name => "scratch-space";

    public FilterVerdict Check(PodTemplate pod, in NodeFacts node) =>
        new DriveInfo(Path.GetTempPath()).AvailableFreeSpace is var free && free >= Least
            ? FilterVerdict.Yes
            : FilterVerdict.No($"{free >> 20} MiB of scratch space left, {Least >> 20} needed");
}
