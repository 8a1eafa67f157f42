using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Ingress.Status;

namespace Gossip.Cli.Services;

/// <summary>Reads and shows whether the sites of Ingresses are served.</summary>
static class SiteReport
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>For gossip to tell the Ingress's node of a new site, and the pod's node of its policy.</summary>
    static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    /// <summary>Null from a node that does not tell, or for a user who may not list Ingresses.</summary>
    /// <param name="namespace">Empty for all.</param>
    public static async Task<SiteStatus[]?> ReadAsync(NodeClient node, string @namespace, CancellationToken cancel)
    {
        HttpStatusCode[] untold = [HttpStatusCode.NotFound, HttpStatusCode.Forbidden, HttpStatusCode.ServiceUnavailable];
        var path = $"gossip/v1/sites?namespace={Uri.EscapeDataString(@namespace)}";
        var (_, body) = await node.TryAsync(HttpMethod.Get, path, null, untold, cancel);
        return body is null ? null : [.. body.Items("sites").Select(SiteStatus.Read)];
    }

    /// <summary>Names the sites of a Compose project that was just applied.</summary>
    /// <param name="timeout">How long to wait for them; null if the pods were not awaited either.</param>
    /// <exception cref="CliFailure">A site that was awaited cannot be served.</exception>
    public static async Task PrintAsync(
        NodeClient node, Application? project, TimeSpan? timeout, TimeProvider time, CancellationToken cancel)
    {
        var ingresses = project?.Objects.FindAll(manifest => manifest.Kind == "Ingress") ?? [];
        if (ingresses.Count == 0) return;
        var sites = await AwaitAsync(node, project!.Namespace, [.. ingresses.Select(manifest => manifest.Name)], timeout, time, cancel);
        var failed = timeout is null ? [] : Array.FindAll(sites, site => site.State is SiteState.Failed or SiteState.Pending);
        foreach (var site in sites.Except(failed))
            Output.Note(site.State is SiteState.Served or SiteState.NoPod or SiteState.Pending
                ? $"published {site.Url}"
                : $"warning: {site}");
        var optional = ingresses.Where(manifest => manifest.Root.Annotation(SiteAnnotations.OptionalTls) == "true")
            .Select(manifest => manifest.Name).ToHashSet();
        var lacksHttps = sites.Any(site => optional.Contains(site.Ingress) && site.Url.StartsWith("http:", StringComparison.Ordinal));
        if (lacksHttps) Output.Note("HTTPS needs a name outside localhost, and a node with --ingress-tls and --acme");
        if (failed.Length > 0) throw new CliFailure("the project runs, but not all of its sites:", 1, failed.Select(site => $"{site}"));
    }

    static async Task<SiteStatus[]> AwaitAsync(
        NodeClient node, string @namespace, HashSet<string> names, TimeSpan? timeout, TimeProvider time, CancellationToken cancel)
    {
        HashSet<string> announced = [];
        for (var started = time.GetTimestamp(); ; await Task.Delay(Interval, time, cancel))
        {
            if (await ReadAsync(node, @namespace, cancel) is not { } all) return [];
            var sites = Array.FindAll(all, site => names.Contains(site.Ingress));
            var elapsed = time.GetElapsedTime(started);
            var areAllKnown = names.IsSubsetOf(sites.Select(site => site.Ingress));
            var mayRecover = timeout is not null && sites.Any(site => site.State == SiteState.Failed);
            var pending = elapsed < timeout ? Array.FindAll(sites, site => site.State == SiteState.Pending) : [];
            if (pending.Length == 0 && (elapsed >= SettleTime || areAllKnown && !mayRecover)) return sites;
            foreach (var site in pending.Where(site => announced.Add(site.Url))) Output.Note($"{site.Url}: {site.Problem}");
        }
    }
}
