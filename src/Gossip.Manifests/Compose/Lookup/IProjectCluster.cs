using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Formats.Applying;

namespace Gossip.Formats.Compose.Lookup;

/// <summary>What <see cref="ProjectLookup"/> needs of a cluster: the CLI has it from the API, a host app from its own node.</summary>
interface IProjectCluster
{
    IObjectStore Store { get; }

    /// <summary>It applies by itself, as a host app does at every start.</summary>
    bool IsUnattended { get; }

    /// <summary>Also true if the caller may not find out.</summary>
    Task<bool> HasIngressNodesAsync(CancellationToken cancel);

    /// <summary>The workloads of a kind, in all namespaces. Null if the caller may not list those.</summary>
    Task<IEnumerable<JsonNode?>?> WorkloadsAsync(string kind, CancellationToken cancel);

    /// <exception cref="ImageUnavailable">Says why the image cannot be read.</exception>
    Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel);

    /// <summary>A node that runs a pod of the service; null if none does.</summary>
    Task<string?> NodeOfAsync(Application application, string service, CancellationToken cancel);

    /// <summary>Packs the files as an image, and pushes that unless this is a dry run.</summary>
    /// <returns>The image's name with its digest. Null if this caller cannot push.</returns>
    /// <exception cref="IOException">A file cannot be read.</exception>
    Task<string?> SendAsync(LocalFiles files, string repository, CancellationToken cancel);

    /// <summary>Reads a directory of a bound claim.</summary>
    /// <returns>Null if it is too large for a <see cref="StoredDirectory"/>, or if this caller cannot read volumes.</returns>
    /// <exception cref="IOException">It cannot be read now.</exception>
    Task<StoredDirectory?> ReadAsync(string @namespace, LocalFiles files, CancellationToken cancel);
}
