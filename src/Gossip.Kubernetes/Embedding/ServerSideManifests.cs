using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats.Applying;
using Gossip.Formats.Hosting;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Gossip.Kubernetes.Embedding;

/// <summary>Applies manifests as <see cref="IGossipManifests"/> of release 0.2.0 did: with a forced server-side apply of each.</summary>
sealed partial class ServerSideManifests(GossipNode node)
{
    /// <summary>Hosts that start together apply the same objects at the same time.</summary>
    const int MaxAttempts = 10;
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    readonly WriterObjectStore store = new(node);
    readonly ILogger logger = node.App.Logger;

    /// <param name="conversion">One application without a name, which has passed <see cref="NodeApplications.Validate"/>.</param>
    public async Task ApplyAsync(Conversion conversion, CancellationToken cancel)
    {
        var (applications, diagnostics) = conversion;
        var manifests = conversion.Objects.ToDictionary(applications[0].NameOf);
        var namespaces = manifests.Keys.Where(name => name.Namespace.Length > 0)
            .Select(name => new ObjectName("Namespace", "", name.Namespace));
        Dictionary<ObjectName, JsonObject?> present = [];
        foreach (var name in manifests.Keys.Union(namespaces)) present[name] = await store.FindAsync(name, cancel);

        // The plan gives the order, and finds missing namespaces. Its merged documents are not used.
        var writes = ChangePlan.OfWrites(applications, name => present[name], diagnostics).Writes;
        foreach (var write in writes.Where(write => write.Present is not null))
            if (await store.ApplyAsync(write.Name, write.Wanted!, "All", [403, 404, 409, 422], cancel) is { Code: 422 } invalid)
                diagnostics.Error(manifests[write.Name].Fault("", FaultReason.Forbidden, invalid.Body["message"].AsText()));
        NodeApplications.ThrowIfInvalid(diagnostics);

        foreach (var warning in diagnostics.Warnings) LogWarning(warning.ToString());
        foreach (var write in writes) await WriteAsync(write, cancel);
    }

    async Task WriteAsync(PlannedChange write, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            int[] retried = attempt < MaxAttempts ? [409] : [];
            if ((await store.ApplyAsync(write.Name, write.Wanted!, dryRun: "", retried, cancel)).Code != 409) return;
            await Task.Delay(RetryDelay, store.Time, cancel);
        }
    }

    [LoggerMessage(151, LogLevel.Warning, "{Warning}")]
    partial void LogWarning(string warning);
}
