using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gossip.EndToEnd;

namespace Gossip.Node.Tests.Processes;

/// <summary>Three processes of 0.6.0 are upgraded one by one, while shards and instances write their state.</summary>
[SystemTest]
[Collection(typeof(BusyHosts))]
[Costly("StateMigrationTests, RecordedStateTests")]
public sealed class StateUpgradeTests(StateUpgradeTests.ReleasedBuild released)
    : IClassFixture<StateUpgradeTests.ReleasedBuild>, IDisposable
{
    const int Shards = 8, BusyAccounts = 10, Accounts = 60;

    public sealed class ReleasedBuild : IAsyncLifetime
    {
        readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-released-");

        public string Path { get; private set; } = "";

        public async ValueTask InitializeAsync() => Path = await ReleasedApp.BuildAsync(Releases.Latest, root.FullName);

        public ValueTask DisposeAsync()
        {
            root.Delete(recursive: true);
            return ValueTask.CompletedTask;
        }
    }

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-hosts-");
    readonly string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    readonly ConcurrentQueue<AppProcess> all = [];
    readonly ConcurrentDictionary<AppProcess, bool> ready = [];
    readonly ConcurrentDictionary<(string Kind, long Part, long Count), int> writes = [];

    AppProcess[] Live => [.. all.Where(host => !host.HasExited && ready.ContainsKey(host))];

    bool HasSwitched => all.Any(host => host.HasLogged("StatePartitioned"));

    [Theory, InlineData(true), InlineData(false)]
    public async Task No_write_to_a_partition_is_lost(bool haveDisks)
    {
        foreach (var name in "abc") await StartAsync($"{name}", released.Path, haveDisks);
        await UntilAllHaveWrittenAsync(Accounts);
        Assert.True(HasSwitched);

        using var load = new Timer(_ => Wake(Random.Shared.Next(BusyAccounts)), null, 0, 100);
        await UpgradeAllAsync(haveDisks);
    }

    [Theory, InlineData("TERM"), InlineData("KILL")]
    public async Task No_write_is_lost_if_the_cluster_has_never_switched(string signalAfterSwitch)
    {
        // Hosts of 0.6.0 do not switch while they miss a member that they knew before they restarted.
        foreach (var name in "abcd") await StartAsync($"{name}", released.Path, hasDisk: true, usesState: false);
        foreach (var host in Live.Reverse()) await host.SignalAsync("TERM");
        List<AppProcess> restarted = [];
        foreach (var name in "abc") restarted.Add(await LaunchAsync($"{name}", released.Path, hasDisk: true));
        foreach (var host in restarted) await UntilReadyAsync(host);
        await UntilAllHaveWrittenAsync(Accounts);
        Assert.False(HasSwitched);

        using var load = new Timer(_ => Wake(Random.Shared.Next(BusyAccounts)), null, 0, 100);
        await Live[0].SignalAsync("TERM");
        var first = await LaunchAsync("a", build: null, hasDisk: true);
        await UntilAsync("the switch", () => first.HasLogged("StatePartitioned"));

        // The migration has not ended, and one host of 0.6.0 goes on running through it.
        await ReplaceAsync(Live[0], signalAfterSwitch, haveDisks: true);
        await UntilReadyAsync(first);
        await UpgradeAllAsync(haveDisks: true);
    }

    public void Dispose()
    {
        foreach (var host in all) host.Dispose();
        data.Delete(recursive: true);
    }

    async Task UpgradeAllAsync(bool haveDisks)
    {
        foreach (var old in Live.Where(host => host.Build is not null))
        {
            await UntilAllHaveWrittenAsync(BusyAccounts);
            await ReplaceAsync(old, "TERM", haveDisks);
        }

        // The other accounts have been asleep since 0.6.0.
        await UntilAllHaveWrittenAsync(Accounts);
        Assert.DoesNotContain(writes, write => write.Value > 1);
        Assert.DoesNotContain(all, host => host.HasLogged("StateLossAccepted") || host.HasLogged("NewerData"));
    }

    async Task ReplaceAsync(AppProcess old, string signal, bool haveDisks)
    {
        var name = old.Name["state-".Length..];
        var stopsFirst = haveDisks || signal == "KILL";
        if (stopsFirst) await old.SignalAsync(signal);
        await StartAsync(haveDisks ? name : $"new-{name}", build: null, haveDisks);
        if (!stopsFirst) await old.SignalAsync(signal);
        if (signal == "TERM") Assert.True(old.ExitCode == 0, old.Log);
    }

    async Task StartAsync(string name, string? build, bool hasDisk, bool usesState = true) =>
        await UntilReadyAsync(await LaunchAsync(name, build, hasDisk, usesState));

    async Task<AppProcess> LaunchAsync(string name, string? build, bool hasDisk, bool usesState = true)
    {
        var ports = await Task.WhenAll(all.Where(host => !host.HasExited).Select(host => host.Port));
        List<string> settings =
        [
            $"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", "Timings:Profile=Local", "Timings:LeaseTerm=00:00:06",
            .. ports.Select((port, index) => $"Seeds:{index}=127.0.0.1:{port}"),
        ];
        if (hasDisk) settings.Add($"DataFolder={Path.Combine(data.FullName, name)}");

        var started = new AppProcess($"state-{name}", settings, OnReport, build, start =>
        {
            if (!usesState) start.Environment["WITHOUT_STATE"] = "1";
            return start;
        });
        all.Enqueue(started);
        return started;
    }

    async Task UntilReadyAsync(AppProcess host)
    {
        await UntilAsync($"the start of {host.Name}", () => host.Joined.IsCompleted);
        host.Send("ready", 0);
        await UntilAsync($"the readiness of {host.Name}", () => ready.ContainsKey(host));
    }

    void OnReport(AppProcess host, string kind, long[] numbers)
    {
        if (kind == "ready") ready[host] = true;
        else writes.AddOrUpdate((kind, numbers[0], numbers[1]), 1, (_, times) => times + 1);
    }

    void Wake(int account)
    {
        if (Live is [_, ..] live) live[account % live.Length].Send("wake", account);
    }

    async Task UntilAllHaveWrittenAsync(int accounts)
    {
        var before = writes.ToDictionary();
        for (var account = 0; account < accounts; account++) Wake(account);
        await UntilAsync("a write of each shard and account", () =>
            writes.Except(before).Where(write => write.Key.Kind == "shard" || write.Key.Part < accounts)
                .DistinctBy(write => (write.Key.Kind, write.Key.Part)).Count() == Shards + accounts);
    }

    async Task UntilAsync(string what, Func<bool> holds)
    {
        for (var deadline = DateTime.UtcNow.AddSeconds(90); DateTime.UtcNow < deadline; await Task.Delay(50))
            if (holds()) return;
        Assert.Fail($"Waited in vain for {what}.\n{string.Join('\n', all.Select(host => host.Log))}");
    }
}
