using System.Collections.Concurrent;
using Gossip.Node.Sealing;

namespace Gossip.Node.Tests.Processes;

[SystemTest]
public sealed class BlockedPoolTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    readonly ConcurrentDictionary<string, TaskCompletionSource> reports = [];

    [Fact]
    public async Task Every_token_fires_although_the_thread_pool_never_runs_again()
    {
        string[] leased = ["singleton", "shard", "schedule", "lock"];
        string[] settings =
        [
            "TemporaryData=true",
            $"Keyring={Keyring.Generate().Reveal()}", "BindAddress=127.0.0.1", "Port=0", "Timings:Profile=Local",
            "Timings:LeaseTerm=00:00:06",
        ];
        using var voter = new AppProcess("voter", settings, (_, _, _) => { });
        var seed = $"Seeds:0=127.0.0.1:{await voter.Port.WaitAsync(Timeout)}";
        using var app = new AppProcess("blocked", [.. settings, seed], (_, word, _) => Report(word).TrySetResult());
        app.Send("lead", 0);
        await UntilAsync(leased.Append("workload").Select(kind => $"running-{kind}"));
        app.Send("block", 0);
        await UntilAsync(["blocked"]);

        await voter.SignalAsync("KILL");
        await UntilAsync(leased.Select(kind => $"cancelled-{kind}"));

        app.Send("stop", 0);
        await UntilAsync(["cancelled-workload"]);
    }

    TaskCompletionSource Report(string word) => reports.GetOrAdd(word, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    async Task UntilAsync(IEnumerable<string> words)
    {
        await Task.WhenAll(words.Select(word => Report(word).Task)).WaitAsync(Timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.DoesNotContain(reports, report => !report.Value.Task.IsCompleted);
    }
}
