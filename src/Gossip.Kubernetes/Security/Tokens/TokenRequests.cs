using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>Makes tokens of service accounts on request: <c>kubectl create token</c>.</summary>
static class TokenRequests
{
    static readonly TimeSpan Usual = TimeSpan.FromHours(1), Shortest = TimeSpan.FromMinutes(10), Longest = TimeSpan.FromDays(365);

    public static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (path, kind) = (call.Path, ServiceAccountKind.Instance);
        if (call.Context.Features.Get<ApiSecurity>() is not { } security)
            return Statuses.NotAllowed("this API has no users (--insecure-api), so there are no tokens");
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        var set = ManifestReader.Read("request body", body.Span);
        if (!set.Faults.IsEmpty) return Statuses.Invalid(null, "", set.Faults);
        if (set.Manifests is not [{ Root: var request }]) return Statuses.BadRequest("the body must be one TokenRequest");
        if ((request["spec"] ??= new JsonObject()) is not JsonObject spec) return Statuses.BadRequest("spec: must be an object");
        spec["expirationSeconds"] ??= JsonNode.Parse($"{Usual.TotalSeconds:0}");
        if (spec["audiences"] is not JsonArray { Count: > 0 }) spec["audiences"] = new JsonArray(AccountToken.Api);
        request = await SubresourceAdmission.CreateAsync(call, request, dryRun: false);
        var cluster = await call.Cluster.LookAsync(call.Gone);
        if (!cluster.HasNamespace(path.Namespace))
            cluster = await call.Cluster.RefreshAsync(NamespaceKind.Instance.Name("", path.Namespace), call.Gone);
        if (!ServiceAccountKind.IsThere(path.Namespace, path.Name, cluster)) return Statuses.NotFound(kind, path.Name);
        var bound = request.Below("spec", "boundObjectRef");
        var pod = bound is null ? null : Find(cluster.View, path.Namespace, bound);
        var secret = await FindSecretAsync(call, bound);
        if (bound is not null && pod is null && secret is null) return await RejectBindingAsync(call, bound);
        var seconds = request.Below("spec", "expirationSeconds").AsInteger();
        var life = seconds is { } asked ? TimeSpan.FromSeconds(Math.Clamp(asked, 0, (long)Longest.TotalSeconds)) : Usual;
        if (life < Shortest) return Statuses.BadRequest($"spec.expirationSeconds: at least {Shortest.TotalSeconds:0}");
        string[] audiences = [.. (request.Below("spec", "audiences") as JsonArray ?? []).Select(one => one.AsText())];
        var now = call.Cluster.Clock.GetUtcNow();
        var token = new AccountToken(
            path.Namespace, path.Name, cluster.Find(path.Kind.Name(path.Namespace, path.Name))?.ShownUid ?? "", pod?.Name ?? "",
            pod?.Uid ?? "", audiences.Length > 0 ? audiences : [AccountToken.Api], now, now + life)
        {
            Secret = secret?.Name.Name ?? "",
            SecretUid = secret?.ShownUid ?? "",
        };
        request["status"] = new JsonObject
        {
            ["token"] = security.Seal.Sign(token),
            ["expirationTimestamp"] = token.Expires.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
        };
        return new ApiAnswer(201, request);
    }

    static async Task<ApiAnswer> RejectBindingAsync(ApiCall call, JsonNode reference)
    {
        var (kind, name) = (ServedKinds.Of(reference.Below("kind").AsText()), reference.Below("name").AsText());
        if (kind is not (PodKind or SecretKind))
            return Statuses.BadRequest("spec.boundObjectRef: a token can only be bound to a pod or a Secret");
        var uid = reference.Below("uid").AsText();
        return uid.Length > 0 && await call.Cluster.FindAsync(kind, call.Path.Namespace, name, call.Gone) is not null
            ? Statuses.Conflict(kind, name, $"the UID in the bound object reference ({uid}) does not match the UID in record")
            : Statuses.NotFound(kind, name);
    }

    static async Task<ObjectView?> FindSecretAsync(ApiCall call, JsonNode? reference)
    {
        if (reference.Below("kind").AsText() != SecretKind.Instance.Kind) return null;
        var name = SecretKind.Instance.Name(call.Path.Namespace, reference.Below("name").AsText());
        var held = (await call.Cluster.RefreshAsync(name, call.Gone)).Find(name);
        return reference.Below("uid").AsText() is { Length: > 0 } uid && uid != held?.ShownUid ? null : held;
    }

    static PodView? Find(ClusterView view, string @namespace, JsonNode reference)
    {
        var (kind, name, uid) = (reference.Below("kind").AsText(), reference.Below("name").AsText(), reference.Below("uid").AsText());
        return kind != PodKind.Instance.Kind ? null
            : view.PodIndex.RunsNamed(@namespace, name).FirstOrDefault(pod => uid.Length == 0 || pod.Uid == uid);
    }
}
