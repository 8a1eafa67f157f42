using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Logs;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class LogReaderTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-log-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_follower_that_falls_behind_is_told_how_much_it_lost()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        const int Lines = 100_000;
        var (path, times) = (Path.Combine(folder.FullName, "log"), Path.Combine(folder.FullName, "times"));
        using var output = new MemoryStream();
        Task following;
        using (var log = new ContainerLog(path, times, limit: 64 << 10))
        {
            following = new LogReader(path, times, log, new LogQuery { Follow = true }, output).CopyAsync(default);
            await File.AppendAllLinesAsync(path, Enumerable.Repeat("123456789", Lines));
            log.Look(new WallTime(1));
        }
        await following;
        var read = Encoding.UTF8.GetString(output.ToArray()).TrimEnd().Split('\n');
        var missed = Lines - read.Length + 1;
        Assert.Equal($"gossip: skipped {missed} lines ({10 * missed} bytes), because this reader fell behind", read[0]);
    }
}
