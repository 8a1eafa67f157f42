using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Cli.Chaos;
using Gossip.Cli.Client;
using Gossip.Cli.Demo;
using Gossip.Cli.Doctor;
using Gossip.Cli.Services;
using Gossip.Cli.Setup;
using Gossip.Core.Moves;
using Gossip.Formats.Score;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Verbs;

sealed record DoctorReport(bool Healthy, IEnumerable<Finding> Checks);

sealed record DrainReport(
    string Node, bool Drained, IReadOnlyList<DrainedPod> Pods, IReadOnlyList<DrainedGroup> HostApps, IReadOnlyList<DrainedVolume> Volumes,
    IReadOnlyList<DrainedReplica> Replicas);

sealed record SimSummary(
    int Seeds, int Violations, double EventsPerSecond, double EventsPerCoreSecond, long Events, double NodeSecondsPerCoreSecond,
    IEnumerable<string> NeverRan, string Hash, IEnumerable<string> Replays);

sealed record PodUse(string Namespace, string Name, long MilliCpu, long Memory)
{
    /// <summary>Null if the node does not report it.</summary>
    public LoadInfo? Requested { get; init; }

    /// <inheritdoc cref="Requested"/>
    public string? Node { get; init; }

    public MoveInfo? Move { get; init; }
}

sealed record RebalanceReport(
    string Setting, string Pods, bool DryRun, bool TimedOut, string? Obstacle, IReadOnlyList<PodMove> Moves,
    IReadOnlyList<SkippedPod> Skipped);

/// <summary>What commands print with <c>--json</c>.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ChaosReport))]
[JsonSerializable(typeof(ComponentReport[]))]
[JsonSerializable(typeof(DemoReport))]
[JsonSerializable(typeof(DoctorReport))]
[JsonSerializable(typeof(DrainReport))]
[JsonSerializable(typeof(LeaveReport))]
[JsonSerializable(typeof(PodUse[]))]
[JsonSerializable(typeof(RebalanceReport))]
[JsonSerializable(typeof(ServiceStatus[]))]
[JsonSerializable(typeof(SetupReport))]
[JsonSerializable(typeof(SimSummary))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(UnitReport[]))]
[JsonSerializable(typeof(UnitStatus[]))]
sealed partial class ReportJson : JsonSerializerContext;
