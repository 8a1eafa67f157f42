using System.Diagnostics;

namespace Gossip.EndToEnd.CpuTimes;

[SystemTest]
public sealed class CpuCounterTests
{
    [Fact]
    public async Task A_counter_includes_an_orphan_and_nothing_that_another_started()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "needs root on Linux");
        using CpuCounter busy = new(), idle = new();

        // The limit kills the orphan after one second of CPU time, which closes the output.
        await Task.WhenAll(RunAsync(busy, "(ulimit -t 1; while :; do :; done) &"), RunAsync(idle, "sleep 1"));

        Assert.InRange(busy.Read().TotalSeconds, 0.5, double.MaxValue);
        Assert.InRange(idle.Read().TotalSeconds, 0, 0.5);
    }

    static async Task RunAsync(CpuCounter counter, string script)
    {
        using var shell = new Process { StartInfo = new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true } };
        counter.Launch(() => shell.Start());
        await shell.StandardOutput.ReadToEndAsync();
    }
}
