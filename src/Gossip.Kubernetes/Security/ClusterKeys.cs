using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// <c>/gossip/v1/keys</c>: which keys a node uses, by their ids, and a new ring for it. <c>gossip key rotate</c> takes all nodes through a
/// rotation with it. For masters alone: whoever sets the key is the cluster.
/// </summary>
static class ClusterKeys
{
    const string Place = "/gossip/v1/keys";

    public static bool IsAsked(HttpRequest request) => request.Path.Value is Place;

    public static async Task<ApiAnswer> AnswerAsync(HttpContext context, ApiSecurity? security)
    {
        if (security is null) return Statuses.NotAllowed("keys are changed over TLS only, and this API has none (--insecure-api)");
        if (HttpMethods.IsGet(context.Request.Method)) return Told(security.Keyring);
        if (!HttpMethods.IsPut(context.Request.Method)) return Statuses.NotAllowed($"{context.Request.Method} is not allowed on {Place}");
        var (body, refused) = await Body.ReadAsync(context.Request);
        if (refused is not null) return refused;
        var set = ManifestReader.Read("request body", body.Span);
        if (!set.Faults.IsEmpty || set.Manifests is not [{ Root: var root }])
            return Statuses.BadRequest("the body must be {\"keyring\": \"…\"}");
        if (!Keyring.TryParse(root["keyring"].AsText(), out var next, out var wrong)) return Statuses.BadRequest(wrong);
        if (next.Ids.Intersect(security.Keyring.Ids).FirstOrDefault() is null)
            return Statuses.BadRequest("the new keyring has none of the current keys: this node could no longer talk to the others");
        if (security.Change is null)
            return Statuses.NotAllowed("this node has no key file (--key-file), so a new one would be lost at its next start");
        try
        {
            await security.Change(next);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            return Statuses.InternalError($"the node could not save the new key: {unwritable.Message}");
        }
        return Told(next);
    }

    static ApiAnswer Told(Keyring keyring) =>
        new(200, new JsonObject { ["keys"] = new JsonArray([.. keyring.Ids.Select(id => (JsonNode)id)]) });
}
