using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Decides which lost states may go on, and reports those that did. The code of a loss names the processes that had the copies. A state
/// that goes on gets new ones, so a code that stays in the configuration accepts no later loss.
/// </summary>
sealed class StateLosses(NodeConfig config, StateHolders holders, GroupRecords records)
{
    public const string Accepted = "StateLossAccepted";

    /// <summary>Thousands of states can share one cause.</summary>
    const int MaxNotesPerMinute = 20;

    static readonly TimeSpan ReportFor = TimeSpan.FromHours(1);

    readonly HashSet<string> accepted = [.. config.AcceptedLosses];
    (ulong Version, HashSet<string> Codes)? lost;
    (string Group, int Count, Instant At)? unconfirmed;
    (string Group, LogPoint Floor, string Why)? missing;
    Instant minuteEnds;
    int notes;

    public bool IsAccepted(GroupRecord record) => Array.TrueForAll(record.InSync, holder => accepted.Contains(CodeOf(holder)));

    /// <summary>The code covers all states that are without a running copy now, so that one setting is enough.</summary>
    public string Remedy(GroupRecord record)
    {
        if (lost?.Version != holders.Version)
        {
            var orphans = records.Copies().Where(one => holders.Count(one.Value, HolderStatus.Gone) == one.Value.InSync.Length);
            lost = (holders.Version, [.. orphans.SelectMany(one => one.Value.InSync).Distinct().Select(CodeOf)]);
        }
        var code = string.Join('-', record.InSync.Select(CodeOf).Union(lost.Value.Codes).Order(StringComparer.Ordinal));
        return "if those disks will not return, "
            + $"restore a backup, or start the hosts with Gossip:AcceptStateLoss={code} to continue with what is left";
    }

    /// <summary>Code usually throws when its state is lost, and then no owner is left to report that.</summary>
    public void OnMissing(string group, string why)
    {
        if (records.Copy(group) is { } record) missing = (group, record.Floor, why);
    }

    public void OnAccepted(string group, bool isConfirmed, Turn turn)
    {
        if (!isConfirmed) unconfirmed = (group, (unconfirmed?.Count ?? 0) + 1, turn.Monotonic);
        Warn(Accepted, group, "continues without some or all acknowledged writes", turn);
    }

    public void Warn(string reason, string group, string message, Turn turn)
    {
        if (turn.Monotonic >= minuteEnds)
        {
            minuteEnds = turn.Monotonic + TimeSpan.FromMinutes(1);
            notes = 0;
        }
        if (++notes == MaxNotesPerMinute) message += ". Further states are not named for a minute";
        if (notes <= MaxNotesPerMinute) turn.Note(new NodeNote(NoteLevel.Warning, reason, group, message));
    }

    public void CheckHealth(List<HealthProblem> problems, Instant now)
    {
        if (missing is { } last && records.Copy(last.Group)?.Floor == last.Floor)
            problems.Add(new HealthProblem(StateHealth.Lost, $"the state of {last.Group} is missing: {last.Why}"));
        if (unconfirmed is var (group, count, at) && now < at + ReportFor)
            problems.Add(new HealthProblem(Accepted, $"{StateHealth.Describe(group, count)} has lost acknowledged writes, and continues "
                + "because AcceptLoss is on. Turn it off, and restore a backup if you need them"));
    }

    static string CodeOf(CopyHolder holder) => unchecked((uint)holder.Start).ToString("x8", CultureInfo.InvariantCulture);
}
