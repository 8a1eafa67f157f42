using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Patching;

namespace Gossip.Kubernetes.Api;

/// <summary>A workload's <c>scale</c>: its number of replicas as an object, which <c>kubectl scale</c> and autoscalers write.</summary>
static class Scales
{
    public static readonly Subresource Subresource = new("scale", ["GET", "PUT", "PATCH"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource("autoscaling", "v1", "Scale", ["get", "patch", "update"]),
    };

    static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (path, kind) = (call.Path, call.Path.Kind);
        if (call.Request.Method == "GET")
            return Show((await call.Cluster.FindAsync(kind, path.Namespace, path.Name, call.Gone))?.Shown.Parse(), path);
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        var (type, isPatch) = (MediaTypes.Of(call.Request.ContentType), call.Request.Method == "PATCH");
        try
        {
            var sent = Patcher.Read(body.Span, type);
            var isApply = type == MediaTypes.ApplyPatch && sent.Below("spec", "replicas") is JsonValue;
            List<string> warnings = [];
            var answer = await Rewriter.RewriteAsync(call, sent, shown =>
            {
                // A write of the scale is no reason to begin tracking the fields of its workload.
                if (isApply && ManagedFields.AllOf(shown).Count > 0) return (Applied(shown, sent.AsObject(), call, warnings), null);
                var (scale, problem) = isPatch ? Patcher.Apply(Of(shown, kind), sent, type, kind, path.Name) : (sent as JsonObject, null);
                return scale is null ? (null, problem ?? Statuses.BadRequest("the body must be one Scale"))
                    : Scaled(shown, scale, kind.Scale!.Replicas, isPatch);
            });
            if (answer.Code != 200) return answer;
            return answer with { Body = Of(answer.Body, kind), Warnings = [.. answer.Warnings, .. warnings] };
        }
        catch (BadPatch bad)
        {
            return Statuses.BadRequest(bad.Message);
        }
    }

    public static (JsonObject? Wanted, ApiAnswer? Refused) Scaled(JsonObject shown, JsonObject scale, string[] at, bool isPatch)
    {
        // What a patch calls itself Kubernetes does not look at, and Ansible calls it a Deployment.
        if (!isPatch && scale["kind"].AsText() is not ("Scale" or ""))
            return (null, Statuses.WrongKind(scale["kind"].AsText(), scale["apiVersion"].AsText(), "a Scale", "autoscaling/v1"));
        if (scale.Below("spec", "replicas") is not (null or JsonValue))
            return (null, Statuses.BadRequest("spec.replicas: must be a whole number"));
        var wanted = (JsonObject)shown.DeepClone();
        if (scale.Below("metadata", "resourceVersion") is { } version) wanted["metadata"]!["resourceVersion"] = version.DeepClone();
        // A Scale without a number means none, as in Kubernetes.
        var holder = wanted;
        foreach (var step in at[..^1])
        {
            if (holder[step] is not JsonObject inner) holder[step] = inner = [];
            holder = inner;
        }
        holder[at[^1]] = scale.Below("spec", "replicas")?.DeepClone() ?? 0;
        return (wanted, null);
    }

    /// <summary>The replicas of a Scale are owned as a field of its workload. A conflict only warns, because 0.5.0 had none.</summary>
    static JsonObject? Applied(JsonObject shown, JsonObject scale, ApiCall call, List<string> warnings)
    {
        var kind = call.Path.Kind;
        var now = call.Cluster.Clock.GetUtcNow();
        var (config, _) = Scaled(new JsonObject { ["metadata"] = new JsonObject() }, scale, kind.Scale!.Replicas, isPatch: true);
        var (applied, conflicts) = Ownership.Apply(shown, config!, call.Write.Manager, QueryValues.IsTrue(call.Query["force"]), kind, now);
        warnings.Clear();
        if (applied is not null) return applied;
        warnings.Add($"the replicas were taken from manager \"{conflicts[0].Manager}\". {KubernetesLimitsRule.Rejects} without force");
        return Ownership.Apply(shown, config!, call.Write.Manager, force: true, kind, now).Applied;
    }

    static ApiAnswer Show(JsonObject? shown, ResourcePath path) =>
        shown is null ? Statuses.NotFound(path.Kind, path.Name) : new ApiAnswer(200, Of(shown, path.Kind));

    public static JsonObject Of(JsonObject shown, ServedKind kind)
    {
        var metadata = new JsonObject();
        foreach (var field in (string[])["name", "namespace", "uid", "resourceVersion", "creationTimestamp"])
            if (shown.Below("metadata", field) is { } value) metadata[field] = value.DeepClone();
        var paths = kind.Scale!;
        var spec = shown.Below("spec", "selector") ?? shown.Below("spec", "template", "metadata", "labels");
        var selector = spec is null ? null : Selector.TryRead(JsonBytes.Of(spec), out _);
        return new JsonObject
        {
            ["kind"] = "Scale",
            ["apiVersion"] = "autoscaling/v1",
            ["metadata"] = metadata,
            ["spec"] = new JsonObject { ["replicas"] = shown.Below(paths.Replicas)?.DeepClone() ?? 1 },
            ["status"] = new JsonObject
            {
                ["replicas"] = shown.Below(paths.Counted)?.DeepClone() ?? 0,
                ["selector"] = paths.Selector is { } at ? shown.Below(at).AsText() : selector is null ? "" : LabelSelector.Format(selector),
            },
        };
    }
}
