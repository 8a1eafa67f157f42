using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>What an object says of how its pods change from one template to the next; with Kubernetes' defaults.</summary>
/// <param name="IsRecreate">Old pods end before new ones begin.</param>
/// <param name="Surge">How many more than wanted there may be meanwhile.</param>
/// <param name="Unavailable">How many of the wanted ones may be missing meanwhile.</param>
/// <param name="MinReady">For how long a pod must be ready before it counts as available.</param>
/// <param name="Deadline">For how long nothing may move before the rollout has failed; null for ever.</param>
/// <param name="TurnsBack">
/// A failed one goes back to the last template that was available. Annotation <c>gossip.dev/auto-rollback</c>.
/// </param>
sealed record RolloutRules(
    bool IsRecreate, Share Surge, Share Unavailable, TimeSpan MinReady, TimeSpan? Deadline, bool IsPaused, bool TurnsBack)
{
    /// <summary>Each pod has its place: see <see cref="WorkloadKind.HasPlaces"/>.</summary>
    public bool HasPlaces { get; init; }

    /// <summary>Of a StatefulSet: while new pods are down, no old one is replaced, not even one that is down too.</summary>
    public bool IsCareful { get; init; }

    /// <summary>Of a DaemonSet: a percentage of unavailable pods is rounded up.</summary>
    public bool RoundsUp { get; init; }

    /// <summary>A new pod comes only where the user deletes the old one.</summary>
    public bool IsOnDelete { get; init; }

    /// <summary>Pods of lower ordinals keep the old template.</summary>
    public int Partition { get; init; }

    public const string AutoRollback = "gossip.dev/auto-rollback";
    const string Strategy = "spec.strategy", UpdateStrategy = "spec.updateStrategy", HistoryLimit = "spec.revisionHistoryLimit";
    const int DefaultDeadline = 600, DefaultHistory = 10;

    static readonly Share Quarter = Share.TryRead("\"25%\""u8)!.Value;

    /// <summary>Whether a sleeping workload's rollout takes its first step before the wake, because it would only stop old pods.</summary>
    public static bool BeginsAsleep(CatalogObject workload) => workload.Rollout is { IsWhole: true }
        && Of(workload) is { IsPaused: false } and ({ IsRecreate: true } or { HasPlaces: true, IsOnDelete: false, Partition: 0 });

    /// <summary>Those of a workload. A pod that cannot start beside its predecessor is replaced in its place.</summary>
    public static RolloutRules Of(CatalogObject workload)
    {
        var kind = ObjectKinds.WorkloadOf(workload.Name);
        var rules = Read(workload.Json, kind is { HasPlaces: true }) with
        {
            IsCareful = kind is { HasPlaces: true, IsOnEveryNode: false },
            RoundsUp = kind is { IsOnEveryNode: true },
        };
        return workload.Spec?.Template is { IsSingleton: true } or { StopsFirst: true } && !rules.IsRecreate
            ? rules with { HasPlaces = true, Surge = new Share(0, false) }
            : rules;
    }

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    /// <param name="hasPlaces">Each pod has its place: then one is replaced after the other by default.</param>
    public static RolloutRules Read(Func<string, ReadOnlyMemory<byte>> json, bool hasPlaces = false)
    {
        var (isRecreate, isOnDelete, partition) = (false, false, 0);
        var (surge, unavailable) = hasPlaces ? (new Share(0, false), new Share(1, false)) : (Quarter, Quarter);
        Parse(json(hasPlaces ? UpdateStrategy : Strategy), strategy =>
        {
            isRecreate = JsonTexts.Text(strategy, "type") == "Recreate";
            isOnDelete = JsonTexts.Text(strategy, "type") == "OnDelete";
            if (JsonTexts.Member(strategy, "rollingUpdate", JsonValueKind.Object) is not { } rolling) return;
            surge = ShareOf(rolling, "maxSurge") ?? surge;
            if (JsonTexts.Member(rolling, "partition", JsonValueKind.Number) is { } from && from.TryGetInt32(out var ordinal))
                partition = Math.Max(0, ordinal);
            unavailable = ShareOf(rolling, "maxUnavailable") ?? unavailable;
        });
        var turnsBack = false;
        Parse(json(Fields.Annotations), annotations => turnsBack = JsonTexts.Text(annotations, AutoRollback) == "true");
        var deadline = WorkloadSpec.ReadNumber(json("spec.progressDeadlineSeconds"), DefaultDeadline);
        return new RolloutRules(
            isRecreate, surge, unavailable, MinReadyOf(json), hasPlaces || deadline == int.MaxValue ? null : TimeSpan.FromSeconds(deadline),
            json("spec.paused").Span.SequenceEqual("true"u8), turnsBack)
        {
            HasPlaces = hasPlaces, IsOnDelete = isOnDelete, Partition = partition,
        };
    }

    /// <summary>For how long a pod of the object must be ready before it counts as available.</summary>
    public static TimeSpan MinReadyOf(Func<string, ReadOnlyMemory<byte>> json) =>
        TimeSpan.FromSeconds(WorkloadSpec.ReadNumber(json("spec.minReadySeconds"), 0));

    /// <summary>How many old templates stay to go back to.</summary>
    public static int HistoryOf(Func<string, ReadOnlyMemory<byte>> json) => WorkloadSpec.ReadNumber(json(HistoryLimit), DefaultHistory);

    /// <summary>Pods that there may be at most, and that must be available at least, while so many are wanted.</summary>
    public (int Most, int Available) BoundsOf(int wanted)
    {
        var (surge, unavailable) = (Surge.Of(wanted), RoundsUp ? Unavailable.Of(wanted) : Unavailable.FloorOf(wanted));
        if (surge == 0 && unavailable == 0) unavailable = 1; // else nothing could ever move
        return (wanted + surge, Math.Max(0, wanted - unavailable));
    }

    static Share? ShareOf(JsonElement of, string name) =>
        of.TryGetProperty(name, out var value) ? Share.TryRead(System.Text.Encoding.UTF8.GetBytes(value.GetRawText())) : null;

    static void Parse(ReadOnlyMemory<byte> json, Action<JsonElement> read)
    {
        if (json.IsEmpty) return;
        try
        {
            using var document = JsonDocument.Parse(json);
            read(document.RootElement);
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            // The API let nothing through that is not JSON: then the defaults count, everywhere alike.
        }
    }
}
