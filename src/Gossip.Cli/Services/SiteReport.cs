using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Ingress.Status;

namespace Gossip.Cli.Services;

/// <summary>Reads and shows whether the sites of Ingresses are served.</summary>
static class SiteReport
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>None from a node that does not tell, or for a user who may not list Ingresses.</summary>
    /// <param name="namespace">Empty for all.</param>
    public static async Task<SiteStatus[]> ReadAsync(NodeClient node, string @namespace, CancellationToken cancel)
    {
        HttpStatusCode[] untold = [HttpStatusCode.NotFound, HttpStatusCode.Forbidden, HttpStatusCode.ServiceUnavailable];
        var (_, body) = await node.TryAsync(
            HttpMethod.Get, $"gossip/v1/sites?namespace={Uri.EscapeDataString(@namespace)}", null, untold, cancel);
        return body is null ? [] : [.. body.Items("sites").Select(SiteStatus.Read)];
    }

    /// <summary>Names the sites of a Compose project that was just applied.</summary>
    /// <param name="timeout">How long to wait for certificates; null if the pods were not awaited either.</param>
    public static async Task PrintAsync(
        NodeClient node, Application? project, TimeSpan? timeout, TimeProvider time, CancellationToken cancel)
    {
        var names = project?.Objects.Where(manifest => manifest.Kind == "Ingress").Select(manifest => manifest.Name).ToHashSet() ?? [];
        if (names.Count == 0) return;
        async Task<SiteStatus[]> ReadOwnAsync() =>
            Array.FindAll(await ReadAsync(node, project!.Namespace, cancel), site => names.Contains(site.Ingress));

        var started = time.GetTimestamp();
        var sites = await ReadOwnAsync();
        if (timeout is not null)
            foreach (var site in sites.Where(site => site.IsPending)) Output.Note($"{site.Url}: {site.Problem}");
        while (sites.Any(site => site.IsPending) && time.GetElapsedTime(started) < timeout)
        {
            await Task.Delay(Interval, time, cancel);
            sites = await ReadOwnAsync();
        }
        foreach (var site in sites)
            Output.Note(site.Problem.Length == 0 || site.IsPending && timeout is null ? $"published {site.Url}" : $"warning: {site}");
        var optional = project!.Objects.Where(manifest => manifest.Root.Annotation(SiteAnnotations.OptionalTls) == "true")
            .Select(manifest => manifest.Name).ToHashSet();
        var lacksHttps = sites.Any(site => optional.Contains(site.Ingress) && site.Url.StartsWith("http:", StringComparison.Ordinal));
        if (lacksHttps) Output.Note("for HTTPS, use a public name, and start the Ingress's nodes with --ingress-tls and --acme");
    }
}
