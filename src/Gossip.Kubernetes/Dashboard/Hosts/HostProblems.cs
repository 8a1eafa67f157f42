using Gossip.Core.Survey;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>The problems of host apps that only a survey shows. Their nodes report the others as conditions.</summary>
static class HostProblems
{
    public static IEnumerable<Problem> Of(HostsSurveyed found, Visitor visitor)
    {
        var seesQueues = visitor.May(Visitor.OnHosts("list", "queues"));
        var seesSchedules = visitor.May(Visitor.OnHosts("list", "schedules"));
        // Many clusters have no host app. Their lost nodes are problems already, and need no warning about jobs.
        var mentionsJobs = seesQueues && !(found.Groups.IsEmpty && visitor.MayList(NodeKind.Instance));
        var gap = mentionsJobs ? SurveyGaps.OfAllQueues(found) : SurveyGaps.OfHosts(found);
        if (gap is not null) yield return new(ProblemKind.Unknown, false, "host", "", $"not all jobs and schedules are known: {gap}");
        foreach (var problem in seesQueues ? OfQueues(found) : []) yield return problem;
        foreach (var problem in seesSchedules ? OfSchedules(found) : []) yield return problem;
    }

    static IEnumerable<Problem> OfQueues(HostsSurveyed found) =>
        from queue in found.Reports.Values.SelectMany(report => report.Queues)
        where queue.Failed > 0
        group queue.Failed by queue.Name into owners
        let failed = owners.Sum()
        let message = failed == 1 ? "1 job has used up its attempts" : $"{failed} jobs have used up their attempts"
        select new Problem(ProblemKind.Jobs, false, "queue", owners.Key, message, failed);

    static IEnumerable<Problem> OfSchedules(HostsSurveyed found)
    {
        foreach (var (name, schedule) in found.Schedules)
            if (schedule.LastRun is { Error: { } error })
                yield return new(ProblemKind.Schedule, false, "schedule", name, $"its last run failed: {error}");
    }
}
