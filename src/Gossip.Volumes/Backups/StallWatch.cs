using System.Globalization;

namespace Gossip.Volumes.Backups;

/// <summary>
/// Tells a restic that hangs from one that is slow. Its status lines cannot: they go on while it hangs, and version 0.14 prints none
/// for a restore. So this counts what the process reads and writes beside them.
/// </summary>
sealed class StallWatch
{
    /// <summary>More than an idle process needs to renew its lock.</summary>
    const long MinBytes = 128 << 10;

    const int Samples = 5;

    long printed, steps;
    string lastStep = "";

    /// <summary>0 until it is known.</summary>
    public int ProcessId { get; set; }

    /// <summary>Takes each line of its output and its errors.</summary>
    public void Saw(string line)
    {
        Interlocked.Add(ref printed, System.Text.Encoding.UTF8.GetByteCount(line) + 1);
        // "[1:05] 12 / 90 files deleted" is progress that moves no bytes.
        if (line.StartsWith('[') && line.Split(']', 2) is [_, var step] && Interlocked.Exchange(ref lastStep, step) != step)
            Interlocked.Increment(ref steps);
    }

    /// <summary>Returns once it has made no progress for so long. It never does on a system that has no such counters.</summary>
    public async Task UntilStalledAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var last = 0L;
        for (var idle = 0; idle < Samples;)
        {
            await Task.Delay(timeout / Samples, cancel);
            var work = BytesOf(ProcessId) - Interlocked.Read(ref printed) + MinBytes * Interlocked.Read(ref steps);
            var hasMoved = work is null || Math.Abs(work.Value - last) >= MinBytes;
            idle = hasMoved ? 0 : idle + 1;
            if (hasMoved) last = work ?? last;
        }
    }

    /// <summary>With its descendants, because the program may be a script around restic.</summary>
    static long? BytesOf(int process)
    {
        if (process == 0 || Read($"/proc/{process}/io").Length == 0) return null;
        var children = Directory.GetDirectories("/proc").Where(path => char.IsAsciiDigit(Path.GetFileName(path)[0]))
            .ToLookup(path => Values($"{path}/status", "PPid:").FirstOrDefault(), path => Number(Path.GetFileName(path)));
        return Sum(process);

        long Sum(long id) => Values($"/proc/{id}/io", "rchar:", "wchar:").Sum() + children[id].Sum(Sum);
    }

    static IEnumerable<long> Values(string file, params string[] names) =>
        from line in Read(file)
        from name in names
        where line.StartsWith(name, StringComparison.Ordinal)
        select Number(line[name.Length..]);

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    static string[] Read(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
