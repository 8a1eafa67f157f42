using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;

namespace Gossip.Kubernetes.Applying;

/// <summary>Performs a PATCH of type apply: the object is made when it is not there, else the configuration is laid over it.</summary>
static class ServerSideApply
{
    /// <exception cref="BadPatch">The body is no object.</exception>
    public static async Task<ApiAnswer> AnswerAsync(ApiCall call, ReadOnlyMemory<byte> body)
    {
        var (path, kind) = (call.Path, call.Path.Kind);
        if (call.Query["fieldManager"].Count == 0)
            return Statuses.InvalidOptions("PatchOptions", "fieldManager", "Required value: is required for apply patch");
        var config = (JsonObject)Patcher.Read(body.Span, MediaTypes.ApplyPatch);
        if (config["metadata"] is null) config["metadata"] = new JsonObject();
        if (config["metadata"] is not JsonObject metadata) return Statuses.BadRequest("metadata: must be an object");
        if (metadata["managedFields"] is not null) return Statuses.BadRequest("metadata.managedFields must be nil");
        metadata["name"] ??= path.Name;
        Spelling.RewriteAll(config, kind.Model, isApplied: true); // Otherwise 0.5 would conflict with another manager's 500m.
        List<string> nulls = [];
        Spelling.ReplaceNullTexts(config, kind.Model, nulls);
        var (by, force) = (FieldManager.Of(call.Request, path.Subresource), QueryValues.IsTrue(call.Query["force"]));
        for (var tries = 1; ; tries++)
        {
            var answer = await Rewriter.RewriteAsync(call, config, shown =>
            {
                var (applied, conflicts) = Ownership.Apply(shown, config, by, force, kind, call.Cluster.Clock.GetUtcNow());
                return (applied, applied is null ? Statuses.ApplyConflict(kind, path.Name, conflicts) : null);
            });
            // In an update, release 0.5.0 removed such keys.
            if (answer.Code == 200 && nulls is [var first, ..])
                return answer with { Warnings = [.. answer.Warnings, $"{first} is null, which means \"\". To remove a key, leave it out"] };
            if (answer.Code != 404 || path.Subresource.Length > 0) return answer;
            if (metadata["uid"].AsText() is { Length: > 0 } uid)
                return Statuses.Conflict(
                    kind, path.Name, $"uid mismatch: the provided object specified UID {uid}, and no existing object was found");
            var (made, _) = Ownership.Apply(null, config, by, force, kind, call.Cluster.Clock.GetUtcNow());
            var (submission, refused) = await Submission.ReadAsync(JsonBytes.Of(made), call.Write, call.Cluster, call.Gone, creates: true);
            if (submission is null) return refused!;
            answer = await new Writer(call.Cluster).CreateAsync(submission, call.Gone);
            if (answer.Body["reason"].AsText() != "AlreadyExists" || tries == Rewriter.TriesMost)
                return answer; // somebody made it meanwhile
        }
    }
}
