using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using NamespaceKind = Gossip.Core.Kinds.NamespaceKind;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Api;

/// <summary>A namespace's <c>finalize</c>: with empty <c>spec.finalizers</c>, a terminating one stops waiting for its objects.</summary>
static class NamespaceFinalize
{
    public static readonly Subresource Subresource = new("finalize", ["PUT"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource("", "v1", NamespaceKind.Kind, ["update"]),
    };

    static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (kind, name) = (call.Path.Kind, call.Path.Name);
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        (var submission, refused) = await Submission.ReadAsync(body, call.Write, call.Cluster, call.Gone);
        if (submission is null) return refused;
        if (await call.Cluster.FindAsync(kind, "", name, call.Gone) is not { } found) return Statuses.NotFound(kind, name);
        var shown = found.Shown.Parse();
        if (submission.Root.Below("spec", "finalizers") is JsonArray kept
            && kept.Any(one => one.AsText() == NamespaceKind.ContentsFinalizer))
            return new ApiAnswer(200, shown);
        if (found.Held is not { Deleting: true } held)
            return Statuses.Conflict(kind, name, "its finalizer can be removed only while it is terminating: delete it first");
        shown["spec"] = new JsonObject();
        if (submission.DryRun) return new ApiAnswer(200, shown);
        var fields = held.Fields.RemoveAll(field => field.Path == Fields.Finalizers);
        if (shown.Below("metadata", "finalizers") is { } others)
            fields = fields.Add(new ObjectField(Fields.Finalizers, JsonBytes.Of(others)));
        return await call.Cluster.AskAsync(new ReplaceObject(held.Name, held.Version, fields), call.Gone) is Refused failed
            ? Statuses.From(failed, kind, name)
            : new ApiAnswer(200, shown);
    }
}
