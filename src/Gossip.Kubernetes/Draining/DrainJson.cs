using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>The response of <c>gossip/v1/nodes/NODE/pods</c>.</summary>
sealed record NodePods(string State, PlacedPod[] Pods, bool HasSleepers = false, StrandedSleeper[]? StrandedSleepers = null)
{
    public bool IsDown => State is "Dead" or "Left";

    public static string PathOf(string node) => $"gossip/v1/nodes/{Uri.EscapeDataString(node)}/pods";
}

/// <param name="Stays">It belongs to the node.</param>
/// <param name="Leaves">It is terminating.</param>
/// <param name="Needs">The workloads that are tied to the node, and that its replacement would wait for.</param>
/// <param name="NextNode">Has its next run; empty if none is placed.</param>
sealed record PlacedPod(
    string Uid, string Namespace, string Name, string SlotName, bool Stays, bool Leaves, bool IgnoresCordon, bool HasEmptyDir,
    bool HasReplacement, bool Ready = false, bool IsPinned = false, bool MustNotRepeat = false, string Owner = "",
    string[]? Needs = null, string NextNode = "");

/// <summary>A sleeping workload that no other node could wake.</summary>
sealed record StrandedSleeper(string Namespace, string Name, bool IsPinned);

sealed record UsedEmptyDir(string PodUid, string Name);

sealed record EmptyDirList(UsedEmptyDir[] Volumes);

sealed record HeldAddress(string Holder);

sealed record AddressList(HeldAddress[] Addresses);

/// <param name="IsKnown">False if the node itself has not reported.</param>
sealed record GroupList(GroupPart[] Groups, bool IsKnown = true);

/// <summary>What a drain reads from the API, and what its clients send and get.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    UseStringEnumConverter = true, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AddressList))]
[JsonSerializable(typeof(ClaimList))]
[JsonSerializable(typeof(DrainOptions))]
[JsonSerializable(typeof(DrainResponse))]
[JsonSerializable(typeof(EmptyDirList))]
[JsonSerializable(typeof(GroupList))]
[JsonSerializable(typeof(NodePods))]
sealed partial class DrainJson : JsonSerializerContext;
