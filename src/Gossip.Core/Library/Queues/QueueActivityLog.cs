using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The runs of ten seconds.</summary>
/// <param name="Waited">The sum over the started runs, in milliseconds.</param>
readonly record struct ActivitySample(long At, int Started, int Succeeded, int Failed, long Waited) : IQueueElement<ActivitySample>
{
    const int Fields = 5;

    /// <summary>One sample for each time, oldest first.</summary>
    public static ActivitySample[] Sum(IEnumerable<ActivitySample> samples) =>
        [.. samples.GroupBy(sample => sample.At).OrderBy(group => group.Key).Select(group => group.Aggregate((a, b) => a.Plus(b)))];

    public ActivitySample Plus(in ActivitySample other) =>
        new(other.At, Started + other.Started, Succeeded + other.Succeeded, Failed + other.Failed, Waited + other.Waited);

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(At);
        writer.Write(Started);
        writer.Write(Succeeded);
        writer.Write(Failed);
        writer.Write(Waited);
    }

    public static ActivitySample Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(ActivitySample));
        var sample = new ActivitySample(
            QueueCodec.ReadTime(ref reader), QueueCodec.ReadCount(ref reader), QueueCodec.ReadCount(ref reader),
            QueueCodec.ReadCount(ref reader), reader.ReadInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return sample;
    }
}

/// <summary>A queue's last hour. Every home derives it from the items' histories, so it survives a failover.</summary>
sealed class QueueActivityLog
{
    const long Interval = 10_000, Window = 3_600_000;

    readonly Dictionary<(long At, int Slot), ActivitySample> samples = [];
    long trimmedAt;
    (string Node, long At) latestStart, startElsewhere;

    /// <summary>In Unix milliseconds; 0 if no run is known.</summary>
    public long LastStart { get; private set; }

    /// <summary>When a run last started on another node, in Unix milliseconds; 0 if none is known.</summary>
    public long LastStartBeside(string node) => latestStart.Node == node ? startElsewhere.At : latestStart.At;

    /// <summary>Counts the starts and ends that a new version of an item shows.</summary>
    public void Observe(RunRecord[] before, RunRecord[] after, int slot, WallTime now)
    {
        var known = before is [.., var last] ? last : default;
        foreach (var run in after)
        {
            var isNew = run.Number > known.Number;
            if (isNew)
            {
                LastStart = Math.Max(LastStart, run.StartedAt);
                if (run.Node != latestStart.Node) startElsewhere = latestStart;
                latestStart = (run.Node, run.StartedAt);
                Add(new ActivitySample(run.StartedAt, 1, 0, 0, run.Waited), slot, now);
            }
            else if (run.Number < known.Number || run.Result == known.Result) continue;
            if (run.Result == RunResult.Succeeded) Add(new ActivitySample(run.EndedAt, 0, 1, 0, 0), slot, now);
            else if (run.Result is RunResult.Failed or RunResult.HostLost) Add(new ActivitySample(run.EndedAt, 0, 0, 1, 0), slot, now);
        }
    }

    public ActivitySample[] In(QueueSlots slots, WallTime now) =>
        ActivitySample.Sum(samples.Where(one => slots.Has(one.Key.Slot) && IsRecent(one.Key.At, now)).Select(one => one.Value));

    /// <summary>The items of other slots are counted again if they come back.</summary>
    public void KeepOnly(QueueSlots slots)
    {
        foreach (var key in samples.Keys.Where(key => !slots.Has(key.Slot))) samples.Remove(key);
    }

    static bool IsRecent(long at, WallTime now) => at > now.UnixMilliseconds - Window && at < now.UnixMilliseconds + Interval;

    void Add(ActivitySample sample, int slot, WallTime now)
    {
        if (!IsRecent(sample.At, now)) return;
        if (Math.Abs(now.UnixMilliseconds - trimmedAt) > Window / 10)
        {
            trimmedAt = now.UnixMilliseconds;
            foreach (var key in samples.Keys.Where(key => !IsRecent(key.At, now))) samples.Remove(key);
        }
        var at = sample.At - (sample.At % Interval);
        ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(samples, (at, slot), out _);
        sum = sum.Plus(sample with { At = at });
    }
}
