using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Crashes;

/// <summary>Tells people which work is held back, and what they can do.</summary>
static class CrashReports
{
    const string Suspected = "WorkSuspected", SetAside = "WorkSetAside";
    const int MaxNames = 3;

    const string WhySuspected = "hosts died soon after they started it, so it waits: for a back-off, for a second host, or to run alone. "
        + "If it is not the cause, call IGossip.ReleaseWorkAsync";

    const string WhySetAside = "set aside, because it keeps crashing its host. Find the cause in that host's output, then deploy a new "
        + "version or call IGossip.ReleaseWorkAsync. Otherwise it is tried again after 15 minutes, and then less and less often";

    public static void LogWaiting(GuardedWork work, Turn turn)
    {
        var type = work.History.IsSetAsideFor(work.Lead.Build) ? SetAside : Suspected;
        if (work.Reported == type) return;
        work.Reported = type;
        turn.Note(new NodeNote(NoteLevel.Warning, type, work.Key, type == SetAside ? WhySetAside : WhySuspected));
    }

    public static void LogCleared(GuardedWork work, Turn turn)
    {
        if (work.Reported is not null) turn.Note(new NodeNote(NoteLevel.Information, "WorkCleared", work.Key, "it ran without a crash"));
        work.Reported = null;
    }

    public static void CheckHealth(WorkLedger ledger, List<HealthProblem> problems)
    {
        if (ledger.All.Count == 0) return;
        var waiting = ledger.All.Where(record => record.Status.State == WorkState.Waiting && ledger.IsAlive(record.Status.Host));
        foreach (var group in waiting.GroupBy(record => record.Status.History.IsSetAside, record => record.Key))
        {
            var names = string.Join(", ", group.Order(StringComparer.Ordinal).Take(MaxNames));
            if (group.Count() > MaxNames) names += " and others";
            problems.Add(new HealthProblem(group.Key ? SetAside : Suspected, $"{names}: {(group.Key ? WhySetAside : WhySuspected)}"));
        }
    }
}
