using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Floating;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// <c>/gossip/v1/addresses</c>: GET lists the pool of floating addresses, with their holders and users. POST
/// <c>{"add":[TEXT],"remove":[TEXT]}</c> changes it, where a text is an address, a range or a CIDR block.
/// </summary>
static class AddressesEndpoint
{
    const int MaxAttempts = 5;

    public static async Task<ApiAnswer> AnswerAsync(HttpRequest request, ClusterAccess node, CancellationToken ct)
    {
        if (HttpMethods.IsPost(request.Method))
        {
            var (body, refused) = await Body.ReadAsync(request);
            if ((refused ?? await ChangeAsync(body, node, ct)) is { } failure) return failure;
        }
        var view = (await node.LookAsync(ct)).View;
        return await node.AskAsync(new ListAddresses(), ct) is AddressesListed listed
            ? new ApiAnswer(200, Document(view, listed))
            : Statuses.Unavailable("the node is stopping: use another");
    }

    /// <returns>Null if the pool is as requested.</returns>
    static async Task<ApiAnswer?> ChangeAsync(ReadOnlyMemory<byte> body, ClusterAccess node, CancellationToken ct)
    {
        if (JsonTexts.TryParse(body) is not { ValueKind: JsonValueKind.Object } json || !json.EnumerateObject().All(IsListOfChanges))
            return Statuses.BadRequest("the body is not {\"add\":[ADDRESS …],\"remove\":[ADDRESS …]}");
        if (FloatingPool.TryParse(JsonTexts.Texts(json, "add"), out var added) is { } badAdded) return Statuses.BadRequest(badAdded);
        if (FloatingPool.TryParse(JsonTexts.Texts(json, "remove"), out var removed) is { } bad) return Statuses.BadRequest(bad);
        for (var attempt = 1; ; attempt++)
        {
            var view = (await node.RefreshAsync(FloatingPool.Name, ct)).View;
            var before = FloatingPool.Of(view);
            ImmutableArray<Ipv4> after = [.. before.Except(removed).Union(added)];
            if (!removed.IsEmpty && !removed.Any(before.Contains))
                return Statuses.BadRequest($"{removed[0]} is not in the pool: 'gossip address' lists it");
            if (after.Length > FloatingPool.MaxAddresses)
                return Statuses.BadRequest($"a pool has at most {FloatingPool.MaxAddresses} addresses: remove some first");
            if (after.Except(before).Select(one => FloatingPool.Objection(one, view)).FirstOrDefault(why => why is not null) is { } why)
                return Statuses.BadRequest(why);
            if (after.SequenceEqual(before)) return null;
            Request write = view.ObjectIndex.Find(FloatingPool.Name) is { } stored
                ? new ReplaceObject(FloatingPool.Name, stored.Version, FloatingPool.Fields(after))
                : new CreateObject(FloatingPool.Name, "gossip.dev/v1", FloatingPool.Fields(after));
            if (await node.AskAsync(write, ct) is not Refused refused) return null;
            if (refused.Because is not (RefusedBecause.Conflict or RefusedBecause.AlreadyExists) || attempt == MaxAttempts)
                return Statuses.Unavailable(refused.Message);
        }
    }

    static bool IsListOfChanges(JsonProperty member) => member is { Name: "add" or "remove", Value.ValueKind: JsonValueKind.Array }
        && member.Value.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String);

    static JsonObject Document(ClusterView view, AddressesListed listed)
    {
        var assignment = FloatingAssignment.Of(view);
        var services = assignment.Services.ToLookup(one => one.Value.Address, one => $"{one.Key.Namespace}/{one.Key.Name}");
        var (used, statuses) = (assignment.Used.ToHashSet(), listed.Addresses.ToDictionary(status => status.Address));
        return new JsonObject
        {
            ["addresses"] = new JsonArray([.. assignment.Pool.Select(address => (JsonNode)new JsonObject
            {
                ["address"] = address.ToString(),
                ["used"] = used.Contains(address),
                ["holder"] = statuses.GetValueOrDefault(address).Holder ?? "",
                ["services"] = new JsonArray([.. services[address].Select(name => (JsonNode)name)]),
                ["problem"] = statuses.GetValueOrDefault(address).Problem ?? "",
            })]),
            ["pending"] = new JsonArray([.. assignment.Services.Where(one => one.Value.Address is null).Select(one =>
                (JsonNode)new JsonObject { ["service"] = $"{one.Key.Namespace}/{one.Key.Name}", ["problem"] = one.Value.Message })]),
        };
    }
}
