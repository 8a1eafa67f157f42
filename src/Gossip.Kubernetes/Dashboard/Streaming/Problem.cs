using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Dashboard.Rows;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Worst first.</summary>
enum ProblemKind : byte
{
    Majority, Voter, Node, Backup, Rollout, CrashLoop, Image, Config, Pending, Failed, Unready, Condition, Colocated,
    Unknown, Jobs, Schedule,
}

sealed record Problem(ProblemKind Kind, bool IsCritical, string Type, string Key, string Message, int Count = 1)
{
    public const int MaxListed = 50;

    const int MaxMessageBytes = 500;

    public static readonly Comparer<Problem> WorstFirst = Comparer<Problem>.Create((one, other) =>
        one.IsCritical != other.IsCritical ? other.IsCritical.CompareTo(one.IsCritical)
        : one.Kind != other.Kind ? (int)one.Kind - (int)other.Kind
        : one.Count != other.Count ? other.Count - one.Count
        : one.Key != other.Key ? string.CompareOrdinal(one.Key, other.Key)
        : one.Message != other.Message ? string.CompareOrdinal(one.Message, other.Message)
        : (one.Pod?.Id ?? default).CompareTo(other.Pod?.Id ?? default));

    public PodView? Pod { get; init; }

    public JsonObject ToJson() => new JsonObject
    {
        ["kind"] = Kind.ToString().ToLowerInvariant(),
        ["severity"] = IsCritical ? "critical" : "warning",
        ["subject"] = new JsonObject { ["type"] = Type, ["key"] = Key },
        ["count"] = Count,
        ["message"] = Codec.Cut(Message, MaxMessageBytes),
    }.With("workload", Pod?.Owner.ToString());
}
