using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats.Applying;
using Gossip.Formats.Hosting;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Embedding;

/// <summary>The cluster's objects, through the API server's write service, so that they get the same checks as from kubectl.</summary>
sealed class WriterObjectStore(GossipNode node) : NodeObjectStore(node)
{
    static readonly FieldManager Manager = new(AppliedKeys.HostManager, Applies: false, "");

    readonly Lazy<ClusterAccess> cluster = new(() => new ClusterAccess(node.AskAsync, node.ClusterTime, null, node.ChangesSinceAsync));

    public override ManifestSet Validate(ManifestSet set, string defaultNamespace)
    {
        foreach (var manifest in set.Manifests) FormerVersions.Upgrade(manifest.Root);
        return ManifestValidator.Check(set, defaultNamespace);
    }

    public override bool Matches(JsonObject present, JsonObject document) => MatchesShown(present, document);

    /// <summary>For an object as the API shows it.</summary>
    public static bool MatchesShown(JsonObject present, JsonObject document)
    {
        var kind = ServedKinds.Of(document);
        return ObjectUpdate.Contains(TokenVolume.Without(present), TokenVolume.Without(kind?.AsSpelled(document) ?? document));
    }

    public override async Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel)
    {
        if (ServedKinds.Of(name.Kind) is not { } kind) return null;
        var answer = await CallAsync(name, [404], async () =>
            await cluster.Value.FindAsync(kind, name.Namespace, name.Name, cancel) is { } found
                ? new ApiAnswer(200, found.Shown.Parse())
                : Statuses.NotFound(kind, name.Name), cancel);
        return answer.Code == 200 ? answer.Body : null;
    }

    public override async Task<bool> CreateAsync(ObjectName name, JsonObject document, CancellationToken cancel) =>
        (await CallAsync(name, [409], () => WriteAsync(name with { Name = "" }, document, "", cancel), cancel)).Code < 300;

    public override async Task<bool> ReplaceAsync(ObjectName name, JsonObject document, bool hasPrecondition, CancellationToken cancel) =>
        (await CallAsync(name, [404, 409], () => WriteAsync(name, document, "", cancel, mayMerge: !hasPrecondition), cancel)).Code < 300;

    public override Task<Rejection?> CheckReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel) =>
        CheckAsync(name, () => WriteAsync(name, document, "All", cancel), cancel);

    public override Task<Rejection?> CheckCreateAsync(
        ObjectName name, JsonObject document, JsonObject? @namespace, CancellationToken cancel) =>
        CheckAsync(name, () => WriteAsync(name with { Name = "" }, document, "All", cancel, planned: PlannedCreate.In(@namespace)), cancel);

    public override Task<Rejection?> CheckDeleteAsync(ObjectName name, CancellationToken cancel) =>
        CheckAsync(name, () => DeleteAsync(name, dryRun: true, cancel), cancel);

    public override async Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) =>
        (await CallAsync(name, [404], () => DeleteAsync(name, dryRun: false, cancel), cancel)).Code < 300;

    Task<ApiAnswer> DeleteAsync(ObjectName name, bool dryRun, CancellationToken cancel)
    {
        var path = new ResourcePath(ServedKinds.Of(name.Kind)!, name.Namespace, name.Name, "");
        return new Deleter(cluster.Value).DeleteAsync(
            path, new DeleteOptions(Grace: null, Uid: "", Version: "", dryRun, Orphans: false), cancel);
    }

    Task<ApiAnswer> WriteAsync(
        ObjectName name, JsonObject document, string dryRun, CancellationToken cancel, bool mayMerge = false, PlannedCreate? planned = null)
    {
        var path = new ResourcePath(ServedKinds.Of(document)!, name.Namespace, name.Name, "");
        var request = new WriteRequest(path, Manager, dryRun) { MayMerge = mayMerge, Planned = planned };
        return new Writer(cluster.Value).WriteAsync(request, JsonBytes.Plain(document), cancel);
    }

    async Task<Rejection?> CheckAsync(ObjectName name, Func<Task<ApiAnswer>> dryRun, CancellationToken cancel) =>
        await CallAsync(name, [400, 401, 403, 404, 409, 413, 422], dryRun, cancel) is { Code: >= 300 } rejected
            ? new Rejection(rejected.Body["message"].AsText(), IsInvalid: rejected.Code == 422)
            : null;

    /// <param name="expected">The status codes that are results. Other errors are thrown.</param>
    async Task<ApiAnswer> CallAsync(ObjectName name, int[] expected, Func<Task<ApiAnswer>> call, CancellationToken cancel)
    {
        for (var started = Time.GetTimestamp(); ; await Task.Delay(RetryDelay, Time, cancel))
        {
            ApiAnswer answer;
            try
            {
                answer = await call();
            }
            catch (NodeAway away)
            {
                answer = Statuses.Unavailable(away.Message);
            }
            catch (RequestRejected rejected)
            {
                answer = rejected.Answer;
            }
            if (answer.Code < 300 || expected.Contains(answer.Code)) return answer;
            if (answer.Code != 503 || Time.GetElapsedTime(started) > VotersWait)
                throw new GossipRefusedException($"{name} was rejected: {answer.Body["message"].AsText()}");
        }
    }
}
