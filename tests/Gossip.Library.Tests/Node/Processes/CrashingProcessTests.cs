using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;

namespace Gossip.Node.Tests.Processes;

/// <summary>Lone hosts whose work really ends the process, under a supervisor. They mostly wait, so both run at once.</summary>
[SystemTest]
[Costly("CrashingWorkTests")]
public sealed class CrashingProcessTests : IDisposable
{
    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-crashes-");
    readonly ConcurrentDictionary<string, AppProcess> reports = [];

    public void Dispose() => data.Delete(recursive: true);

    [Fact]
    public async Task A_stack_overflow_is_set_aside_and_an_item_that_fails_fast_becomes_a_dead_letter()
    {
        var shard = SuperviseAsync("crashing-shard", [], host =>
            host.HasLogged("WorkSetAside shard parts/0") && reports.GetValueOrDefault("sound") == host);
        var item = SuperviseAsync("crashing-item", [1, 0], host =>
        {
            host.Send("dead", 0);
            return reports.ContainsKey("dead 0") && reports.ContainsKey("done 1");
        });

        Assert.All(await Task.WhenAll(shard, item), crashes => Assert.InRange(crashes, 4, 7));
        Assert.DoesNotContain("dead 1", reports.Keys);
    }

    /// <returns>The number of crashes.</returns>
    async Task<int> SuperviseAsync(string name, int[] items, Func<AppProcess, bool> isDone)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        string[] settings = [$"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", $"DataFolder={Path.Combine(data.FullName, name)}"];
        var clock = Stopwatch.StartNew();
        for (var crashes = 0; ; crashes++)
        {
            using var host = new AppProcess(name, settings, (from, word, numbers) => reports[string.Join(' ', [word, .. numbers])] = from);
            foreach (var item in crashes == 0 ? items : []) host.Send("enqueue", item);
            for (; !host.HasExited; await Task.Delay(200))
            {
                if (isDone(host)) return crashes;
                Assert.True(clock.Elapsed < TimeSpan.FromMinutes(4), $"not done after {crashes} crashes\n{host.Log}");
            }
            Assert.True(crashes < 10, host.Log);
        }
    }
}
