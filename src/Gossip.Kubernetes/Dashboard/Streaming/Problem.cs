using Gossip.Core.View;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Worst first.</summary>
enum ProblemKind : byte { Majority, Voter, Node, Backup, Rollout, CrashLoop, Image, Config, Pending, Failed, Unready, Condition, Colocated }

sealed record Problem(ProblemKind Kind, bool IsCritical, string Type, string Key, string Message, int Count = 1)
{
    public static readonly Comparer<Problem> WorstFirst = Comparer<Problem>.Create((one, other) =>
        one.IsCritical != other.IsCritical ? other.IsCritical.CompareTo(one.IsCritical)
        : one.Kind != other.Kind ? (int)one.Kind - (int)other.Kind
        : one.Count != other.Count ? other.Count - one.Count
        : one.Key != other.Key ? string.CompareOrdinal(one.Key, other.Key)
        : one.Message != other.Message ? string.CompareOrdinal(one.Message, other.Message)
        : (one.Pod?.Id ?? default).CompareTo(other.Pod?.Id ?? default));

    public PodView? Pod { get; init; }
}
