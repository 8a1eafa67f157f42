using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Services;

/// <summary>Lists workloads and their pods, with the user's rights.</summary>
sealed class WorkloadReader(NodeClient node)
{
    public static readonly string[] Kinds =
        ["Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "ReplicaSet", "ReplicationController"];

    /// <summary>The namespaces to list one by one, or only the empty name if the user may list the whole cluster.</summary>
    public async Task<string[]> ScopesAsync(CancellationToken cancel)
    {
        var all = await node.TryAsync(HttpMethod.Get, "api/v1/pods?limit=1", null, [HttpStatusCode.Forbidden], cancel);
        return all.Body is not null ? [""] : await OwnNamespacesAsync(cancel)
            ?? throw new CliFailure("you may not list the pods of all namespaces: name one with --namespace");
    }

    /// <summary>Those whose pods the user may list. Null if the user may not find out.</summary>
    public async Task<string[]?> OwnNamespacesAsync(CancellationToken cancel)
    {
        var (_, own) = await node.TryAsync(HttpMethod.Get, "gossip/v1/dashboard/namespaces", null, [HttpStatusCode.Forbidden], cancel);
        return own?.Texts("namespaces");
    }

    /// <summary>Empty if the user may not list this kind, unless it is required.</summary>
    /// <param name="scope">A namespace, or empty for all.</param>
    public async Task<JsonObject[]> ListAsync(
        string kind, string scope, CancellationToken cancel, string query = "", bool isRequired = false)
    {
        var served = ServedKinds.Of(kind)!;
        var path = served.CollectionPath(Uri.EscapeDataString(scope)).Replace("namespaces//", "", StringComparison.Ordinal);
        var (_, list) = await node.TryAsync(
            HttpMethod.Get, query.Length > 0 ? $"{path}?{query}" : path, null, isRequired ? [] : [HttpStatusCode.Forbidden], cancel);
        return list is null ? [] : [.. list.Items("items").OfType<JsonObject>()];
    }

    public async Task<Workload[]> NamedAsync(string kind, string scope, string name, CancellationToken cancel) =>
    [
        .. (await ListAsync(kind, scope, cancel, $"fieldSelector={Uri.EscapeDataString($"metadata.name={name}")}"))
            .Select(root => new Workload(kind, root)),
    ];

    /// <summary>In the order of their names.</summary>
    public async Task<JsonObject[]> PodsOfAsync(Workload workload, CancellationToken cancel)
    {
        if (workload is { Kind: "Service", Selector: "" }) return [];
        var pods = await ListAsync(
            "Pod", workload.Namespace, cancel, $"labelSelector={Uri.EscapeDataString(workload.Selector)}", isRequired: true);
        var jobs = workload.Kind == "CronJob" ? await ListAsync("Job", workload.Namespace, cancel) : [];
        var owners = workload.PodOwnerKeys(jobs).ToHashSet();
        return [.. pods.Where(pod => workload.Kind == "Service" || owners.Contains(Workload.OwnerKeyOf(pod) ?? ""))
            .OrderBy(Workload.NameOf, StringComparer.Ordinal)];
    }
}
