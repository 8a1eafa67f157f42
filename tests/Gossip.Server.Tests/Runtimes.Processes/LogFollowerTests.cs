using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Processes.Logs;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>A follower gets every line, or a line that says how many it missed.</summary>
public sealed class LogFollowerTests : IDisposable
{
    const int Limit = 64 << 10;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-log-");
    readonly StalledClient client = new();
    readonly ContainerLog log;

    public LogFollowerTests()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        log = new ContainerLog(LogPath, TimesPath, Limit);
    }

    string LogPath => Path.Combine(directory.FullName, "log");
    string TimesPath => Path.Combine(directory.FullName, "times");

    public void Dispose()
    {
        log.Dispose();
        client.Dispose();
        directory.Delete(recursive: true);
    }

    Task FollowAsync(bool timestamps = false) =>
        new LogReader(LogPath, TimesPath, log, new LogQuery(Follow: true, Timestamps: timestamps), client).CopyAsync(default);

    /// <summary>Writes the numbers from 1 in blocks that end anywhere in a line. The client stalls on the first block.</summary>
    async Task CountAsync(int lines, int blockSize)
    {
        var text = string.Concat(Enumerable.Range(1, lines).Select(number => $"{number}\n"));
        foreach (var block in text.Chunk(blockSize))
        {
            await File.AppendAllTextAsync(LogPath, new string(block));
            log.Look(new WallTime(1));
            await client.Stalled;
        }
    }

    async Task<string[]> FinishAsync(Task following)
    {
        log.Dispose();
        client.Resume();
        await following;
        return Encoding.UTF8.GetString(client.ToArray()).TrimEnd().Split('\n');
    }

    [Fact]
    public async Task A_follower_gets_every_line_of_a_burst_of_four_times_the_limit()
    {
        var following = FollowAsync();
        await CountAsync(45_000, blockSize: 30_001);

        Assert.Equal(Enumerable.Range(1, 45_000).Select(number => $"{number}"), await FinishAsync(following));
    }

    [Theory]
    [InlineData(4096, false)]
    [InlineData(30_001, true)]
    [InlineData(2_000_000, false)]
    public async Task Further_behind_it_gets_whole_lines_and_the_exact_number_of_those_between(int blockSize, bool timestamps)
    {
        var following = FollowAsync(timestamps);
        await CountAsync(200_000, blockSize);
        using (var file = File.OpenHandle(LogPath, share: FileShare.ReadWrite))
            Assert.InRange(RandomAccess.GetLength(file) - Libc.FirstData(file), 1, 5 * Limit + Libc.HoleAlignment);

        var (next, gaps) = (1, 0);
        foreach (var line in (await FinishAsync(following)).Select(line => timestamps ? line.Split(' ', 2)[1] : line))
            if (Regex.Match(line, @"^gossip: skipped (\d+) lines") is { Success: true } gap)
                (next, gaps) = (next + int.Parse(gap.Groups[1].Value, CultureInfo.InvariantCulture), gaps + 1);
            else Assert.Equal($"{next++}", line);
        Assert.Equal((200_001, 1), (next, gaps));
    }

    [Fact]
    public async Task A_container_that_truncates_its_log_leaves_a_notice_and_no_line_twice()
    {
        var following = FollowAsync();
        await CountAsync(3, blockSize: 100);
        await File.WriteAllTextAsync(LogPath, "new\n");
        log.Look(new WallTime(2));

        Assert.Matches("^1;2;3;gossip: [^;]* truncated its log;new$", string.Join(';', await FinishAsync(following)));
    }

    sealed class StalledClient : MemoryStream
    {
        readonly TaskCompletionSource stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly TaskCompletionSource resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Stalled => stalled.Task;

        public void Resume() => resumed.SetResult();

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            stalled.TrySetResult();
            await resumed.Task;
            Write(buffer.Span);
        }
    }
}
