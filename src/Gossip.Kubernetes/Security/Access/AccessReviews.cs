using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>Questions about the door itself, which create no object: who am I, may I, may they (<c>kubectl auth</c>).</summary>
static class AccessReviews
{
    public const string Authorization = "authorization.k8s.io", Authentication = "authentication.k8s.io";
    const string Version = "v1", Local = "localsubjectaccessreviews", Myself = "selfsubjectreviews";
    const string AuthorizationPath = $"/apis/{Authorization}/{Version}", AuthenticationPath = $"/apis/{Authentication}";

    const int MaxAudiences = 64;

    public static bool IsOne(HttpRequest request) => HttpMethods.IsPost(request.Method)
        && (request.Path.StartsWithSegments(AuthorizationPath, StringComparison.Ordinal)
            || request.Path.StartsWithSegments(AuthenticationPath, StringComparison.Ordinal));

    public static async Task<ApiAnswer> AnswerAsync(HttpContext context, Caller caller, AccessTable table, BearerTokens? tokens)
    {
        var parts = (context.Request.Path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        var (what, @namespace) = parts switch
        {
            ["apis", Authorization or Authentication, Version, var one] => (one, ""),
            ["apis", Authorization, Version, "namespaces", var inside, Local] => (Local, inside),
            ["apis", Authentication, "v1beta1", Myself] => (Myself, ""), // kubectl 1.27
            _ => ("", ""),
        };
        if (what.Length == 0) return Statuses.NotFoundPath(context.Request.Path);
        if (Accepts.Negotiate(context.Request, AnswerForm.Json) == AnswerForm.None)
            return Statuses.NotAcceptable("a review is served only as application/json: it has no table form");
        // Its body says nothing, and cannot be read in every form.
        if (what == Myself) return new ApiAnswer(201, WhoAmI(caller, version: parts[2]));
        var (body, refused) = await Body.ReadAsync(context.Request);
        if (refused is not null) return refused;
        var set = ManifestReader.Read("request body", body.Span);
        if (!set.Faults.IsEmpty) return Statuses.Invalid(null, "", set.Faults);
        if (set.Manifests is not [{ Root: var review }]) return Statuses.BadRequest("the body must be one review");
        JsonObject? status = what switch
        {
            "selfsubjectaccessreviews" => Decide(table, caller, review["spec"]),
            "subjectaccessreviews" => Decide(table, Named(review["spec"]), review["spec"]),
            Local when review.Below("spec", "resourceAttributes", "namespace").AsText() == @namespace =>
                Decide(table, Named(review["spec"]), review["spec"]),
            "tokenreviews" when tokens is not null => await ReadTokenAsync(tokens, review["spec"], context.RequestAborted),
            "selfsubjectrulesreviews" => Rules(table, caller, review.Below("spec", "namespace").AsText()),
            _ => null,
        };
        if (status is null) return Statuses.BadRequest($"{what}: there is no such review, or its namespace is not that of the path");
        review["kind"] = ReviewKind.All.First(kind => kind.Plural == what).Kind;
        review["apiVersion"] = $"{parts[1]}/{Version}";
        review["metadata"] ??= new JsonObject();
        review["status"] = status;
        return new ApiAnswer(201, review);
    }

    static JsonObject WhoAmI(Caller caller, string version) => new()
    {
        ["kind"] = "SelfSubjectReview",
        ["apiVersion"] = $"{Authentication}/{version}",
        ["metadata"] = new JsonObject(),
        ["status"] = new JsonObject { ["userInfo"] = caller.ToUserInfo() },
    };

    /// <summary>For others that serve pods and want to know who calls them. The token must be for one of the audiences.</summary>
    static async Task<JsonObject> ReadTokenAsync(BearerTokens tokens, JsonNode? spec, CancellationToken ct)
    {
        var asked = (spec.Below("audiences") as JsonArray ?? []).Select(one => one.AsText()).Take(MaxAudiences);
        var (user, audiences, error) = (default(Caller), new JsonArray(), "");
        foreach (var audience in asked.DefaultIfEmpty(AccountToken.Api))
        {
            (var who, error) = await tokens.IdentifyAsync(spec.Below("token").AsText(), audience, ct);
            if (who is not null) audiences.Add((JsonNode)audience);
            user ??= who;
        }
        return user is null
            ? new JsonObject { ["authenticated"] = false, ["user"] = new JsonObject(), ["error"] = error }
            : new JsonObject { ["authenticated"] = true, ["user"] = user.ToUserInfo(), ["audiences"] = audiences };
    }

    static Caller Named(JsonNode? spec) =>
        new(spec.Below("user").AsText(), [.. (spec.Below("groups") as JsonArray ?? []).Select(group => group.AsText())]);

    static JsonObject Decide(AccessTable table, Caller caller, JsonNode? spec)
    {
        var (objects, path) = (spec.Below("resourceAttributes"), spec.Below("nonResourceAttributes"));
        var asked = path is not null
            ? new AccessRequest { Verb = path.Below("verb").AsText(), Path = path.Below("path").AsText() }
            : new AccessRequest
            {
                Verb = objects.Below("verb").AsText(),
                Group = objects.Below("group").AsText(),
                Resource = objects.Below("resource").AsText(),
                Subresource = objects.Below("subresource").AsText(),
                Namespace = objects.Below("namespace").AsText(),
                Name = objects.Below("name").AsText(),
            };
        var allowed = (objects is not null || path is not null) && table.Allows(caller, asked);
        return new JsonObject { ["allowed"] = allowed, ["reason"] = allowed ? "RBAC: a role allows it" : "RBAC: no role allows it" };
    }

    static JsonObject Rules(AccessTable table, Caller caller, string @namespace)
    {
        var all = table.RulesOf(caller, @namespace).ToLookup(rule => rule.Paths.Length > 0);
        return new JsonObject
        {
            ["resourceRules"] = new JsonArray([.. all[false].Select(rule => (JsonNode)rule.ToJson())]),
            ["nonResourceRules"] = new JsonArray([.. all[true].Select(rule => (JsonNode)rule.ToJson())]),
            ["incomplete"] = false,
        };
    }
}
