using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Who sent the request that is being served, and the webhooks' warnings for them.</summary>
sealed record Requester(Caller Caller)
{
    public ConcurrentQueue<string> Warnings { get; } = new();
}

/// <summary>
/// Calls admission webhooks for API requests. What nodes and host apps write never comes here, so no webhook can stop a failover.
/// A denial is thrown as <see cref="RequestRejected"/>. Thread-safe.
/// </summary>
sealed class AdmissionChain(ClusterAccess node)
{
    /// <summary>The group of webhook configurations is never intercepted, so that a broken webhook can be removed.</summary>
    const string Exempt = "admissionregistration.k8s.io";

    /// <summary>Clients fail on a response whose headers are too long.</summary>
    const int MaxWarnings = 16, MaxWarningLength = 1024;

    readonly AsyncLocal<Requester?> requester = new();

    /// <summary>Of the current request; null outside of one.</summary>
    public Requester? Requester
    {
        get => requester.Value;
        set => requester.Value = value;
    }

    /// <summary>Whether any webhook's rules name a request. Its objects are not looked at, and need not be built otherwise.</summary>
    public bool Intercepts(AdmissionRequest request) =>
        Matching(WebhookConfigurationKind.Mutating, request).Any() || Matching(WebhookConfigurationKind.Validating, request).Any();

    /// <summary>Both phases, for a request whose object is not stored.</summary>
    /// <returns>The object after mutation.</returns>
    public async Task<JsonObject?> ReviewAsync(AdmissionRequest request, CancellationToken ct)
    {
        request = request with { Object = await MutateAsync(request, ct) };
        await ValidateAsync(request, ct);
        return request.Object;
    }

    /// <summary>Calls the mutating webhooks one after another. Returns the request's own object if none changed it.</summary>
    public async Task<JsonObject?> MutateAsync(AdmissionRequest request, CancellationToken ct)
    {
        var hooks = Matching(WebhookConfigurationKind.Mutating, request).ToArray();
        var lastSeen = new JsonObject?[hooks.Length];
        foreach (var isAgain in (bool[])[false, true])
            for (var i = 0; i < hooks.Length; i++)
            {
                var (hook, kind) = hooks[i];
                if (isAgain && (!hook.IsReinvoked || lastSeen[i] is null || lastSeen[i] == request.Object) || !hook.Selects(request))
                    continue;
                var converted = await ConvertAsync(request, kind, ct);
                if (await CallAsync(hook, converted, request, ct) is { } patch && Apply(patch, converted.Object, hook) is { } patched)
                    request = request with { Object = await node.Conversions.ConvertAsync(patched, kind, request.Kind, ct) };
                lastSeen[i] = request.Object;
            }
        return request.Object;
    }

    /// <summary>Calls the validating webhooks all at once. Of several denials, the first webhook's is reported.</summary>
    public async Task ValidateAsync(AdmissionRequest request, CancellationToken ct)
    {
        var calls = new List<(AdmissionWebhook Hook, AdmissionRequest Converted)>();
        foreach (var (hook, kind) in Matching(WebhookConfigurationKind.Validating, request))
            if (hook.Selects(request)) calls.Add((hook, await ConvertAsync(request, kind, ct)));
        await Task.WhenAll(calls.Select(call => CallAsync(call.Hook, call.Converted, request, ct)));
    }

    /// <summary>Each with the version that it wants the request in.</summary>
    IEnumerable<(AdmissionWebhook Hook, ServedKind Kind)> Matching(WebhookConfigurationKind phase, AdmissionRequest request)
    {
        if (Requester is null || request.Kind.Group == Exempt) yield break;
        ServedKind[]? equivalents = null;
        foreach (var hook in AdmissionWebhook.All(phase, request.Cluster))
        {
            equivalents ??= [request.Kind, .. node.KindsOf(request.Cluster).All.Where(kind => kind.IsVersionOf(request.Kind))];
            if (equivalents.Take(hook.IsExact ? 1 : equivalents.Length).FirstOrDefault(kind => hook.HasRuleFor(request, kind)) is { } named)
                yield return (hook, named);
        }
    }

    async Task<AdmissionRequest> ConvertAsync(AdmissionRequest request, ServedKind to, CancellationToken ct) => request with
    {
        Kind = to,
        Object = request.Object is { } sent ? await node.Conversions.ConvertAsync(sent, request.Kind, to, ct) : null,
        OldObject = request.OldObject is { } old ? await node.Conversions.ConvertAsync(old, request.Kind, to, ct) : null,
    };

    /// <returns>The webhook's patch, if it sent one.</returns>
    async Task<JsonArray?> CallAsync(AdmissionWebhook hook, AdmissionRequest request, AdmissionRequest original, CancellationToken ct)
    {
        var (caller, warnings) = (Requester!.Caller, Requester.Warnings);
        try
        {
            var response = await hook.NewClient().ReviewAsync(
                "admission.k8s.io", "AdmissionReview", request.ToJson(original, caller), node, request.Cluster, ct);
            foreach (var warning in (response["warnings"] as JsonArray ?? []).Select(one => one.AsText()))
                if (warnings.Count < MaxWarnings) warnings.Enqueue(warning[..Math.Min(warning.Length, MaxWarningLength)]);
            return response["allowed"]?.GetValueKind() == JsonValueKind.True
                ? PatchOf(response)
                : throw new RequestRejected(Statuses.Denied(hook.Name, response["status"]));
        }
        catch (UpstreamFailure failure)
        {
            if (!hook.IgnoresFailure) throw Failed($"failed calling webhook \"{hook.Name}\": {failure.Message}");
            return null;
        }
    }

    static JsonArray? PatchOf(JsonObject response)
    {
        if (response["patch"].AsText() is not { Length: > 0 } encoded) return null;
        try
        {
            var json = Base64.TryRead(encoded) ?? throw new BadPatch("it is not base64", isMalformed: true);
            return json.AsSpan().SequenceEqual("null"u8) ? null : (JsonArray)Patcher.Read(json, MediaTypes.JsonPatch); // Go's empty list
        }
        catch (BadPatch bad)
        {
            throw new UpstreamFailure($"received undecodable patch in webhook response: {bad.Message}");
        }
    }

    /// <summary>Null if the patch changes nothing. As in Kubernetes, failurePolicy does not cover one that cannot be applied.</summary>
    static JsonObject? Apply(JsonArray patch, JsonObject? root, AdmissionWebhook hook)
    {
        if (patch.Count == 0) return null;
        if (root is null) throw Failed($"admission webhook \"{hook.Name}\" attempted to modify the object of a deletion");
        try
        {
            var patched = JsonPatch.Apply((JsonObject)root.DeepClone(), patch);
            return JsonNode.DeepEquals(patched, root) ? null : patched;
        }
        catch (BadPatch bad)
        {
            throw Failed($"the patch of admission webhook \"{hook.Name}\" cannot be applied: {bad.Message}");
        }
    }

    static RequestRejected Failed(string why) => new(Statuses.InternalError($"Internal error occurred: {why}"));
}
