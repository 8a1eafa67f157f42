using System.Diagnostics;
using System.Net;
using Gossip.Cli.Demo;
using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Gossip.Bench.Peers.Idle;

/// <summary>Three idle ASP.NET hosts each: plain ones, a Gossip cluster, and an Orleans cluster.</summary>
static class IdleBench
{
    const string Peer = "Orleans";

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var silos = FreePorts.Take(BenchRun.Hosts);
        HostProcess[][] groups =
        [
            await run.StartAllAsync("idle-plain", Enumerable.Repeat<string[]>([], BenchRun.Hosts)),
            await run.StartAllAsync("idle-gossip", GossipHosts.Arguments(run)),
            await run.StartAllAsync("idle-orleans", silos.Select(port => (string[])[$"{port}", $"{silos[0]}"])),
        ];
        await Task.Delay(TimeSpan.FromSeconds(run.Count(20, 2))); // The JIT compiler is busy for a while after the start.

        var (clock, before) = (Stopwatch.StartNew(), Array.ConvertAll(groups, CpuMilliseconds));
        await Task.Delay(TimeSpan.FromSeconds(run.Count(20, 2)));
        double[] cpu = [.. groups.Select((group, at) => (CpuMilliseconds(group) - before[at]) / clock.Elapsed.TotalSeconds)];
        double[] memory = [.. groups.Select(group => group.Average(host => host.Process.WorkingSet64) / (1 << 20))];
        return [Added("Idle host: added memory", "MiB", memory), Added("Idle host: added CPU", "ms/s", cpu)];
    }

    public static Task RunPlainHostAsync(string[] args) => RunHostAsync(_ => { }, _ => Task.FromResult(BenchRun.Hosts));

    public static Task RunGossipHostAsync(string[] args) => RunHostAsync(
        builder => builder.Services.AddGossip(options => GossipHosts.Configure(options, args)),
        async services => (await services.GetRequiredService<IGossip>().LookAsync()).Members.Length);

    public static Task RunOrleansHostAsync(string[] args) => RunHostAsync(
        builder => builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(int.Parse(args[0]), gatewayPort: 0, new IPEndPoint(IPAddress.Loopback, int.Parse(args[1])))),
        services => Task.FromResult(services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
            .Count(member => member.Status == SiloStatus.Active)));

    static async Task RunHostAsync(Action<WebApplicationBuilder> configure, Func<IServiceProvider, Task<int>> countMembers)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        configure(builder);
        await using var app = builder.Build();
        app.MapGet("/", () => "hello");
        await app.StartAsync();
        while (await countMembers(app.Services) < BenchRun.Hosts) await Task.Delay(100);
        await HostProcess.ServeAsync(_ => Task.FromResult(""));
    }

    /// <summary>The mean over the hosts.</summary>
    public static double CpuMilliseconds(HostProcess[] hosts) => hosts.Average(host =>
    {
        host.Process.Refresh();
        return host.Process.TotalProcessorTime.TotalMilliseconds;
    });

    /// <param name="totals">Of the plain, Gossip and Orleans hosts.</param>
    static Row Added(string what, string unit, double[] totals) =>
        new(what, unit, totals[1] - totals[0], new Result(Peer, totals[2] - totals[0]));
}
