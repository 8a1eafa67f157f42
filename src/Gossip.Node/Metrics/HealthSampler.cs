using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Metrics;

/// <summary>
/// Copies the node's health problems to its meter and its conditions. It has no timer: the event loop calls it when it is awake anyway.
/// </summary>
/// <param name="setCondition">An empty message removes the condition.</param>
sealed class HealthSampler(NodeMeter meter, Action<NodeCondition> setCondition)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    List<HealthProblem> previous = [];
    Instant next;

    public HostApp? App { get; init; }

    public Func<IEnumerable<HealthProblem>>? CheckNode { get; init; }

    public void Sample(NodeMachine machine, Now now)
    {
        if (now.Monotonic < next) return;
        next = now.Monotonic + Interval;
        Publish([.. machine.CheckHealth(now), .. App?.CheckHealth() ?? [], .. CheckNode?.Invoke() ?? []]);
    }

    public void Publish(List<HealthProblem> problems)
    {
        if (problems.Count == 0 && previous.Count == 0) return;
        meter.CountProblems([.. problems.Select(problem => problem.Type).Distinct()]);
        foreach (var ended in previous.Where(old => !problems.Exists(problem => problem.Type == old.Type)))
            setCondition(new NodeCondition(ended.Type, "False", ended.Type, ""));

        // A condition is replicated to every node, so a problem that passes at once is not worth one.
        foreach (var problem in problems.DistinctBy(problem => problem.Type))
            if (!IsInMemberRecord(problem) && previous.Exists(old => old.Type == problem.Type))
                setCondition(new NodeCondition(problem.Type, "True", problem.Type, problem.Message));
        previous = problems;
    }

    /// <summary>The conditions Ready and DiskPressure show these already, and a full disk could not store them.</summary>
    static bool IsInMemberRecord(HealthProblem problem) => problem.Type is "DiskSlow" or "DiskFull" or "DiskFailing" or "NetworkImpaired";
}
