using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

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
