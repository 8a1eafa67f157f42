using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// A write to a workload's <c>status</c>. In Kubernetes its controller overwrites all but the conditions of others at once. So only those
/// are stored, and this node's watchers see the written status followed by the computed one.
/// </summary>
static class WorkloadStatusWrites
{
    public static async Task<ApiAnswer> WriteAsync(ClusterAccess node, Submission submission, Found found, CancellationToken ct)
    {
        var (kind, name, held) = ((WorkloadKind)submission.Kind, submission.Name, found.Held!);
        var status = submission.Root[ManifestMapper.Status] ?? new JsonObject();
        var (present, result) = (found.Shown.Parse(), found.Shown.Parse());
        result[ManifestMapper.Status] = status.DeepClone();
        await WriteAdmission.ValidateAsync(submission, () => result, present, node, found.Cluster, ct);
        if (submission.DryRun) return submission.Answer(200, result);
        JsonObject stored = [];
        if (kind.OthersConditions(status).ToArray() is [_, ..] conditions)
            stored[ManifestMapper.Status] = new JsonObject { ["conditions"] = new JsonArray(conditions) };
        var fields = held.Fields.Where(field => field.Path != ManifestMapper.Status).Concat(ManifestMapper.StatusToFields(stored));
        var write = new ReplaceObject(name, held.Version, UnchangedFields.KeepRest(held, [.. fields]));
        if (await node.AskAsync(submission.Mark(write), ct) is Refused refused)
            return Statuses.From(refused, kind, name.Name);
        var written = node.Histories.Of(kind).Interpose(name, status, await node.LookAsync(ct));
        return submission.Answer(200, written?.Parse() ?? result);
    }
}
