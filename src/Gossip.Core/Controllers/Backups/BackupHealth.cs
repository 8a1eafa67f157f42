using System.Globalization;
using Gossip.Core.Images;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Backups;

/// <summary>Reports failed, overdue and damaged backups. One node does, and it needs neither restic nor the node that ran them.</summary>
sealed class BackupHealth(SlotTable slots, IMemberList members) : INodePart
{
    /// <summary>Of the problems' types.</summary>
    public const string Prefix = "Backup";

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        var (settings, stored) = (slots.Objects.Find(BackupSchedule.Settings), slots.Objects.Find(BackupStatus.Name));
        if (settings is null && stored is null || Reporter() != members.Self) return;
        var status = stored is null ? new() : BackupStatus.Read(stored.Json);
        if (status.Node.Length > 0 && members.Find(NodeId.Of(status.Node)) is not { IsLive: true })
            status = status.Failed(Interrupted(status.Node), now.Wall.UnixMilliseconds);
        var last = status.GoodAt == 0 ? "There is no complete backup" : $"The last complete backup is from {Shown(status.GoodAt)}";
        if (status.Error.Length > 0) problems.Add(new HealthProblem("BackupFailed", $"{status.Error.TrimEnd('.')}. {last}"));
        else if (settings is not null && WhyOverdue(settings, status, now) is { } why)
            problems.Add(new HealthProblem("BackupOverdue", $"{why}. {last}"));
        if (status is { Error: "", Lacks.Length: > 0 }) problems.Add(new HealthProblem("BackupIncomplete", $"{status.Lacks}. {last}"));
        if (status.Damage.Length > 0) problems.Add(new HealthProblem("BackupDamaged", status.Damage));
        if (status.CheckError.Length > 0)
            problems.Add(new HealthProblem("BackupsNotChecked", $"the repository was not checked: {status.CheckError}"));
        if (status.Undecided.Length > 0)
            problems.Add(new HealthProblem("BackupsOff", "this cluster was restored, and makes no backups. If it is only a trial, run "
                + $"'gossip backup --schedule off'. If it replaces the old one, run: gossip backup --schedule '{status.Undecided}'"));
        if (status.PruneError.Length > 0)
            problems.Add(new HealthProblem("BackupsNotPruned", $"old backups were not removed: {status.PruneError}"));
    }

    public static string Interrupted(string node) => $"node {node} stopped while it ran the backup";

    static string? WhyOverdue(CatalogObject settings, BackupStatus status, Now now)
    {
        if (BackupSchedule.Setting(settings.Json, BackupSchedule.Key).Trim() is not { Length: > 0 } text) return null;
        if (BackupSchedule.Parse(text) is not { } schedule)
            return "the schedule is not valid: set one, as with 'gossip backup --schedule daily'";
        status = status with { Since = Math.Max(status.Since, settings.CreatedAt.UnixMilliseconds) };
        return schedule.MissedTick(status, now.Wall.UnixMilliseconds) is not { } tick ? null
            : status.Node.Length > 0 ? $"the backup of {Shown(tick)} still runs on node {status.Node}: check the repository and its network"
            : $"the backup of {Shown(tick)} has not run: run 'gossip backup' to see why";
    }

    /// <summary>Nodes with an image store come first, so that the problem does not degrade a host app's health check.</summary>
    NodeId? Reporter() => members.Live.ToArray()
        .OrderByDescending(member => ImageNodes.HasStore(member, member.Card.Labels)).FirstOrDefault()?.Id;

    static string Shown(long time) =>
        DateTimeOffset.FromUnixTimeMilliseconds(time).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
