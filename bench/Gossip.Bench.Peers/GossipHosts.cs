using System.Diagnostics;
using Gossip.Cli.Demo;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Bench.Peers;

/// <summary>Three Gossip hosts on loopback, with data directories and default timings.</summary>
static class GossipHosts
{
    /// <summary>In a host: the timestamp at which <see cref="IHost.StartAsync"/> returned.</summary>
    public static long StartedAt { get; private set; }

    /// <summary>The arguments of each host, for <see cref="Configure"/>.</summary>
    public static string[][] Arguments(BenchRun run)
    {
        var key = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
        var ports = FreePorts.Take(BenchRun.Hosts);
        return [.. ports.Select((port, index) => (string[])[$"host-{index}", $"{port}", string.Join(',', ports), key, run.NewDirectory()])];
    }

    public static void Configure(GossipOptions options, string[] args)
    {
        (options.Name, options.Port, options.BindAddress) = (args[0], int.Parse(args[1]), "127.0.0.1");
        foreach (var port in args[2].Split(',')) options.Seeds.Add($"127.0.0.1:{port}");
        (options.Keyring, options.DataFolder, options.ExpectedHosts) = (Keyring.Parse(args[3]), args[4], BenchRun.Hosts);
    }

    /// <summary>In a host: starts its node, and waits until it knows the other two.</summary>
    public static async Task<IHost> StartAsync(string[] args, Action<GossipOptions> declare)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(options =>
        {
            Configure(options, args);
            declare(options);
        });
        var host = builder.Build();
        await host.StartAsync();
        StartedAt = Stopwatch.GetTimestamp();
        await foreach (var state in host.Services.GetRequiredService<IGossip>().WatchAsync())
            if (state.Members.Length == BenchRun.Hosts) break;
        return host;
    }
}
