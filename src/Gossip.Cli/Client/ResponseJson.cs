using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.Cli.Client;

/// <summary>The responses under <c>/gossip/v1</c>, which <c>--json</c> also prints.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(List<MemberInfo>))]
[JsonSerializable(typeof(IReadOnlyList<MemberInfo>))]
[JsonSerializable(typeof(AddressPool))]
[JsonSerializable(typeof(WhyInfo))]
[JsonSerializable(typeof(NetworkInfo))]
[JsonSerializable(typeof(NameInfo))]
[JsonSerializable(typeof(CheckInfo))]
[JsonSerializable(typeof(MovePlan))]
[JsonSerializable(typeof(MoveStatus))]
[JsonSerializable(typeof(Placements))]
sealed partial class ResponseJson : JsonSerializerContext;
