using Gossip.Core.Crashes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Survey;

/// <summary>News of a singleton, shard or replica on this host.</summary>
/// <param name="Work">Its kind and name, as people read them.</param>
abstract record WorkReport(string Work) : DisklessRequest;

/// <param name="Error">The type of the exception. Its message may hold secrets, and is only logged.</param>
/// <param name="Pod">Of a replica.</param>
sealed record WorkFailed(string Work, string Error, TimeSpan RanFor, PodRun? Pod = null) : WorkReport(Work);

/// <summary>Its restart delay is over: it runs, or waits for another host that runs it.</summary>
sealed record WorkRetried(string Work) : WorkReport(Work);

/// <summary>It has returned, or has left this host.</summary>
sealed record WorkEnded(string Work) : WorkReport(Work);

/// <summary>Reports declared work that keeps throwing on this host, and replicas of its workloads that no host takes.</summary>
sealed class WorkHealth(NodeConfig config, SlotTable slots) : INodePart
{
    sealed record Failure(WorkFailed Last, bool IsRepeated, Instant? RetriedAt = null)
    {
        /// <summary>A run that lasts this long has clearly outlived the last one.</summary>
        public TimeSpan Probation => MinProbation + (2 * Last.RanFor);
    }

    static readonly TimeSpan MinProbation = TimeSpan.FromSeconds(10), ScanInterval = TimeSpan.FromSeconds(2);

    /// <summary>Longer than an auction takes.</summary>
    static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(15);

    readonly SortedDictionary<string, Failure> failures = new(StringComparer.Ordinal);
    readonly bool hasWorkloads = config.Card.Runtimes.Contains(RuntimeNames.InProcess);
    Dictionary<string, Instant> unplacedSince = []; // its order never matters
    Instant nextScan;

    public ReadOnlySpan<Type> Questions => new[] { typeof(WorkFailed), typeof(WorkRetried), typeof(WorkEnded) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var work = ((WorkReport)question).Work;
        failures.Remove(work, out var before);
        if (question is WorkFailed failed && failed.RanFor < config.Timings.RestartBackoffReset)
            failures[work] = new Failure(failed, IsRepeated: failed.RanFor < before?.Probation);
        else if (question is WorkRetried && before is not null) failures[work] = before with { RetriedAt = turn.Monotonic };
        turn.Reply(id, new WorkAccepted());
    }

    public void OnSettled(Turn turn)
    {
        if (hasWorkloads && turn.Monotonic >= nextScan) Scan(turn.Monotonic);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (failures.Count > 0) CheckFailures(problems, now.Monotonic);
        var overdue = unplacedSince.Where(one => now.Monotonic >= one.Value + ReportAfter).Select(one => one.Key);
        if (overdue.Min(StringComparer.Ordinal) is { } name)
            problems.Add(new HealthProblem("WorkloadUnplaced",
                $"no host takes a replica of {name}. Start or label a host that fits it; 'gossip why {name}' shows each host's reason"));
    }

    void Scan(Instant now)
    {
        nextScan = now + ScanInterval;
        // A pod that is deleted during its back-off sends no report.
        if (failures.Count > 0)
            foreach (var gone in failures.Values.Where(HasLeft).ToArray()) failures.Remove(gone.Last.Work);
        unplacedSince = Unplaced(now).Distinct().ToDictionary(name => name, name => unplacedSince.GetValueOrDefault(name, now));
    }

    void CheckFailures(List<HealthProblem> problems, Instant now)
    {
        var failing = failures.Values.Where(one => one.IsRepeated && !(now >= one.RetriedAt + one.Probation) && !HasLeft(one)).ToArray();
        if (failing is not [{ Last: var first }, .. var others]) return;
        problems.Add(new HealthProblem("WorkFailing",
            $"{first.Work} keeps failing with {first.Error}{(others is [] ? "" : ", and other work fails too")}. See this host's log"));
    }

    /// <summary>A replica for every host has a home, and is not meant to run on a host that does not match.</summary>
    IEnumerable<string> Unplaced(Instant now) =>
        from workload in slots.Objects.OfRole(KindRole.Workload)
        where !InstanceSetKind.IsOf(workload.Name) && HostedWorkloads.Has(config.Card.Runtimes, workload.Name.Name)
        from slot in workload.Slots
        where slot is { IsDesired: true, Succeeded: false, IsLost: false, Home: null, Template.RuntimeClass: RuntimeNames.InProcess }
        where slots.Standing(slot, now) is null
        select slot.Workload.Name;

    bool HasLeft(Failure failure) => failure.Last.Pod is { } run
        && slots.Find(run.Pod)?.Admissions.Any(one => one.Run == run && one.Node == config.Card.Id) != true;
}
