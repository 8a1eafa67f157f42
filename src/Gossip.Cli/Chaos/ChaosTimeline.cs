using System.Globalization;

namespace Gossip.Cli.Chaos;

/// <summary>A time in which one host kept reporting one token.</summary>
sealed record ChaosHold(string Host, long Token, long From)
{
    public long Until { get; set; } = From;
}

/// <summary>
/// The faults, pauses and log entries of a run, which explain why two hosts had one lock. No lease can stop a paused process from
/// acting when it resumes. Every other overlap is a broken lock. Times are in milliseconds.
/// </summary>
sealed class ChaosTimeline
{
    /// <summary>How long a process may take to run again after a pause, and a log entry to arrive.</summary>
    const int ResumeDelay = 1000, LogDelay = 2000;

    static readonly long Term = (long)NodeTimings.Local.LeaseTerm.TotalMilliseconds;

    /// <param name="Host">Null for a fault, which concerns every host.</param>
    sealed record Entry(long At, string? Host, string Text);

    readonly List<Entry> entries = [];
    readonly List<(string Host, long From, long Until)> pauses = [];

    public void Add(long at, string? host, string text) => entries.Add(new Entry(at, host, text));

    public void AddPause(string host, long from, long until) => pauses.Add((host, from, until));

    /// <summary>Finds each token that was still in use after a greater one, or that two hosts had.</summary>
    public IEnumerable<ChaosOverlap> Overlaps(string name, IEnumerable<ChaosHold> holds)
    {
        var tenures = holds.GroupBy(hold => (hold.Host, hold.Token))
            .Select(parts => parts.First() with { Until = parts.Max(part => part.Until) });
        ChaosHold? successor = null, previous = null;
        foreach (var hold in tenures.OrderByDescending(hold => hold.Token).ThenBy(hold => hold.From))
        {
            if (hold.Token == previous?.Token) yield return Explain(name, hold, previous);
            else if (hold.Until > successor?.From) yield return Explain(name, hold, successor);
            if (successor is null || hold.From < successor.From) successor = hold;
            previous = hold;
        }
    }

    ChaosOverlap Explain(string name, ChaosHold old, ChaosHold next)
    {
        var (isPausedHolder, cause) = Judge(old, next);
        var what = old.From <= next.From
            ? $"{old.Host} and {next.Host} had {name} at once, with tokens {old.Token} and {next.Token}"
            : $"{old.Host} had {name} with token {old.Token}, after {next.Host} with {next.Token}";
        Entry[] uses =
        [
            new(old.From, old.Host, $"first use of token {old.Token}"),
            new(next.From, next.Host, $"first use of token {next.Token}"),
            new(old.Until, old.Host, $"last use of token {old.Token}"),
        ];
        var events = entries.Where(entry => entry.At >= next.From - (3 * Term) && entry.At <= old.Until + LogDelay)
            .Where(entry => !isPausedHolder || entry.Host is null || entry.Host == old.Host)
            .Concat(uses).OrderBy(entry => entry.At)
            .Select(entry => $"{Seconds(entry.At - next.From)} {entry.Host ?? "fault"}: {entry.Text}");
        var hasStoppedInTime = pauses.Exists(one => one.Host == old.Host && one.From <= next.From && old.Until < one.Until + ResumeDelay);
        return new ChaosOverlap($"{what}: {cause}", isPausedHolder, IsViolation: !isPausedHolder || !hasStoppedInTime, [.. events]);
    }

    (bool IsPausedHolder, string Cause) Judge(ChaosHold old, ChaosHold next)
    {
        if (old.Token == next.Token) return (false, "one token was granted twice");
        var index = pauses.FindLastIndex(one => one.Host == old.Host && one.From <= next.From);
        if (index < 0 || next.From > pauses[index].Until + ResumeDelay) return (false, $"{old.Host} was not paused");
        var (_, paused, resumed) = pauses[index];

        // A holder gives up a third of a term before the voters may grant its lock to another.
        if (next.From - paused < Term / 3) return (false, $"the lock passed on only {Seconds(next.From - paused)} into a pause");
        if (old.From >= resumed + ResumeDelay) return (false, "the older token was first used after the pause");
        return (
            old.Until - resumed < Term,
            $"{old.Host} was paused for {Seconds(resumed - paused)}, and used its token for {Seconds(old.Until - resumed)} after that");
    }

    static string Seconds(long milliseconds) => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1000.0:0.000} s");
}
