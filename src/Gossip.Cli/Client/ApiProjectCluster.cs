using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;
using Gossip.Cli.Storage;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Client;

/// <summary>What a Compose project needs of the cluster, through a node's API and with the user's rights.</summary>
/// <param name="pushes">False for a command that changes nothing.</param>
sealed class ApiProjectCluster(NodeClient node, bool pushes, bool json) : IProjectCluster
{
    /// <summary>Another tool applies the objects, so they must not record an edit as deployed.</summary>
    public bool OnlyConverts { get; init; }

    public IObjectStore Store { get; } = new ApiObjectStore(node);

    public bool IsUnattended => false;

    public async Task<bool> HasIngressNodesAsync(CancellationToken cancel) =>
        await ListAsync("api/v1/nodes", LoadBalancers.IngressLabel, cancel) is not { Count: 0 };

    public async Task<IEnumerable<JsonNode?>?> WorkloadsAsync(string kind, CancellationToken cancel) =>
        await ListAsync($"apis/apps/v1/{ServedKinds.Of(kind)!.Plural}", ObjectMeta.ApplicationName, cancel);

    /// <summary>Null if the user may not list them.</summary>
    async Task<JsonArray?> ListAsync(string collection, string label, CancellationToken cancel)
    {
        var path = $"{collection}?labelSelector={Uri.EscapeDataString(label)}";
        return (await node.TryAsync(HttpMethod.Get, path, null, [HttpStatusCode.Forbidden], cancel)).Body?.Items("items");
    }

    public async Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel)
    {
        // The caller sets the timeout. A registry may take longer than a node may, which must not count as a dead node.
        using var patient = new NodeClient(node.Server, Timeout.InfiniteTimeSpan, node.Credentials);
        try
        {
            var path = $"v2/{query.Namespace}/_gossip/describe?policy={query.Policy}&image={Uri.EscapeDataString(query.Image)}";
            return ImageDescription.Read(Encoding.UTF8.GetBytes((await patient.GetAsync(path, cancel)).ToJsonString()))
                ?? throw new ImageUnavailable(ImageUnavailable.PullFailed, "the node's description of it is malformed");
        }
        catch (CliFailure failure) when (failure.Status is not null)
        {
            throw new ImageUnavailable(ImageUnavailable.PullFailed, failure.Message);
        }
    }

    public async Task<string?> NodeOfAsync(Application application, string service, CancellationToken cancel)
    {
        var selector = Uri.EscapeDataString(application.Format == FileFormats.Unit
            ? $"{PodRelations.UnitLabel}={service}"
            : $"app.kubernetes.io/part-of={application.Name},app.kubernetes.io/name={service}");
        var (_, pods) = await node.TryAsync(
            HttpMethod.Get, $"api/v1/namespaces/{application.Namespace}/pods?labelSelector={selector}", null, [], cancel);
        return pods.Items("items").Select(pod => pod.Part("spec").TextOrNone("nodeName")).FirstOrDefault(name => name.Length > 0)
            ?? (await new SleeperClient(node, application.Namespace, "Deployment", service).NodesAsync(cancel)).FirstOrDefault();
    }

    public async Task<string?> SendAsync(LocalFiles files, string repository, CancellationToken cancel)
    {
        if (pushes && !json) Output.Note($"copying {files.Name}");
        await using var scratch = ArchiveFiles.CreateScratch();
        // Only a read-only copy's digest decides whether pods are replaced, so a dry run need not read a database.
        if (!pushes && !files.IsReadOnly) return new PushedName(repository, "pending").ToString();
        var image = FilesImage.Pack(files, scratch, cancel);
        var name = new PushedName(repository, image.Root.Digest.ToString());
        if (!pushes) return name.ToString();
        using var pusher = await ImagePusher.ConnectAsync(node, cancel);
        await PushProgress.PushAsync(pusher, image, name, json, cancel);
        return name.ToString();
    }

    public Task<StoredDirectory?> ReadAsync(string @namespace, LocalFiles files, CancellationToken cancel) =>
        OnlyConverts ? throw new IOException("only 'gossip apply' does that") : DirectoryEdits.ReadAsync(node, @namespace, files, cancel);

    /// <summary>Says where the data is that the files themselves put in no named volume.</summary>
    public static async Task NotePlacesAsync(IObjectStore store, Application? project, CancellationToken cancel)
    {
        foreach (var (claim, sentence) in project?.Needs?.Places ?? [])
        {
            var stored = await store.FindAsync(new ObjectName("PersistentVolumeClaim", project!.Namespace, claim), cancel);
            var node = stored?.Annotation(ClaimBinding.NodeAnnotation);
            Output.Note($"{sentence} {(node is { Length: > 0 } ? $"node {node}" : "the first node that runs one of its pods")}");
        }
    }
}
