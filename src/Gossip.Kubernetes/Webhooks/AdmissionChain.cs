using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;
using Gossip.Kubernetes.Policies;
using Gossip.Kubernetes.Proxying;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Calls admission webhooks and evaluates admission policies for API requests. What nodes and host apps write never comes here, so
/// neither can stop a failover. A denial is thrown as <see cref="RequestRejected"/>. Thread-safe.
/// </summary>
sealed class AdmissionChain(ClusterAccess node)
{
    /// <summary>The group of webhook configurations is never intercepted, so that a broken webhook can be removed.</summary>
    const string Exempt = "admissionregistration.k8s.io";

    readonly AsyncLocal<Requester?> requester = new();

    /// <summary>Of the current request; null outside of one.</summary>
    public Requester? Requester
    {
        get => requester.Value;
        set => requester.Value = value;
    }

    /// <summary>Whether the cluster has any policy or webhook that could deny a request.</summary>
    public static bool HasValidation(ClusterIndex cluster) => PolicyBinding.All(cluster).Any()
        || AdmissionWebhook.All(WebhookConfigurationKind.Validating, cluster).Any()
        || AdmissionWebhook.All(WebhookConfigurationKind.Mutating, cluster).Any();

    /// <summary>Whether a webhook's or a policy's rules name a request. Its objects are not looked at.</summary>
    public bool Intercepts(AdmissionRequest request) =>
        Matching(WebhookConfigurationKind.Mutating, request).Any() || Matching(WebhookConfigurationKind.Validating, request).Any()
        || Requester is not null && PolicyAdmission.Matching(request, node).Any();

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
        if (hooks.Length == 0) return request.Object;
        var shown = AdmissionView.ForMutation(request);
        var mutated = await MutateAsync(shown, hooks, ct);
        return mutated == shown.Object ? request.Object : AdmissionView.WithoutAdditions(mutated!, shown.Object!, request);
    }

    async Task<JsonObject?> MutateAsync(AdmissionRequest request, (AdmissionWebhook Hook, ServedKind Kind)[] hooks, CancellationToken ct)
    {
        var lastSeen = new JsonObject?[hooks.Length];
        foreach (var isAgain in (bool[])[false, true])
            for (var i = 0; i < hooks.Length; i++)
            {
                var (hook, kind) = hooks[i];
                if (isAgain && (!hook.IsReinvoked || lastSeen[i] is null || lastSeen[i] == request.Object) || !hook.Match.Selects(request))
                    continue;
                var converted = await request.ConvertAsync(kind, node, ct);
                if (!await MeetsConditionsAsync(hook, converted, request, ct)) continue;
                if (await CallAsync(hook, converted, request, ct) is { } patch && Apply(patch, converted.Object, hook) is { } patched)
                    request = request with { Object = await node.Conversions.ConvertAsync(patched, kind, request.Kind, ct) };
                lastSeen[i] = request.Object;
            }
        return request.Object;
    }

    /// <summary>Evaluates the policies, then calls the validating webhooks all at once. The first denial is reported.</summary>
    public async Task ValidateAsync(AdmissionRequest request, CancellationToken ct)
    {
        if (Requester is not { } sender || !Intercepts(request)) return;
        request = AdmissionView.ForValidation(request);
        await new PolicyAdmission(request, sender, node).ValidateAsync(ct);
        var calls = new List<(AdmissionWebhook Hook, AdmissionRequest Converted)>();
        foreach (var (hook, kind) in Matching(WebhookConfigurationKind.Validating, request))
        {
            if (!hook.Match.Selects(request)) continue;
            var converted = await request.ConvertAsync(kind, node, ct);
            if (await MeetsConditionsAsync(hook, converted, request, ct)) calls.Add((hook, converted));
        }
        await Task.WhenAll(calls.Select(call => CallAsync(call.Hook, call.Converted, request, ct)));
    }

    /// <summary>Each with the version that it wants the request in.</summary>
    IEnumerable<(AdmissionWebhook Hook, ServedKind Kind)> Matching(WebhookConfigurationKind phase, AdmissionRequest request)
    {
        if (Requester is null || request.Kind.Group == Exempt) yield break;
        var versions = request.Versions(node);
        foreach (var hook in AdmissionWebhook.All(phase, request.Cluster))
            if (hook.Match.VersionFor(request, versions) is { } named) yield return (hook, named);
    }

    /// <summary>A stored condition that does not compile counts as true, so the webhook is still called.</summary>
    async Task<bool> MeetsConditionsAsync(
        AdmissionWebhook hook, AdmissionRequest converted, AdmissionRequest original, CancellationToken ct)
    {
        if (hook.Conditions.Length == 0) return true;
        foreach (var broken in hook.Conditions.Where(condition => condition.Error is not null))
            Requester!.WarnSkipped($"a match condition of webhook \"{hook.Name}\"", broken);
        var variables = new AdmissionVariables(converted, original, Requester!.Caller);
        var conditions = hook.Conditions.Where(condition => condition.Error is null);
        var (isMet, error) = await original.Deadline.RunAsync(meter => MatchConditions.Evaluate(conditions, variables.Find, meter), ct);
        return error is null || hook.IgnoresFailure
            ? isMet
            : throw new RequestRejected(Statuses.Forbidden(original.Kind, original.Name.Name, error));
    }

    /// <returns>The webhook's patch, if it sent one.</returns>
    async Task<JsonArray?> CallAsync(AdmissionWebhook hook, AdmissionRequest request, AdmissionRequest original, CancellationToken ct)
    {
        var sender = Requester!;
        try
        {
            var response = await hook.NewClient().ReviewAsync(
                "admission.k8s.io", "AdmissionReview", request.ToJson(original, sender.Caller), node, request.Cluster, ct);
            foreach (var warning in response["warnings"] as JsonArray ?? []) sender.Warn(warning.AsText());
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
