using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Jobs;

namespace Gossip.Simulation.Scenarios;

/// <summary>Pods that run to their end.</summary>
internal static class Jobs
{
    const string Template = """
        {"metadata":{"labels":{"app":"job"}},"spec":{"restartPolicy":"Never","runtimeClassName":"process",
        "containers":[{"name":"main","image":"tool","command":["once"],"resources":{"requests":{"cpu":"50m","memory":"16Mi"}}}]}}
        """;

    public static CreateObject Job(string name, int completions, int parallelism) => new(
        new ObjectName(JobKind.Kind, "default", name), "batch/v1",
        [
            Field(JobTerms.CompletionsField, completions.ToString(CultureInfo.InvariantCulture)),
            Field(JobTerms.ParallelismField, parallelism.ToString(CultureInfo.InvariantCulture)), Field("spec.template", Template),
        ]);

    public static CreateObject EveryMinute(string name) => new(
        new ObjectName(CronJobKind.Kind, "default", name), "batch/v1",
        [
            Field("spec.schedule", "\"* * * * *\""), Field("spec.jobTemplate", $$$"""{"spec":{"template":{{{Template}}} } }"""),
            Field("spec.successfulJobsHistoryLimit", "100"),
        ]);

    /// <summary>W4: every Job is over, well with all its completions, or with a word why not.</summary>
    public static Shortcoming? OverWhyNot(World world)
    {
        if (ClusterState.Someone(world) is not { } observer) return null;
        foreach (var job in observer.Machine!.Slots.Objects.All)
        {
            if (ObjectKinds.WorkloadOf(job.Name) is not { RunsToEnd: true } || job.IsDeleting || job.NameConflict) continue;
            var succeeded = JobPods.FactsOf(job, observer.Machine.Slots).Count(pod => pod.Facts.HasSucceeded);
            var ran = world.Completed.Count(pod => pod.Workload == job.Uid);
            // A damaged disk may have had the only record of a completion. That the work was done is checked all the same.
            var isCounted = succeeded == ran || succeeded < ran && world.Nodes.Any(node => node.Disks > 0);
            if (job.End is null || job.End.Failure.Length == 0 && (ran != JobTerms.Read(job.Json).Completions || !isCounted))
                return new Shortcoming("W4", observer, $"{job.Name} has {succeeded} completions: {job.End?.ToString() ?? "it goes on"}");
        }
        return null;
    }

    /// <summary>W4: every Job is over, and as many of its pods did well as it wants.</summary>
    public static Shortcoming? DoneWhyNot(World world)
    {
        if (ClusterState.Someone(world) is not { } observer) return null;
        foreach (var job in observer.Machine!.Slots.Objects.All)
        {
            if (ObjectKinds.WorkloadOf(job.Name) is not { RunsToEnd: true } || job.IsDeleting || job.NameConflict) continue;
            var succeeded = JobPods.FactsOf(job, observer.Machine.Slots).Count(pod => pod.Facts.HasSucceeded);
            if (job.End is not { Failure: "" } || succeeded != JobTerms.Read(job.Json).Completions)
                return new Shortcoming("W4", observer, $"{job.Name} has {succeeded} completions: {job.End?.ToString() ?? "it goes on"}");
        }
        return null;
    }

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
