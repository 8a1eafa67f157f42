using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Runtimes;

namespace Gossip.Node.Tests.Runtimes;

public sealed class LastLogsTests : IDisposable
{
    const string First = "2027-01-01T10:00:00.000000000Z one\n", Second = "2027-01-01T10:00:05.123456789Z two words";

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-last-logs-");

    public void Dispose() => data.Delete(recursive: true);

    [Fact]
    public void A_replica_has_its_newest_log_whatever_its_template()
    {
        var logs = new LastLogs(data.FullName, TimeProvider.System);
        logs.Save(Replica(0) with { Template = 1 }, "../main", Log(20, "new"));
        logs.Save(Replica(0) with { Template = 2 }, "../main", Log(10, "of a machine that has returned"));

        Assert.Equal("new"u8, logs.Find(Replica(0), "../main")!.Lines.Span);
        Assert.Null(logs.Find(Replica(1), "../main"));
        Assert.Null(logs.Find(Replica(0), "side"));
        Assert.Empty(data.GetFiles());
    }

    [Fact]
    public void Logs_expire_and_never_take_more_than_the_limit()
    {
        const int Limit = 1 << 20;
        var logs = new LastLogs(data.FullName, TimeProvider.System, Limit);
        for (var ordinal = 0; ordinal < 40; ordinal++)
        {
            foreach (var file in Files()) file.LastWriteTimeUtc -= TimeSpan.FromMinutes(1);
            logs.Save(Replica(ordinal), "main", Log(1, new string('x', 50_000)));
            Assert.InRange(Files().Sum(file => file.Length), 1, Limit);
        }
        Assert.Null(logs.Find(Replica(0), "main"));
        Assert.NotNull(logs.Find(Replica(39), "main"));

        foreach (var file in Files()) file.LastWriteTimeUtc -= LastLogs.Retention - TimeSpan.FromSeconds(30);
        logs.Sweep();
        Assert.Single(Files());

        FileInfo[] Files() => data.GetFiles("*", SearchOption.AllDirectories);
    }

    [Theory]
    [InlineData(null, 0, false, "one\ntwo words")]
    [InlineData(null, 0, true, First + Second)]
    [InlineData(1, 0, false, "two words")]
    [InlineData(0, 0, false, "")]
    [InlineData(9, 1, false, "two words")]
    public void A_saved_log_is_queried_like_a_live_one(int? tail, int secondsAfterFirst, bool timestamps, string expected)
    {
        var first = StampedLog.TimeOfLastLine(Encoding.UTF8.GetBytes(First))!.Value;
        var since = new WallTime(first.UnixMilliseconds + secondsAfterFirst * 1000);
        var query = new LogQuery(Tail: tail, Since: since, Timestamps: timestamps);

        Assert.Equal(expected, Encoding.UTF8.GetString(StampedLog.Select(Encoding.UTF8.GetBytes(First + Second), query).Span));
    }

    [Theory, InlineData(100), InlineData(StampedLog.MaxBytes + 1)]
    public void A_long_log_is_trimmed_at_the_start_of_a_line(int width)
    {
        var line = First[..31] + new string('x', width) + "\n";
        var log = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(line, 3 * StampedLog.MaxBytes / width)));
        var trimmed = StampedLog.Trim(log);

        Assert.InRange(trimmed.Length, StampedLog.MaxBytes - 200, StampedLog.MaxBytes);
        Assert.StartsWith(First[..31], Encoding.UTF8.GetString(trimmed), StringComparison.Ordinal);
    }

    static PodId Replica(int ordinal) => new(new Uid(1, 1), ordinal, 7);

    static LastLog Log(long endedAt, string text) => new(new WallTime(endedAt), Encoding.UTF8.GetBytes(text));
}
