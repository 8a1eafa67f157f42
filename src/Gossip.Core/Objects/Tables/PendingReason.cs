using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>Why nobody runs a pod, in one line: the refusals of its last round, alike ones together.</summary>
static class PendingReason
{
    public const string NoAuction = "waiting for an auction";

    public const string Cancelled = "was cancelled";

    /// <summary>How the reason of a gated pod begins; its gates' names follow.</summary>
    public const string Gated = "held by scheduling gates: ";

    /// <summary>How the reason begins if a quota or LimitRange does not allow the pod.</summary>
    public const string Forbidden = "is forbidden: ";

    public static string LacksClass(PodTemplate pod) => $"there is no PriorityClass \"{pod.PriorityClassName}\"";

    public const string LacksVoters = "is a singleton, and the cluster has no voters: run `gossip voters add NODE NODE NODE`";

    public static string Of(Slot slot, Func<NodeId, string> nodeName)
    {
        if (slot.Forbidden is { } why) return Forbidden + why;
        if (PodOutcome.FailureOf(slot) is { } cause)
            return BegunRun.SplitCause(cause).Reason == PodOutcome.Cancelled ? Cancelled : $"has failed: {cause}";
        if (slot.IsLost) return "has failed, and its Job does not replace it";
        if (slot.IsGated) return Gated + string.Join(", ", slot.Template.SchedulingGates);
        if (slot.Summary is not { } round || round.Head is var head && head.Run.Epoch < slot.NextEpoch) return NoAuction;
        if (head.Winner != NodeId.None) return $"awarded to {nodeName(head.Winner)}, which has not accepted it yet";
        return Of(round);
    }

    /// <summary>Why its gang does not stand; null when it does, and the pod is looked at like any other.</summary>
    public static string? Of(Gang gang, GangState state)
    {
        if (state.Stands) return null;
        if (state.WhyNot is { } unfit) return unfit;
        RoundSummary? last = null;
        foreach (var member in gang.Members.Values)
            if (member.Summary is { Gang.Length: > 0 } told && told.Run.Epoch >= member.NextEpoch
                && (last is null || told.At.CompareTo(last.At) > 0))
                last = told;
        return last is null ? $"{state}; {NoAuction}" : Of(last);
    }

    public static string Of(RoundSummary round)
    {
        var next = OfNext(round);
        return round.Gang is { Length: > 0 } gang ? $"{gang}; for the next pod, {next}" : next;
    }

    static string OfNext(RoundSummary round)
    {
        var answers = round.Answers;
        var asked = Math.Max(round.Asked, answers.Length); // who cannot have it is not asked
        if (asked == 0) return "no candidate node";
        var bids = answers.Count(answer => answer.IsBid);
        var groups = Refusals(answers);
        var silent = asked - answers.Length;
        if (silent > 0 && answers.Length < RoundSummary.AnswersMax) groups.Add((silent, "no response"));
        var text = string.Join(", ", groups.Select(group => string.Create(CultureInfo.InvariantCulture, $"{group.Why} ({group.Count})")));
        return string.Create(CultureInfo.InvariantCulture, $"{bids}/{asked} nodes fit{(text.Length == 0 ? "" : ": ")}{text}");
    }

    /// <summary>Most frequent first. Reasons that differ only in what is free are one; alone or alike they keep every word.</summary>
    /// <remarks>Every node words every round that failed, as an event: hence the loops.</remarks>
    static List<(int Count, string Why)> Refusals(ImmutableArray<RoundAnswer> answers)
    {
        var groups = new List<(int Count, string Why, string Short)>();
        foreach (var answer in answers)
        {
            if (answer.IsBid) continue;
            var shortened = Short(answer.Why);
            var at = groups.FindIndex(group => group.Short == shortened);
            if (at < 0) groups.Add((1, answer.Why, shortened));
            else groups[at] = (groups[at].Count + 1, groups[at].Why == answer.Why ? answer.Why : shortened, shortened);
        }
        groups.Sort(static (a, b) => a.Count != b.Count ? b.Count - a.Count : string.CompareOrdinal(a.Short, b.Short));
        return groups.ConvertAll(static group => (group.Count, group.Why));
    }

    /// <summary>"needs 2000m cpu, 100m free; needs 4Gi memory, 1Gi free" without what varies from node to node.</summary>
    internal static string Short(string why)
    {
        if (!why.Contains(", ", StringComparison.Ordinal)) return why;
        var text = new StringBuilder(why.Length);
        foreach (var range in why.AsSpan().Split("; "))
        {
            var part = why.AsSpan()[range];
            if (range.Start.Value > 0) text.Append("; ");
            text.Append(part.IndexOf(", ") is >= 0 and var end ? part[..end] : part);
        }
        return text.ToString();
    }
}
