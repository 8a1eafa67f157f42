using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Volumes;

namespace Gossip.Volumes.Replication;

/// <summary>How <see cref="ReplicaRequest"/> and <see cref="ReplicaResponse"/> travel.</summary>
static class ReplicaWire
{
    /// <summary>Its response is a stream of hashes, not a message.</summary>
    public const string Hashes = "replica.hashes";

    public static string NameOf(ReplicaOperation operation) => "replica." + operation.ToString().ToLowerInvariant();

    public static Uid ClaimOf(JsonObject request) => Uid.TryParse((string?)request["claim"] ?? "") ?? Uid.None;

    public static JsonObject Write(ReplicaRequest request) => new()
    {
        ["claim"] = request.Claim.ToString(),
        ["session"] = request.Session,
        ["size"] = request.Size,
        ["version"] = request.Version,
    };

    /// <summary>Null for an operation of a later release.</summary>
    public static ReplicaRequest? ReadRequest(string name, JsonObject json) => Enum.GetValues<ReplicaOperation>()
        .Where(operation => NameOf(operation) == name)
        .Select(operation => new ReplicaRequest(ClaimOf(json), operation, (long?)json["session"] ?? CopyStatus.None)
        {
            Size = (long?)json["size"] ?? 0,
            Version = (long?)json["version"] ?? 0,
        })
        .FirstOrDefault();

    public static JsonObject Write(ReplicaResponse response) => new()
    {
        ["serving"] = response.IsServing,
        ["mounted"] = response.IsMounted,
        ["clean"] = response.IsClean,
        ["free"] = response.FreeSpace,
        ["address"] = response.Endpoint?.Address,
        ["port"] = response.Endpoint?.Port,
        ["key"] = response.Endpoint?.Key,
    };

    public static ReplicaResponse ReadResponse(JsonObject json, long session) => new((bool?)json["serving"] ?? false)
    {
        IsMounted = (bool?)json["mounted"] ?? false,
        IsClean = (bool?)json["clean"] ?? false,
        FreeSpace = (long?)json["free"],
        Endpoint = (string?)json["address"] is { } address
            ? new ReplicaEndpoint(session, address, (int)json["port"]!, (string)json["key"]!)
            : null,
    };

    public static JsonObject WriteHashes(Uid claim, byte[] key) =>
        new() { ["claim"] = claim.ToString(), ["key"] = Convert.ToHexString(key) };

    public static byte[] ReadHashKey(JsonObject json) => Convert.FromHexString((string)json["key"]!);
}
