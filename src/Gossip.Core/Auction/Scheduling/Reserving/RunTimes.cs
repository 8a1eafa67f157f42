using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Guesses which of this node's pods will end. A manifest tells only which may, so a pod counts as long-running once it has run twice as
/// long as the longest of its kind that ended here lately.
/// </summary>
sealed class RunTimes
{
    /// <summary>Bounds of the age up to which a pod is expected to end.</summary>
    static readonly TimeSpan MinAge = TimeSpan.FromMinutes(1), MaxAge = TimeSpan.FromHours(6);

    const int MaxKinds = 256;

    /// <summary>By the label of the kind. All other pods are under the empty name.</summary>
    readonly Dictionary<string, (TimeSpan Took, WallTime Ended)> longest = new(StringComparer.Ordinal);

    public static bool MayEnd(PodTemplate pod) => pod.RestartPolicy != PodRestartPolicy.Always;

    public bool WillEnd(Claim claim, WallTime now) => MayEnd(claim.Template) && Between(claim.Since, now) < MaxAgeOf(KindOf(claim));

    public void OnEnded(Claim claim, WallTime now)
    {
        if (!MayEnd(claim.Template)) return;
        var kind = KindOf(claim);
        var took = Between(claim.Since, now);
        var isKnown = longest.TryGetValue(kind, out var known);
        if (isKnown && known.Took > took && Between(known.Ended, now) < MaxAgeOf(kind)) return;
        if (!isKnown && longest.Count == MaxKinds) longest.Clear();
        longest[kind] = (took, now);
    }

    static TimeSpan Between(WallTime from, WallTime to) =>
        TimeSpan.FromMilliseconds(to.UnixMilliseconds - from.UnixMilliseconds).Duration();

    static string KindOf(Claim claim) => KindPod.KindOf(claim.Template) ?? "";

    TimeSpan MaxAgeOf(string kind) =>
        TimeSpan.FromTicks(Math.Clamp(2 * longest.GetValueOrDefault(kind).Took.Ticks, MinAge.Ticks, MaxAge.Ticks));
}
