using System.Diagnostics;
using Gossip.Matrix;

namespace Gossip.Bench.Peers.Deploys;

/// <summary>Rows that keep writing state and running jobs, and report how long the slow ones took.</summary>
static class StallProbes
{
    const int Shards = 12;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500), Slow = TimeSpan.FromMilliseconds(250);

    public static MatrixRow[] Rows =>
    [
        new("state-writes")
        {
            Parts = _ => 0,
            Declare = (gossip, row) =>
                gossip.AddShards(row.Name, Shards, (run, stop) => KeepWritingAsync(row, run.State, stop), set => set.Exclusive = true),
        },
        new("job-starts")
        {
            Parts = _ => 0,
            Declare = (gossip, row) => gossip.AddQueue<long>(row.Name, (enqueuedAt, _, _) =>
            {
                Report(row, enqueuedAt);
                return Task.CompletedTask;
            }),
            Repeat = async (row, stop) =>
            {
                // The first call waits for the host's first sync, before which it is not ready.
                await row.Get<IGossipQueues>().EnqueueAsync(row.Name, long.MaxValue, stop);

                // The hosts share one machine, and so one monotonic clock.
                for (; ; await Task.Delay(Interval, stop))
                    await row.Get<IGossipQueues>().EnqueueAsync(row.Name, Stopwatch.GetTimestamp(), stop);
            },
        },
    ];

    /// <summary>Describes the waits since the last call.</summary>
    public static string TakeWaits(MatrixLedger ledger)
    {
        var longest = Rows.Select(row => $"{row.Name} {ledger.All("waited", row.Name).Select(int.Parse).DefaultIfEmpty().Max():N0} ms");
        var text = $"longest waits of over {Slow.TotalMilliseconds} ms: {string.Join(", ", longest)}";
        ledger.Forget("waited");
        return text;
    }

    static async Task KeepWritingAsync(RowContext row, IDurableState state, CancellationToken stop)
    {
        for (; ; await Task.Delay(Interval, stop))
        {
            var start = Stopwatch.GetTimestamp();
            await state.SetAsync("at", start, stop);
            Report(row, start);
        }
    }

    static void Report(RowContext row, long start)
    {
        var time = Stopwatch.GetElapsedTime(start);
        if (time > Slow) row.Waited(time);
    }
}
