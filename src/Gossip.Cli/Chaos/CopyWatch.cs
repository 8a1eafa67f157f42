using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Gossip.Cli.Chaos;

/// <summary>
/// Counts the copies that really run, several times a second, whatever the nodes believe: each is a <c>sleep</c> of a length that no other
/// program of this machine sleeps.
/// </summary>
sealed class CopyWatch(int wanted)
{
    static readonly TimeSpan Every = TimeSpan.FromMilliseconds(250);

    readonly byte[] end = [.. "sleep\0"u8, .. Encoding.ASCII.GetBytes(Mark), 0];

    /// <summary>Seconds: some hundred days, and the number of this process.</summary>
    public static string Mark { get; } = string.Create(CultureInfo.InvariantCulture, $"9{Environment.ProcessId:0000000}");

    readonly List<CopyCount> changes = [];
    TimeSpan tooFew, tooMany;

    public ChaosCopies Report => new(
        wanted, changes.Min(change => change.Copies), changes.Max(change => change.Copies),
        tooFew.TotalSeconds, tooMany.TotalSeconds, changes);

    /// <summary>Each rise of the count is a start, and each rise above the desired count is a duplicate.</summary>
    public ChaosWork Work => new(ChaosWork.Replicated, wanted + Rises(above: 0), Rises(above: wanted), []);

    int Rises(int above) => changes.Zip(changes.Skip(1)).Sum(pair => Math.Max(0, pair.Second.Copies - Math.Max(pair.First.Copies, above)));

    public async Task WatchAsync(CancellationToken end)
    {
        var clock = Stopwatch.StartNew();
        for (var before = clock.Elapsed; !end.IsCancellationRequested; before = clock.Elapsed)
        {
            await Task.Delay(Every, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var (now, since) = (Count(), clock.Elapsed - before);
            if (changes.Count == 0 || changes[^1].Copies != now) changes.Add(new CopyCount(Math.Round(clock.Elapsed.TotalSeconds, 1), now));
            if (now < wanted) tooFew += since;
            if (now > wanted) tooMany += since;
        }
    }

    public int Count()
    {
        var count = 0;
        foreach (var process in Directory.EnumerateDirectories("/proc"))
        {
            if (!char.IsAsciiDigit(Path.GetFileName(process)[0])) continue;
            try
            {
                var line = File.ReadAllBytes(Path.Combine(process, "cmdline")).AsSpan();
                if (line.EndsWith(end) && line.Count((byte)0) == 2) count++; // the shell around it has more arguments
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // it ended meanwhile
            }
        }
        return count;
    }
}
