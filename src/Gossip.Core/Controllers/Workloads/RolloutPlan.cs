using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Rollouts;

namespace Gossip.Core.Workloads;

/// <summary>A pod as a rollout counts it.</summary>
/// <param name="IsAvailable">Ready for long enough, on a node whose word is to be believed.</param>
/// <param name="IsVacant">Nobody has it, or only since the template changed: the pod of before was deleted.</param>
/// <param name="IsUnproven">It says that it is ready, and does not count as available yet. It may well serve.</param>
readonly record struct RolledPod(SlotKey Key, ulong Template, bool IsAvailable, bool IsVacant = false, bool IsUnproven = false)
{
    /// <summary>Nobody misses it when it goes.</summary>
    public bool IsDown => !IsAvailable && !IsUnproven;
}

/// <summary>
/// Which pods of which template there may be next. Pure: what is seen goes in, the greatest step that the object's rules allow comes
/// out. New pods come as long as there are not too many, old ones go as long as enough are available, and those that are not
/// available go first. (Source: Kubernetes' deployment controller, rolling.go.)
/// </summary>
static class RolloutPlan
{
    /// <param name="wish">Hash of the template that the object has now.</param>
    /// <param name="wanted">The keys of the pods that it is to have in the end, rising.</param>
    /// <param name="pods">Those that there may be now.</param>
    /// <param name="oldRuns">Something of a pod that was taken away still runs.</param>
    /// <returns>The keys of each template; one that is empty is left out, except for the wish's own.</returns>
    public static ImmutableArray<RolloutStep> Next(
        RolloutRules rules, ulong wish, IReadOnlyList<SlotKey> wanted, IReadOnlyCollection<RolledPod> pods, bool oldRuns)
    {
        var fresh = Fresh(wish, pods);
        var old = Old(wish, pods);
        if (rules.IsRecreate) Recreate(wanted, fresh, old, oldRuns);
        else Roll(rules, wanted, fresh, old, pods.Count(pod => pod.Template == wish && pod.IsAvailable));
        return Steps(wish, fresh, old);
    }

    /// <summary>
    /// Where each pod has its place: an old one makes room for the new one of its key, as long as enough others are available. Those that
    /// are not go first, then those of the highest keys.
    /// </summary>
    public static ImmutableArray<RolloutStep> Replace(
        RolloutRules rules, ulong wish, IReadOnlyList<SlotKey> places, IReadOnlyCollection<RolledPod> pods)
    {
        var (most, least) = rules.BoundsOf(places.Count);
        if (most > places.Count && !rules.IsOnDelete) return Surge(wish, places, pods, most - places.Count);
        var available = pods.Count(pod => pod.IsAvailable);
        var isStuck = rules.IsCareful && pods.Count(pod => pod.Template == wish && !pod.IsAvailable) >= places.Count - least;
        var stay = new List<RolledPod>();
        foreach (var pod in Old(wish, pods))
        {
            var mayGo = rules.IsOnDelete ? pod.IsVacant : pod.IsDown && !isStuck || available - (pod.IsAvailable ? 1 : 0) >= least;
            if (!mayGo || pod.Key.Value < (ulong)rules.Partition) stay.Add(pod);
            else if (pod.IsAvailable) available--;
        }
        var kept = stay.Select(pod => pod.Key).ToHashSet();
        return Steps(wish, new SortedSet<SlotKey>(places.Where(key => !kept.Contains(key))), stay);
    }

    /// <summary>With a surge, a new pod comes beside the old one of its place, which goes when the new one is available.</summary>
    static ImmutableArray<RolloutStep> Surge(ulong wish, IReadOnlyList<SlotKey> places, IReadOnlyCollection<RolledPod> pods, int surge)
    {
        var (begun, done) = (Fresh(wish, pods), Fresh(wish, pods.Where(pod => pod.IsAvailable)));
        var stay = Old(wish, pods).FindAll(pod => !pod.IsDown && !done.Contains(pod.Key));
        var waiting = stay.Select(pod => pod.Key).Where(key => !begun.Contains(key)).ToArray();
        var later = waiting.Skip(surge - (stay.Count - waiting.Length));
        return Steps(wish, new SortedSet<SlotKey>(places.Except(later)), stay);
    }

    /// <summary>The same while the user has the rollout paused: pods come and go only as the workload is scaled.</summary>
    /// <param name="target">What it was on its way to.</param>
    public static ImmutableArray<RolloutStep> Hold(
        RolloutRules rules, ulong target, IReadOnlyList<SlotKey> wanted, IReadOnlyCollection<RolledPod> pods)
    {
        var fresh = Fresh(target, pods);
        var old = Old(target, pods);
        // The surge stays. People pause when the new pods do not work, and then the old ones are all that serves.
        var (most, least) = wanted.Count == 0 ? (0, 0) : rules.BoundsOf(wanted.Count);
        var spare = old.Count(pod => pod.IsDown) + Math.Max(0, pods.Count(pod => !pod.IsDown) - least);
        old.RemoveRange(0, Math.Clamp(Math.Min(fresh.Count + old.Count - most, spare), 0, old.Count));
        Open(wanted, fresh, wanted.Count - old.Count);
        return Steps(target, fresh, old);
    }

    /// <summary>
    /// Proportional scaling: when a workload grows in the middle of a rollout, each old template gets its share of the new total. So a
    /// template that does not work gets only its own share.
    /// </summary>
    /// <param name="before">The number of replicas when the last step was planned; 0 if that is not known.</param>
    /// <returns>The pods, with those that the old templates gain.</returns>
    public static IReadOnlyCollection<RolledPod> Grow(
        RolloutRules rules, ulong target, int before, int now, IReadOnlyCollection<RolledPod> pods)
    {
        if (before <= 0 || now <= before || rules.IsRecreate) return pods;
        var (oldMax, max) = (rules.BoundsOf(before).Most, rules.BoundsOf(now).Most);
        var grown = pods.ToList();
        foreach (var old in pods.Where(pod => pod.Template != target).GroupBy(pod => pod.Template).OrderByDescending(same => same.Count()))
        {
            var keys = old.Select(pod => pod.Key).ToHashSet();
            var share = Math.Min(now, (int)Math.Round((double)keys.Count * max / oldMax, MidpointRounding.AwayFromZero));
            for (var key = 0; keys.Count < share && grown.Count < max; key++)
                if (keys.Add(key)) grown.Add(new RolledPod(key, old.Key, IsAvailable: false));
        }
        return grown;
    }

    static SortedSet<SlotKey> Fresh(ulong target, IEnumerable<RolledPod> pods) =>
        new(pods.Where(pod => pod.Template == target).Select(pod => pod.Key));

    /// <summary>Those that are not available first, then those of the highest numbers, as when a workload is scaled down.</summary>
    static List<RolledPod> Old(ulong target, IEnumerable<RolledPod> pods) =>
        [.. pods.Where(pod => pod.Template != target).OrderBy(pod => !pod.IsDown).ThenBy(pod => pod.IsAvailable)
            .ThenByDescending(pod => pod.Key).ThenBy(pod => pod.Template)];

    static ImmutableArray<RolloutStep> Steps(ulong target, SortedSet<SlotKey> fresh, List<RolledPod> old) =>
    [
        new RolloutStep(target, [.. fresh]),
        .. old.GroupBy(pod => pod.Template).OrderBy(alike => alike.Key)
            .Select(alike => new RolloutStep(alike.Key, [.. alike.Select(pod => pod.Key).OrderBy(key => key)])),
    ];

    static void Recreate(IReadOnlyList<SlotKey> wanted, SortedSet<SlotKey> fresh, List<RolledPod> old, bool oldRuns)
    {
        if (old.Count == 0 && !oldRuns) fresh.UnionWith(wanted);
        old.Clear();
    }

    static void Roll(
        RolloutRules rules, IReadOnlyList<SlotKey> wanted, SortedSet<SlotKey> fresh, List<RolledPod> old, int freshAvailable)
    {
        var (most, least) = rules.BoundsOf(wanted.Count);
        var available = freshAvailable + old.Count(pod => pod.IsAvailable);
        while (Open(wanted, fresh, most - old.Count) | Close(old, freshAvailable, ref available, least))
        {
            // What went makes room for what comes.
        }
    }

    /// <summary>Lets the smallest new ones in for which there is room.</summary>
    static bool Open(IReadOnlyList<SlotKey> wanted, SortedSet<SlotKey> fresh, int most)
    {
        var before = fresh.Count;
        foreach (var key in wanted)
        {
            if (fresh.Count >= most) break;
            fresh.Add(key);
        }
        return fresh.Count > before;
    }

    /// <summary>Takes old ones away while enough are left that are available, or may become so.</summary>
    static bool Close(List<RolledPod> old, int freshAvailable, ref int available, int least)
    {
        var gone = 0;
        while (gone < old.Count && (old[gone].IsAvailable ? available > least : old.Count - gone + freshAvailable > least))
            if (old[gone++].IsAvailable) available--;
        old.RemoveRange(0, gone);
        return gone > 0;
    }
}
