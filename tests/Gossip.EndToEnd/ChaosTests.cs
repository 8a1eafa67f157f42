using System.Text.Json;

namespace Gossip.EndToEnd;

[SystemTest]
public class ChaosTests
{
    /// <summary>Short, so that it meets a fault or two; <c>gossip chaos --minutes 10</c> meets many.</summary>
    [Fact]
    public async Task Nothing_acknowledged_is_lost_and_everything_heals()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "needs root on Linux for network namespaces");
        var run = await GossipProgram.RunAsync("chaos", "--nodes", "3", "--minutes", "0.05", "--seed", "4", "--json");
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        using var report = JsonDocument.Parse(run.Output);
        Assert.Equal(4, report.RootElement.GetProperty("seed").GetInt32());
        Assert.Equal(6, report.RootElement.GetProperty("copies").GetProperty("wanted").GetInt32());
        Assert.NotEqual(0, report.RootElement.GetProperty("faults").GetArrayLength());
        Assert.NotEqual(0, report.RootElement.GetProperty("writes").GetProperty("acknowledged").GetInt32());
        Assert.Equal(5, report.RootElement.GetProperty("library").EnumerateArray().Count(one => one.GetProperty("runs").GetInt32() > 0));
        var classes = report.RootElement.GetProperty("work").EnumerateArray().Where(one => one.GetProperty("runs").GetInt32() > 0);
        Assert.Equal(["replicated", "at least once", "never twice"], classes.Select(one => one.GetProperty("class").GetString()));
    }
}
