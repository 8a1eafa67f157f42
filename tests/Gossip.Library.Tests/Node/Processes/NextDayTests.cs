using System.Collections.Concurrent;
using Gossip.Node.Sealing;

namespace Gossip.Node.Tests.Processes;

/// <summary>Three hosts without a <c>DataFolder</c> run on one machine and end. Then one starts alone.</summary>
[SystemTest]
[Collection(typeof(BusyHosts))]
public sealed class NextDayTests : IDisposable
{
    const int Items = 10;

    readonly DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-home-");
    readonly string key = Keyring.Generate().Reveal();
    readonly ConcurrentDictionary<(AppProcess Host, string Word), long[]> reports = [];
    readonly List<AppProcess> hosts = [];

    public void Dispose()
    {
        foreach (var host in hosts) host.Dispose();
        home.Delete(recursive: true);
    }

    [Theory, InlineData("KILL"), InlineData("TERM")]
    public async Task The_one_host_has_all_jobs_and_state_and_runs_the_singletons(string signal)
    {
        TestSystem.RequireLinux("it sends signals");
        foreach (var name in (string[])["a", "b", "c"]) await Start(name).Joined.WaitAsync(TestTimeout.Hang);
        hosts[1].Send("park", Items);
        await UntilAsync(() => reports.ContainsKey((hosts[1], "parked")) && reports.Keys.Any(report => report.Word == "saved"));
        await Task.WhenAll(hosts.Select(host => host.SignalAsync(signal)));
        var saved = reports.Where(report => report.Key.Word == "saved").Max(report => report.Value[0]);

        var alone = Start("a");
        await UntilAsync(() => Directory.GetDirectories(Path.Combine(home.FullName, "gossip-hosts")).Length == 1);
        alone.Send("count", Items);
        await UntilAsync(() => reports.ContainsKey((alone, "counted")) && reports.ContainsKey((alone, "first")));

        Assert.Equal([Items, Items, Items], reports[(alone, "counted")]);
        Assert.True(reports[(alone, "first")][0] > saved, $"the ledger went on at {reports[(alone, "first")][0]}, after {saved}");
    }

    AppProcess Start(string name)
    {
        string[] settings = [$"Keyring={key}", "Timings:Profile=Local", "Timings:LeaseTerm=00:00:03"];
        var host = new AppProcess(name, settings, OnReport, around: start =>
        {
            start.Environment["STATE_DIRECTORY"] = home.FullName;
            return start;
        });
        hosts.Add(host);
        return host;
    }

    void OnReport(AppProcess host, string word, long[] numbers)
    {
        reports[(host, word)] = numbers;
        if (word == "saved") reports.TryAdd((host, "first"), numbers);
        if (word == "read") host.Send("value", 0);
    }

    async Task UntilAsync(Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        for (; !condition(); await Task.Delay(50))
            Assert.False(timeout.IsCancellationRequested, string.Join('\n', hosts.Select(host => host.Log)));
    }
}
