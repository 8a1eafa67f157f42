using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;

namespace Gossip.Node.Tests.Processes;

/// <summary>Only a real kernel shows the difference between a process that was killed and one that is silent.</summary>
[SystemTest]
[Collection(typeof(BusyHosts))]
public sealed class KeyedProcessTests : IDisposable
{
    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-keys-");
    readonly string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    readonly List<AppProcess> hosts = [];
    readonly ConcurrentQueue<(AppProcess Host, long Item)> runs = [];

    AppProcess[] Live => [.. hosts.Where(host => !host.HasExited)];

    public void Dispose()
    {
        hosts.ForEach(host => host.Dispose());
        data.Delete(recursive: true);
    }

    [Fact]
    public async Task A_key_moves_from_a_killed_process_and_stays_with_a_silent_one()
    {
        foreach (var name in new[] { "keyed-a", "keyed-b", "keyed-c" }) await StartAsync(name);
        hosts[0].Send("keyed", 10);
        var killed = await RunnerAsync(item: 10, run: 1);
        await killed.SignalAsync("KILL");
        var silent = await RunnerAsync(item: 10, run: 2);
        await StartAsync(killed.Name);

        await silent.SignalAsync("STOP");
        var others = Live.Except([silent]).ToArray();
        await UntilAsync(() => others.Any(host => host.HasLogged($"wait for {silent.Name}")));
        others[0].Send("keyed", 11);
        others[0].Send("keyed", 20);
        await RunnerAsync(item: 20, run: 1);
        Assert.Equal([10, 10, 20], runs.Select(run => run.Item));

        await silent.SignalAsync("KILL");
        await StartAsync(silent.Name);
        await RunnerAsync(item: 10, run: 3);
    }

    async Task StartAsync(string name)
    {
        var seeds = await Task.WhenAll(Live.Select(async (host, index) => $"Seeds:{index}=127.0.0.1:{await host.Port}"));
        string[] settings = [$"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", $"DataFolder={Path.Combine(data.FullName, name)}"];
        hosts.Add(new AppProcess(name, [.. settings, .. seeds], (host, _, numbers) => runs.Enqueue((host, numbers[0]))));
        await UntilAsync(() => hosts[^1].Joined.IsCompleted);
    }

    async Task<AppProcess> RunnerAsync(long item, int run)
    {
        await UntilAsync(() => runs.Count(one => one.Item == item) >= run);
        return runs.Where(one => one.Item == item).ElementAt(run - 1).Host;
    }

    async Task UntilAsync(Func<bool> holds)
    {
        for (var clock = Stopwatch.StartNew(); !holds(); await Task.Delay(50))
            Assert.True(clock.Elapsed < TimeSpan.FromMinutes(1), string.Join('\n', hosts.Select(host => host.Log)));
    }
}
