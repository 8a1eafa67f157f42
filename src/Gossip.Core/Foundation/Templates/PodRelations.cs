using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>
/// How a pod is tied to other workloads of its namespace, as systemd and Fleet tie units. All but <see cref="Conflicts"/> name a
/// Deployment, DaemonSet, StatefulSet, Job or CronJob, which need not exist yet.
/// </summary>
/// <param name="After">The pod does not start while one of these is starting.</param>
/// <param name="Requires">The pod runs only while these exist and are not stopped.</param>
/// <param name="BindsTo">The pod runs only while these are ready.</param>
/// <param name="Replaces">Their pods leave this pod's node. They are selected by <see cref="UnitLabel"/>.</param>
/// <param name="Conflicts">Patterns for the <see cref="UnitNameKey"/> of pods with which it shares no node.</param>
/// <param name="Follows">Each term of its required pod affinity counts by itself, and holds while the pod runs.</param>
sealed record PodRelations(
    ImmutableArray<string> After, ImmutableArray<string> Requires, ImmutableArray<string> BindsTo, ImmutableArray<string> Replaces,
    ImmutableArray<string> Conflicts, bool Follows)
{
    public const string AfterKey = "gossip.dev/after", RequiresKey = "gossip.dev/requires", BindsToKey = "gossip.dev/binds-to",
        ReplacesKey = "gossip.dev/replaces", ConflictsKey = "gossip.dev/conflicts", FollowKey = "gossip.dev/follow",
        UnitNameKey = "gossip.dev/unit-name", UnitLabel = "gossip.dev/unit", NodeLabel = "kubernetes.io/hostname";

    /// <summary>Names a unit's <c>hostPath</c> volume of <c>/</c>, whose directories an isolated process gets at their own paths.</summary>
    public const string MachineRootKey = "gossip.dev/machine-root";

    public const int MaxNames = PodSetReader.Most, MaxNameLength = 255;

    public static readonly PodRelations None = new([], [], [], [], [], false);

    public static PodRelations Read(Labels annotations, TemplateFaults faults)
    {
        var follows = annotations[FollowKey];
        faults.RefuseIf(follows is not (null or "true" or "false"), $"metadata.annotations[{FollowKey}]", "is neither true nor false");
        var read = new PodRelations(
            Workloads(AfterKey), Workloads(RequiresKey), Workloads(BindsToKey), Workloads(ReplacesKey),
            List(ConflictsKey, "patterns such as web-*.service", Glob.IsValid), follows == "true");
        return read == None ? None : read;

        ImmutableArray<string> Workloads(string key) => List(key, "names of workloads", name => NameGrammar.IsDnsName(name));

        ImmutableArray<string> List(string key, string what, Func<string, bool> isValid)
        {
            if (annotations[key] is not { } text) return [];
            var names = text.Split(',', StringSplitOptions.TrimEntries);
            faults.RefuseIf(
                names.Length > MaxNames || !names.All(name => name.Length is > 0 and <= MaxNameLength && isValid(name)),
                $"metadata.annotations[{key}]", $"is not valid: write up to {MaxNames} {what}, with commas between them");
            return [.. names];
        }
    }
}
