using System.Text.Json;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>The few fields of a pod that the benchmark reads. The parser skips the others without allocating.</summary>
sealed record Pod(PodMetadata Metadata, PodSpec Spec, PodStatus? Status)
{
    public static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.CamelCase };
}

sealed record PodMetadata(string Name, string Namespace, string Uid, string ResourceVersion, PodLabels? Labels, string? DeletionTimestamp);

sealed record PodLabels(string? App);

sealed record PodSpec(string? NodeName);

sealed record PodStatus(string? PodIP);

sealed record PodList(PodListMetadata Metadata, Pod[] Items)
{
    public static async Task<PodList> ReadAsync(Cluster cluster, string query, CancellationToken cancel)
    {
        await using var body = await cluster.OpenAsync(query, cancel);
        return (await JsonSerializer.DeserializeAsync<PodList>(body, Pod.Json, cancel))!;
    }
}

sealed record PodListMetadata(int RemainingItemCount);
