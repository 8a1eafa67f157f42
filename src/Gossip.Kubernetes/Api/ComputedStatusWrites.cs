using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;
using Gossip.Kubernetes.Watching;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Api;

/// <param name="Write">Null if nothing is to be stored.</param>
/// <param name="Overwritten">The changed fields that the node reports itself.</param>
sealed record StatusPlan(Request? Write, IReadOnlyList<string> Overwritten);

/// <summary>
/// The <c>status</c> subresource of pods and nodes. Their status is computed, and a part of it is kept for clients. The rest can be written
/// too, as in Kubernetes, where the kubelet then overwrites it. Here that happens at once, with a warning.
/// </summary>
abstract class ComputedStatusWrites
{
    /// <summary>Every node holds them.</summary>
    const int MaxConditions = 64, MaxConditionBytes = 32 << 10;

    static readonly string[] MetadataFields = ["labels", "annotations"];

    public Subresource SubresourceOf(string kind) => new(ManifestMapper.Status, ["GET", "PUT", "PATCH"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource("", "v1", kind, ["get", "patch", "update"]),
    };

    protected virtual Task RefreshAsync(ApiCall call) => Task.CompletedTask;

    /// <summary>When a client last wrote the status, in milliseconds.</summary>
    protected abstract long WrittenAt(Found found);

    /// <exception cref="RequestRejected">The status cannot be stored.</exception>
    protected abstract StatusPlan Plan(ApiCall call, Found found, JsonNode? before, JsonNode? after);

    protected static RequestRejected Invalid(ApiCall call, string field, string message) => new(Statuses.Invalid(
        call.Path.Kind, call.Path.Name, [new ManifestFault("", 1, default, "", field, FaultReason.Invalid, message)]));

    /// <summary>By type. Conditions whose types the node reports are left out, and added to the list if their status has changed.</summary>
    protected static SortedDictionary<string, JsonNode> ConditionsOf(
        ApiCall call, JsonNode? before, JsonNode? after, IReadOnlyCollection<string> reported, List<string> overwritten)
    {
        var (old, sent) = (ConditionsOf(before), ConditionsOf(after));
        if (sent.ContainsKey("")) throw Invalid(call, "status.conditions", "each condition needs a type");
        foreach (var type in reported)
            if (sent.Remove(type, out var one) && one["status"].AsText() != old.GetValueOrDefault(type).Below("status").AsText())
                overwritten.Add($"conditions[{type}]");
        return sent.Count <= MaxConditions && sent.Values.Sum(one => JsonBytes.Of(one).Length) <= MaxConditionBytes ? sent
            : throw Invalid(call, "status.conditions", $"may have at most {MaxConditions} items, of {MaxConditionBytes} bytes in all");
    }

    protected static SortedDictionary<string, JsonNode> ConditionsOf(JsonNode? status)
    {
        var conditions = new SortedDictionary<string, JsonNode>(StringComparer.Ordinal);
        foreach (var one in (status.Below("conditions") as JsonArray ?? []).OfType<JsonObject>()) conditions[one["type"].AsText()] = one;
        return conditions;
    }

    async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        if (call.Request.Method == "GET") return await Reads.AnswerAsync(call);
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        var type = call.Request.Method == "PUT" ? null : MediaTypes.Of(call.Request.ContentType);
        try
        {
            var sent = Patcher.Read(body.Span, type ?? MediaTypes.MergePatch);
            for (var tries = 1; ; tries++)
                if (await TryWriteAsync(call, sent, type) is { } answer) return answer;
                else if (tries == Rewriter.TriesMost) return Statuses.Conflict(call.Path.Kind, call.Path.Name);
        }
        catch (BadPatch bad)
        {
            return Statuses.BadRequest(bad.Message);
        }
    }

    /// <summary>Null if somebody else wrote in between.</summary>
    /// <param name="patchType">Null for a whole document.</param>
    async Task<ApiAnswer?> TryWriteAsync(ApiCall call, JsonNode sent, string? patchType)
    {
        var (path, kind, node) = (call.Path, call.Path.Kind, call.Cluster);
        await RefreshAsync(call);
        if (await node.FindAsync(kind, path.Namespace, path.Name, call.Gone) is not { } found) return Statuses.NotFound(kind, path.Name);
        var shown = found.Shown.Parse();
        var (wanted, refused) = patchType is null ? (StatusWrites.KeepOmitted(sent.AsObject(), shown), null)
            : Patcher.Apply(shown, sent, patchType, kind, path.Name);
        if (wanted is null) return refused;
        if (Mismatch(call, found, wanted) is { } mismatch) return mismatch;

        // Who may write only the status must not get to change the spec.
        (var submission, refused) = await Submission.ReadAsync(JsonBytes.Of(Combine(shown, wanted)), call.Write, node, call.Gone, shown);
        if (submission is null) return refused;
        submission = submission with { HasPrecondition = Preconditions.AreIn(sent) };
        var result = Combine(shown, submission.Root);
        var plan = Plan(call, found, shown[ManifestMapper.Status], result[ManifestMapper.Status]);
        await WriteAdmission.ValidateAsync(submission, () => result, shown, node, found.Cluster, call.Gone);
        if (submission.DryRun) return new ApiAnswer(200, result);

        if (MetadataFields.Any(field => !JsonNode.DeepEquals(shown.Below("metadata", field), result.Below("metadata", field))))
        {
            var update = submission.With(Combine(shown, result)) with { Manager = new(submission.Manager.Name, Applies: false, "") };
            var answer = await new Writer(node).ReplaceAsync(update, call.Gone, found);
            if (answer.Code != 200) return answer.Code == 409 ? null : answer;
        }
        if (plan.Write is not null && await node.AskAsync(submission.Mark(plan.Write), call.Gone) is Refused no)
            return no.Because is RefusedBecause.Conflict or RefusedBecause.AlreadyExists ? null : Statuses.From(no, kind, path.Name);
        return Respond(result, (await node.ReadAsync(call.Gone)).Find(kind, path.Namespace, path.Name), plan.Overwritten);
    }

    ApiAnswer? Mismatch(ApiCall call, Found found, JsonObject wanted)
    {
        var (kind, name) = (call.Path.Kind, call.Path.Name);
        if (wanted["kind"].AsText() is { Length: > 0 } other && other != kind.Kind)
            return Statuses.WrongKind(other, wanted["apiVersion"].AsText(), $"a {kind.Kind}", kind.ApiVersion);
        if (wanted.Below("metadata", "name").AsText() is { Length: > 0 } named && named != name)
            return Statuses.BadRequest($"the name of the object ({named}) does not match the name on the URL ({name})");
        if (wanted.Below("metadata", "uid").AsText() is { Length: > 0 } uid && uid != found.Shown.Uid)
            return Statuses.Conflict(kind, name, $"Precondition failed: UID in precondition: {uid}, UID in object meta: {found.Shown.Uid}");
        if (wanted.Below("metadata", "resourceVersion").AsText() is not { Length: > 0 } version || version == found.Shown.Version)
            return null;
        return found.IsAt(version) && SharedVersion.TimeOf(ObjectVersions.Parse(version) ?? 0) > WrittenAt(found)
            ? null : Statuses.Conflict(kind, name);
    }

    /// <summary>The shown document with what a write to the status may change.</summary>
    static JsonObject Combine(JsonObject shown, JsonObject wanted)
    {
        var document = (JsonObject)shown.DeepClone();
        var metadata = document["metadata"]!.AsObject();
        foreach (var field in MetadataFields)
            if (wanted.Below("metadata", field) is { } value) metadata[field] = value.DeepClone();
            else metadata.Remove(field);
        document[ManifestMapper.Status] = wanted[ManifestMapper.Status]?.DeepClone() ?? new JsonObject();
        return document;
    }

    /// <summary>As in Kubernetes, the response has what was written, also where the node overwrites it or replaces the pod.</summary>
    static ApiAnswer Respond(JsonObject written, JsonObject? now, IReadOnlyList<string> overwritten)
    {
        if (now is null || now.Below("metadata", "uid").AsText() != written.Below("metadata", "uid").AsText()) now = written;
        else now[ManifestMapper.Status] = written[ManifestMapper.Status]!.DeepClone();
        return new ApiAnswer(200, now)
        {
            Warnings = overwritten.Count == 0 ? []
                : [$"the node reports these fields of status itself, and overwrites them at once: {string.Join(", ", overwritten)}"],
        };
    }
}
