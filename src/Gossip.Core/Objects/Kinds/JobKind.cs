using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>Pods that run to their end, so many times.</summary>
sealed class JobKind : ReplicatedKind
{
    public const string Kind = "Job", UidLabel = "batch.kubernetes.io/controller-uid";

    /// <summary>An application's objects have this annotation.</summary>
    public const string ChecksumKey = "gossip.dev/checksum";

    /// <summary>The labels that Kubernetes derives from a Job's uid and name, each with its older form.</summary>
    public static readonly string[] UidLabels = [UidLabel, "controller-uid"], NameLabels = ["batch.kubernetes.io/job-name", "job-name"];

    /// <summary>Of a pod of an indexed Job: its variable, its annotation.</summary>
    const string IndexVariable = "JOB_COMPLETION_INDEX";
    internal const string IndexAnnotation = "batch.kubernetes.io/job-completion-index";

    public override bool IsRecreated => true;

    public override bool IsScaled => false;

    public override bool RunsToEnd => true;

    /// <summary>The host name of a pod of an Indexed Job, <c>JOB-INDEX</c>; null for any other pod.</summary>
    public static string? HostnameOf(ObjectName workload, PodId pod, PodTemplate template) =>
        template.IsIndexed ? string.Create(CultureInfo.InvariantCulture, $"{workload.Name}-{pod.Ordinal}") : null;

    public override Labels SharedLabelsOf(ObjectName workload, string uid, PodId pod) => Labels.Of(
        (UidLabel, uid), ("batch.kubernetes.io/job-name", workload.Name),
        ("controller-uid", uid), ("job-name", workload.Name));

    public override Labels OwnLabelsOf(ObjectName workload, PodId pod, PodTemplate template) =>
        template.IsIndexed ? Labels.Of((IndexAnnotation, pod.Key.ToString())) : Labels.Empty;

    protected override TemplateProblem? CountProblem(Func<string, ReadOnlyMemory<byte>> json) =>
        OutOfRange(json, JobTerms.CompletionsField, 1) ?? OutOfRange(json, JobTerms.ParallelismField, 1);

    /// <summary>One for each completion. The ordinals of released pods are skipped.</summary>
    protected override List<SlotKey> KeysOf(Func<string, ReadOnlyMemory<byte>> json) =>
        OrdinalRanges.Read(json(Fields.Skip)).Smallest(JobTerms.Read(json).Completions);

    public override PodTemplate Complete(PodTemplate template, Func<string, ReadOnlyMemory<byte>> json)
    {
        var policy = template.RestartPolicy == PodRestartPolicy.Always ? PodRestartPolicy.Never : template.RestartPolicy;
        // Where failures are judged, a pod has ended before it is judged, and is judged before another takes its place.
        var isReplacedOnceEnded = !json(FailurePolicy.Field).IsEmpty || JobTerms.ForbidsOverlap(json);
        var completed = template with { RestartPolicy = policy, StopsFirst = template.StopsFirst || isReplacedOnceEnded };
        if (!JobTerms.Read(json).IsIndexed) return completed;
        var index = new EnvironmentVariable(IndexVariable, "", $"metadata.annotations['{IndexAnnotation}']");
        return completed with
        {
            IsIndexed = true,
            Containers = [.. template.Containers.Select(one => one with { Environment = [index, .. one.Environment] })],
            InitContainers = [.. template.InitContainers.Select(one => one with { Environment = [index, .. one.Environment] })],
        };
    }
}
