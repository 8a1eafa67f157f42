using System.Security.Cryptography;
using Gossip.EndToEnd;

namespace Gossip.Node.Tests.Processes;

/// <summary>The library's promises with real processes, under kill -9, SIGSTOP and a deployment that replaces every host.</summary>
[SystemTest]
[Collection(typeof(BusyHosts))]
public sealed class RealProcessTests : IDisposable
{
    const int Items = 10_000, Ticks = 100, TickInterval = 250, Phases = 5, Shards = 6, Parked = 250;

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-hosts-");
    readonly string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    readonly Lock gate = new();
    readonly List<AppProcess> all = [];
    readonly List<string> violations = [];
    readonly HashSet<long> acknowledged = [], done = [];
    readonly HashSet<(long At, long Attempt)> ticks = [];
    readonly Dictionary<long, AppProcess> holders = [], enqueuing = [];
    readonly Dictionary<long, (AppProcess Host, long Token)> shards = [];
    readonly HashSet<long> saved = [];
    long highestToken, writerToken, counter, staleWrites, parked;
    long[]? counted;

    AppProcess[] Live => [.. all.Where(host => !host.HasExited)];

    AppProcess Writer => holders[writerToken];

    [Fact]
    [Costly("The rolling upgrade, which checks the same promises")]
    public async Task No_stale_write_is_accepted_every_tick_runs_and_no_item_is_lost()
    {
        foreach (var name in new[] { "a", "b", "c" }) await StartAsync(name);
        await UntilAsync("the first write", () => counter > 0);

        await DuringAsync(1, async writer =>
        {
            await writer.SignalAsync("KILL");
            await UntilAsync("another writer after kill -9", () => Writer != writer);
            await StartAsync(writer.Name);
        });
        await DuringAsync(2, async writer =>
        {
            await writer.SignalAsync("STOP");
            await UntilAsync("another writer after SIGSTOP", () => Writer != writer);
            await writer.SignalAsync("CONT");
        });
        var phase = 3;
        foreach (var old in Live)
            await DuringAsync(phase++, async _ =>
            {
                await StartAsync($"new-{old.Name}");
                await old.SignalAsync("TERM");
            });
        await CheckHistoryAsync();
    }

    [Fact]
    public async Task A_rolling_upgrade_from_the_last_release_keeps_the_same_promises()
    {
        var released = await StartReleaseAsync(Releases.Latest);

        await DuringAsync(1, _ => RestartAsync("a", "TERM"));
        await DuringAsync(2, _ => RestartAsync("b", "KILL", released));
        await DuringAsync(3, _ => RestartAsync("b", "TERM"));
        await DuringAsync(4, _ => RestartAsync("a", "TERM"));
        await DuringAsync(5, _ => RestartAsync("c", "TERM"));

        await CheckUpgradeAsync();
    }

    [Fact]
    public async Task A_host_that_skips_the_last_release_does_not_start_and_then_takes_that_way()
    {
        await StartReleaseAsync(Releases.TooOld);
        var last = await ReleasedApp.BuildAsync(Releases.Latest, data.CreateSubdirectory("last").FullName);

        await DuringAsync(1, async _ =>
        {
            await Live.Single(host => host.Name == "a").SignalAsync("TERM");
            var rejected = await LaunchAsync("a", build: null, leaves: false);
            await UntilAsync("the failed start", () => rejected.HasExited && rejected.HasLogged("Gossip 0.5.0"));
            await StartAsync("a", last, leaves: false);
            await RestartAsync("b", "TERM", last);
        });
        await DuringAsync(2, _ => RestartAsync("c", "TERM", last));
        await DuringAsync(3, _ => RestartAsync("a", "TERM"));
        await DuringAsync(4, _ => RestartAsync("b", "TERM"));
        await DuringAsync(5, _ => RestartAsync("c", "TERM"));

        await CheckUpgradeAsync();
    }

    [Fact]
    public async Task Hosts_of_an_older_release_that_all_stop_start_on_this_build_with_all_their_data()
    {
        await StartReleaseAsync(Releases.TooOld);

        await DuringAsync(1, async _ =>
        {
            await Task.WhenAll(Live.Select(host => host.SignalAsync("TERM")));
            foreach (var name in new[] { "a", "b", "c" }) await LaunchAsync(name, build: null, leaves: false);
        });
        for (var phase = 2; phase <= Phases; phase++) await DuringAsync(phase, _ => Task.CompletedTask);

        await CheckUpgradeAsync();
    }

    /// <returns>The directory of the release's app.</returns>
    async Task<string> StartReleaseAsync(string commit)
    {
        var released = await ReleasedApp.BuildAsync(commit, data.CreateSubdirectory("released").FullName);
        foreach (var name in new[] { "a", "b", "c" }) await StartAsync(name, released, leaves: false);
        await UntilAsync("the first write", () => counter > 0);

        Live[0].Send("park", Parked);
        await UntilAsync("waiting, delayed and dead items", () => parked == Parked);
        return released;
    }

    async Task RestartAsync(string name, string signal, string? build = null)
    {
        await Live.Single(host => host.Name == name).SignalAsync(signal);
        await StartAsync(name, build, leaves: false);
        await UntilShardsAreSpreadAsync();
    }

    async Task CheckUpgradeAsync()
    {
        await CheckHistoryAsync();
        Live[0].Send("count", Parked);
        await UntilAsync("their count", () => counted is not null);
        Assert.Equal([Parked, Parked, Parked], counted!);
        Assert.All(all, host => Assert.False(host.HasLogged("NewerData"), host.Log));
    }

    Task UntilShardsAreSpreadAsync() => UntilAsync("an equal share of the shards on each host",
        () => Live.All(host => shards.Values.Count(shard => shard.Host == host) == Shards / Live.Length));

    async Task CheckHistoryAsync()
    {
        await UntilShardsAreSpreadAsync();
        var written = counter;
        await UntilAsync("a write after the deployment", () => counter > written && !Writer.HasExited);
        var entries = saved.Count;
        await UntilAsync("a write of state", () => saved.Count > entries);
        await UntilAsync("all items", () => done.IsSupersetOf(acknowledged));
        await UntilAsync("all ticks", () => ticks.Max().At >= Math.Max(
            ticks.Min().At + (Ticks * TickInterval), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 2000));
        lock (gate)
        {
            Assert.Empty(violations);
            Assert.Equal(Items, acknowledged.Count);
            long[] times = [.. ticks.Select(tick => tick.At).Distinct().Order()];
            Assert.Equal(Enumerable.Range(0, times.Length).Select(index => times[0] + (index * TickInterval)), times);
            TestContext.Current.TestOutputHelper!.WriteLine($"{counter} writes, {staleWrites} stale ones rejected, {times.Length} ticks");
        }
    }

    public void Dispose()
    {
        foreach (var host in all) host.Dispose();
        data.Delete(recursive: true);
    }

    /// <summary>Injects a fault while a share of the items is enqueued and run.</summary>
    async Task DuringAsync(int phase, Func<AppProcess, Task> fault)
    {
        var (until, before) = (Items / Phases * phase, Items / Phases * (phase - 1));
        await UntilAsync("the first items", () => Enqueue(before, until) >= before + 200);
        var written = counter;
        await UntilAsync("a write", () => counter > written && !Writer.HasExited);
        await fault(Writer);
        await UntilAsync("the other items", () => Enqueue(before, until) == until);
    }

    /// <summary>Enqueues again what failed, or whose host has ended. Returns how many items are acknowledged.</summary>
    int Enqueue(int from, int until)
    {
        // Few at a time: a full pipe would block the test, which must keep reading.
        var live = Live;
        for (var item = from; item < Math.Min(until, acknowledged.Count + 1000); item++)
            if (!acknowledged.Contains(item) && !live.Contains(enqueuing.GetValueOrDefault(item)))
                (enqueuing[item] = live[item % live.Length]).Send("enqueue", item);
        return acknowledged.Count;
    }

    async Task StartAsync(string name, string? build = null, bool leaves = true)
    {
        var started = await LaunchAsync(name, build, leaves);
        await UntilAsync($"the start of {name}", () => started.Joined.IsCompleted);
    }

    async Task<AppProcess> LaunchAsync(string name, string? build, bool leaves)
    {
        List<string> settings =
        [
            $"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", "Timings:Profile=Local", "Timings:LeaseTerm=00:00:03",
            .. (await Task.WhenAll(Live.Select(host => host.Port))).Select((port, index) => $"Seeds:{index}=127.0.0.1:{port}"),
            all.Count < 3 ? "ExpectedHosts=3" : "ExpectedHosts=0",
            $"DataFolder={Path.Combine(data.FullName, name)}", $"LeaveOnStop={leaves}",
        ];
        var started = new AppProcess(name, settings, OnReport, build);
        lock (gate) all.Add(started);
        return started;
    }

    void OnReport(AppProcess host, string what, long[] numbers)
    {
        long? value = null;
        lock (gate)
        {
            if (what == "read") value = Read(host, numbers[0]);
            else if (what == "write") Write(host, numbers[0], numbers[1]);
            else if (what == "tick" && !ticks.Add((numbers[0], numbers[1]))) violations.Add($"tick {numbers[0]} started twice");
            else if (what == "shard" && numbers[1] > shards.GetValueOrDefault(numbers[0]).Token) shards[numbers[0]] = (host, numbers[1]);
            else if (what == "saved" && !saved.Add(numbers[0])) violations.Add($"entry {numbers[0]} of the state was lost");
            else if (what == "parked") parked = numbers[0];
            else if (what == "counted") counted = numbers;
            else if (what == "done") done.Add(numbers[0]);
            else if (what == "acknowledged") acknowledged.Add(numbers[0]);
            else if (what == "failed") enqueuing.Remove(numbers[0]);
        }
        if (value is not null) host.Send("value", value.Value);
    }

    long Read(AppProcess host, long token)
    {
        if (!holders.TryAdd(token, host) && holders[token] != host) violations.Add($"two hosts have token {token}");
        highestToken = Math.Max(highestToken, token);
        return counter;
    }

    /// <summary>The store accepts the highest token only. If that were not enough, an increment would be lost.</summary>
    void Write(AppProcess host, long token, long value)
    {
        if (token < highestToken)
        {
            staleWrites++;
            return;
        }
        if (value != counter + 1) violations.Add($"{host.Name} wrote {value} over {counter}");
        (counter, writerToken) = (value, token);
    }

    async Task UntilAsync(string what, Func<bool> holds)
    {
        for (var deadline = DateTime.UtcNow.AddSeconds(90); DateTime.UtcNow < deadline; await Task.Delay(20))
            lock (gate)
                if (holds()) return;
        Assert.Fail($"Waited in vain for {what}: {done.Count} of {acknowledged.Count} items are done.\n"
            + string.Join('\n', all.Select(host => host.Log)));
    }
}
