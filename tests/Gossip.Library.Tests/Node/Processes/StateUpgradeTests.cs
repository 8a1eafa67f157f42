using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gossip.EndToEnd;

namespace Gossip.Node.Tests.Processes;

/// <summary>Three processes of 0.5.0 are upgraded one by one, while shards and instances write their state.</summary>
[SystemTest]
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

    [Theory, InlineData(true), InlineData(false)]
    public async Task No_write_is_lost_even_if_a_host_is_killed_as_the_migration_begins(bool haveDisks)
    {
        foreach (var name in "abc") await StartAsync($"{name}", released.Path, haveDisks);
        await UntilAllHaveWrittenAsync(Accounts);

        using var load = new Timer(_ => Wake(Random.Shared.Next(BusyAccounts)), null, 0, 100);
        foreach (var old in Live)
        {
            Assert.DoesNotContain(all, host => host.HasLogged("StatePartitioned"));
            await ReplaceAsync(old, "TERM", haveDisks);
            if (Live.Any(host => host.Build is not null)) await UntilAllHaveWrittenAsync(BusyAccounts);
        }

        await UntilAsync("the switch", () => Live.Any(host => host.HasLogged("StatePartitioned")));
        await ReplaceAsync(Live[0], "KILL", haveDisks);

        // The other accounts have been asleep since 0.5.0.
        await UntilAllHaveWrittenAsync(Accounts);
        Assert.DoesNotContain(writes, write => write.Value > 1);
        Assert.DoesNotContain(all, host => host.HasLogged("StateLossAccepted") || host.HasLogged("NewerData"));
    }

    public void Dispose()
    {
        foreach (var host in all) host.Dispose();
        data.Delete(recursive: true);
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

    async Task StartAsync(string name, string? build, bool hasDisk)
    {
        List<string> settings =
        [
            $"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", "Timings:Profile=Local", "Timings:LeaseTerm=00:00:06",
            .. (await Task.WhenAll(Live.Select(host => host.Port))).Select((port, index) => $"Seeds:{index}=127.0.0.1:{port}"),
        ];
        if (hasDisk) settings.Add($"DataFolder={Path.Combine(data.FullName, name)}");

        var started = new AppProcess($"state-{name}", settings, OnReport, build);
        all.Enqueue(started);
        await UntilAsync($"the start of {name}", () => started.Joined.IsCompleted);
        started.Send("ready", 0);
        await UntilAsync($"the readiness of {name}", () => ready.ContainsKey(started));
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
